#include "gossip/library/disk/retry.h"

#include "gossip/base/least.h"

constexpr int UNWATCHED_MOST_MS = 4000;

void retry_begin(struct retry *retry, bool is_watched, uint64_t now_ms)
{
    /* If the disk is full again soon, the room was enough for the retry but not for a batch. */
    if (retry->pause_ms > 0 && now_ms - retry->freed_ms < RETRY_MOST_MS) {
        retry_back_off(retry, is_watched, now_ms);
        return;
    }
    retry->pause_ms = RETRY_LEAST_MS;
    retry_wait(retry, now_ms);
}

void retry_back_off(struct retry *retry, bool is_watched, uint64_t now_ms)
{
    retry->pause_ms = least(retry->pause_ms * 2, is_watched ? RETRY_MOST_MS : UNWATCHED_MOST_MS);
    retry_wait(retry, now_ms);
}

void retry_wait(struct retry *retry, uint64_t now_ms)
{
    retry->due_ms = now_ms + retry->pause_ms;
}

void retry_hurry(struct retry *retry)
{
    retry->due_ms = 0;
}

void retry_note_test(struct retry *retry, bool has_fit)
{
    retry->has_test_fit = has_fit;
}

void retry_note_writable(struct retry *retry, uint64_t now_ms)
{
    retry->freed_ms = now_ms;
}

void retry_note_failure(struct retry *retry, bool has_reserve, uint64_t delivery, uint64_t now_ms)
{
    bool saved_nothing = has_reserve && retry->failed_ms != 0 && retry->failed_at == delivery;

    retry->failures = saved_nothing ? retry->failures + 1 : 0;
    retry->false_tests = saved_nothing ? retry->false_tests + retry->has_test_fit : 0;
    retry->has_test_fit = false;
    retry->failed_at = delivery;
    retry->failed_ms = now_ms;
}
