#include "gossip/library/disk/volume.h"

#include "gossip/base/least.h"
#include "gossip/library/handle.h"
#include "gossip/values/segment.h"

constexpr int MIB = 1 << 20;
constexpr int FULL_MS = 3600000;
constexpr int MARGIN_BYTES = 2 * MIB; /* For the log and the reserve, which grow with the store. */

void volume_note_full(struct gossip *gossip)
{
    struct volume *volume = &gossip->room.volume;
    struct gossip_usage usage;

    if (!gossip->room.is_held || gossip->room.hit_limit || room_measure(gossip, &usage) < 0)
        return;
    volume->is_low = true;
    volume->full_files = usage.files;
    volume->full_ms = gossip->node->now_ms + FULL_MS;
}

static int note_available(void *context, const struct gossip_entry *entry)
{
    uint64_t *available = context;

    if (entry->value_size == 8)
        *available = least(*available, get_fixed(entry->value, 8));
    return 1;
}

/* By how much the store's content can still grow. */
static uint64_t room_left(const struct gossip *gossip, const struct gossip_usage *usage)
{
    const struct volume *volume = &gossip->room.volume;
    struct gossip_table *table = gossip->node->floor.table;
    uint64_t available = UINT64_MAX / 2;

    /* If the scan fails, so will the next save, which reports why. */
    (void)table->ops->scan(table, SPACE_VOLUME, (const uint8_t *)"", 0, note_available, &available);
    if (volume->full_ms > gossip->node->now_ms)
        available = least(available, volume->full_files - least(volume->full_files, usage->files));
    return available + usage->free;
}

/* What a compaction of so many values needs, with the events that arrive until it has ended. */
static uint64_t room_needed(const struct volume *volume, const struct gossip_usage *usage,
                            uint64_t values)
{
    return values / 2 * 3 + 2 * volume->growth + usage->used / 4 + MARGIN_BYTES;
}

int volume_work(struct gossip *gossip, const struct room_look *look)
{
    const struct gossip_usage *usage = &look->usage;
    struct volume *volume = &gossip->room.volume;
    uint64_t arrivals = gossip->node->delivery - least(gossip->node->delivery, volume->delivery);
    int more;

    volume->delivery = gossip->node->delivery;
    if ((gossip->room.quota.asked.flags & GOSSIP_PRUNE_PATIENTLY) == 0)
        return GOSSIP_OK;
    if (gossip->room.is_full && gossip->options.store_max == 0)
        volume_note_full(gossip);
    if (look->is_periodic) {
        uint64_t grown = volume->used == 0 ? 0 : usage->used - least(usage->used, volume->used);

        volume->growth = most(grown, volume->growth / 4 * 3);
        volume->used = usage->used;
        /* Small values take up to three times the room of their events. */
        volume->is_low = room_left(gossip, usage) < room_needed(volume, usage, 3 * usage->used);
    }
    if (!volume->is_low)
        return GOSSIP_OK;
    more = live_size_work(gossip->node, usage->used, false, arrivals, &volume->live_size);
    if (more > 0)
        room_set_due(gossip, true);
    return more;
}

enum volume_room volume_judge(struct gossip *gossip)
{
    const struct volume *volume = &gossip->room.volume;
    uint64_t values = live_bytes_of_values(&volume->live_size.last);
    struct gossip_usage usage;
    uint64_t left;

    /* If the store cannot be measured, the slice fails too, and reports why. */
    if (!volume->is_low || room_measure(gossip, &usage) < 0)
        return VOLUME_AMPLE;
    left = room_left(gossip, &usage);
    if (left >= room_needed(volume, &usage, values))
        return VOLUME_AMPLE;
    return left >= values + MARGIN_BYTES / 2 ? VOLUME_TIGHT : VOLUME_SHORT;
}
