#include "gossip/library/disk/floor_retry.h"

#include "gossip/base/least.h"

constexpr int MINUTE_MS = 60000;

/* Pauses begin shorter for a full disk, since only an attempt shows whether it has room for all. */
static void begin_pause(struct floor_retry *retry, bool hit_limit, uint64_t now_ms)
{
    if (retry->failures == FLOOR_RETRY_AT_ONCE)
        retry->pause_ms = hit_limit ? 2 * MINUTE_MS : MINUTE_MS / 4;
    else
        retry->pause_ms += retry->pause_ms / (hit_limit ? 1 : 4);
    retry->pause_ms = least(retry->pause_ms, FLOOR_RETRY_PAUSE_MAX_MS);
    retry->due_ms = now_ms + retry->pause_ms;
    retry->awaits_disk = false;
}

void floor_retry_note_full(struct floor_retry *retry, bool is_floor, bool hit_limit,
                           uint64_t now_ms)
{
    if (is_floor && ++retry->failures >= FLOOR_RETRY_AT_ONCE)
        begin_pause(retry, hit_limit, now_ms);
    retry->used = 0;
}

void floor_retry_note_taken(struct floor_retry *retry)
{
    retry->failures = 0;
}

void floor_retry_hurry(struct floor_retry *retry)
{
    retry->due_ms = 0;
}

void floor_retry_watch_store(struct floor_retry *retry, uint64_t used, uint64_t now_ms)
{
    if (retry->due_ms <= now_ms)
        return;
    if (retry->used == 0)
        retry->used = used;
    if (used < retry->used - retry->used / 32)
        floor_retry_hurry(retry);
}

void floor_retry_watch_disk(struct floor_retry *retry, bool is_full, bool is_jammed,
                            uint64_t now_ms)
{
    if (retry->due_ms <= now_ms)
        return;
    if (retry->awaits_disk && !is_full) {
        floor_retry_hurry(retry);
    } else if (!retry->awaits_disk && is_full && !is_jammed) { /* Only attempts end a jam. */
        retry->awaits_disk = true;
        retry->due_ms = now_ms + FLOOR_RETRY_PAUSE_MAX_MS;
    }
}
