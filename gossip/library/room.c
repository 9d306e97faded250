#include "gossip/library/room.h"

#include "gossip/base/options.h"
#include "gossip/floors/prune.h"
#include "gossip/floors/raise.h"
#include "gossip/library/service.h"
#include "gossip/membership.h"
#include "gossip/values/key_index.h"

enum {
    MIB = 1 << 20,
    MINUTE_MS = 60000,
    /* After each batch. Together they remove more than a batch can bring. */
    SLICES_MAX = 16,
    SLICE_VALUES = 128,
    ROOM_LEAST = offsetof(struct gossip_room, kept) + sizeof(enum gossip_kept),
};

static struct gossip_table *table_of(const struct gossip *gossip)
{
    return gossip->node->floor.table;
}

static uint64_t less(uint64_t from, uint64_t part)
{
    return from > part ? from - part : 0;
}

/* Publications stop one step below what the store takes, so that peers' events still find room.
 * Pruning begins two steps below. */
static uint64_t step_of(const struct gossip *gossip)
{
    return gossip->options.store_max < 1024 * MIB ? gossip->options.store_max / 16 : 64 * MIB;
}

static uint64_t prunes_at(const struct gossip *gossip, const struct gossip_usage *usage)
{
    return less(usage->usable, 2 * step_of(gossip) + gossip->room.wanted);
}

static void measure_others(struct gossip *gossip)
{
    struct gossip_saver *saver = gossip->options.saver;
    struct room *room = &gossip->room;
    uint64_t limit = gossip->options.store_max;
    uint64_t bytes;

    if (saver != NULL && saver->ops->size >= sizeof(*saver->ops) && saver->ops->measure != NULL &&
        saver->ops->measure(saver, &bytes) >= 0)
        room->others = bytes;
    room->others_ms = gossip->node->now_ms + gossip->options.period_ms;
    if (room->is_held)
        table_of(gossip)->ops->limit(table_of(gossip),
                                     limit == 0 ? 0 : 1 + less(limit - 1, room->others));
}

int room_start(struct gossip *gossip)
{
    uint64_t limit = gossip->options.store_max;

    if (limit != 0 && (limit < GOSSIP_STORE_MAX_LEAST || !floor_has_reserve(gossip->node)))
        return GOSSIP_ERR_INVALID;
    gossip->room.is_held =
        floor_has_reserve(gossip->node) && (gossip->options.transport != NULL || limit != 0);
    gossip->room.is_due = gossip->room.is_held;
    if (gossip->room.is_held)
        measure_others(gossip);
    room_brief(gossip);
    return GOSSIP_OK;
}

void room_brief(struct gossip *gossip)
{
    struct room *room = &gossip->room;
    uint64_t step = step_of(gossip);

    room->is_exhausted = room->is_exhausted && gossip->read_only;
    gossip_node_set_space(
        gossip->node,
        (struct space){.is_read_only = gossip->read_only,
                       .has_reserve = room->is_held && !room->is_exhausted && !gossip->is_uncounted,
                       .is_at_limit = room->is_full,
                       .batch_bytes = step / 2 < GOSSIP_BATCH_BYTES ? (size_t)step / 2 : 0,
                       .floor_ms = room->floor_ms});
}

/* A floor, or a batch that is larger than usual, gets more room at each try. */
void room_note_full(struct gossip *gossip, bool is_floor)
{
    struct room *room = &gossip->room;
    struct gossip_usage usage;

    room->is_exhausted = gossip->read_only;
    room->is_due = room->is_held;
    if (is_floor && ++room->floor_falls >= ROOM_FLOOR_FALLS)
        room->floor_ms = gossip->node->now_ms + 2 * MINUTE_MS;
    if (!room->is_held || (room->is_full && !is_floor) ||
        table_of(gossip)->ops->measure(table_of(gossip), &usage) < 0 || !usage.was_limited)
        return;
    if (room->wanted < usage.usable)
        room->wanted += room->wanted + step_of(gossip);
    room->wanted_ms = gossip->node->now_ms + 10 * MINUTE_MS;
}

void room_note_freed(struct gossip *gossip)
{
    if (!gossip->room.is_held)
        return;
    gossip->room.is_due = true;
    gossip->room.is_exhausted = false;
    room_brief(gossip);
    gossip->retry_ms = 0;
}

int room_has_export(struct gossip *gossip)
{
    struct gossip_usage usage;
    int error;

    if (gossip->options.store_max == 0)
        return 1;
    measure_others(gossip);
    error = table_of(gossip)->ops->measure(table_of(gossip), &usage);
    if (error < 0)
        return error;
    return gossip->room.others + usage.used <= gossip->options.store_max / 2 &&
           2 * (usage.used + usage.free) <= less(usage.usable, step_of(gossip));
}

/* ---- Pruning. ---- */

/* Goes through the kept values once, each time that there are new events. */
static int drop_deleted(struct gossip *gossip, struct gossip_pruned *pruned)
{
    struct room *room = &gossip->room;
    int more;

    if (!room->is_dropping) {
        room->dropped.size = 0;
        room->dropped_at = gossip->node->delivery;
    }
    more = raise_drop_deleted(gossip->node, &room->dropped);
    room->is_dropping = more > 0;
    pruned->kept = GOSSIP_KEPT_FOR_NOW;
    return more < 0 ? more : GOSSIP_OK;
}

/* A kept value takes more room than its event. So pruning may have to make room before it reaches
 * the deletes that do. */
static int prune_without_room(struct gossip *gossip, const struct gossip_retention *retention,
                              unsigned flags, uint64_t wall_ms, int error,
                              struct gossip_pruned *pruned)
{
    struct gossip_node *node = gossip->node;
    int prepared = node->keys == NULL ? GOSSIP_ERR_INDEXING : key_index_prepare(node);

    if (prepared < 0)
        return prepared == GOSSIP_ERR_INDEXING ? error : prepared;
    if (error == GOSSIP_ERR_FULL)
        error = prune_slice(node, retention, flags | PRUNE_THINNING, wall_ms, pruned);
    if ((error < 0 && error != GOSSIP_ERR_FULL) || pruned->events > 0 || !node->floor.exists ||
        (!gossip->room.is_dropping && gossip->room.dropped_at == node->delivery))
        return error;
    return drop_deleted(gossip, pruned);
}

int room_prune(struct gossip *gossip, const struct gossip_retention *retention, unsigned flags,
               struct gossip_pruned *pruned)
{
    uint64_t wall_ms = gossip->options.time->ops->wall_ms(gossip->options.time);
    struct room *room = &gossip->room;
    int error = prune_slice(gossip->node, retention, flags, wall_ms, pruned);
    bool is_held_up = error >= 0 && pruned->events == 0 && (gossip->read_only || room->is_full) &&
                      pruned->kept != GOSSIP_KEPT_BUSY && pruned->kept != GOSSIP_KEPT_FOR_NOW &&
                      pruned->kept != GOSSIP_KEPT_NOTHING;

    if (room->is_held && (error == GOSSIP_ERR_FULL || is_held_up))
        error = prune_without_room(gossip, retention, flags, wall_ms, error, pruned);
    if (error >= 0 && (pruned->events > 0 || pruned->kept == GOSSIP_KEPT_FOR_NOW))
        room_note_freed(gossip);
    return error;
}

/* Readers and peers that take the floor get a minute. Writes are refused meanwhile. */
static int force_slice(struct gossip *gossip)
{
    const struct gossip_retention all = {.size = sizeof(all), .values_max = SLICE_VALUES};
    struct gossip_pruned pruned = {.kept = GOSSIP_KEPT_BUSY};
    struct gossip_node *node = gossip->node;
    struct room *room = &gossip->room;
    bool is_impatient = room->is_full && node->now_ms - room->full_ms >= MINUTE_MS;
    int error = GOSSIP_OK;

    room->is_forcing = true;
    if (!retention_must_wait(gossip, is_impatient))
        error =
            room_prune(gossip, &all, PRUNE_FORCED | (is_impatient ? PRUNE_IMPATIENT : 0), &pruned);
    room->is_forcing = false;
    room->kept = error == GOSSIP_ERR_FULL ? GOSSIP_KEPT_NOTHING : pruned.kept;
    if (pruned.events == 0)
        return error == GOSSIP_ERR_FULL ? GOSSIP_OK : error;
    room->pruned += pruned.events;
    room->pruned_until = node->floor.marks.last_gone;
    if (room->tell_pruned_ms <= node->now_ms) {
        notice_push(gossip, &(struct gossip_notice){.kind = GOSSIP_NOTICE_LIMIT_PRUNES,
                                                    .number = room->pruned});
        room->tell_pruned_ms = node->now_ms + 10 * MINUTE_MS;
    }
    return GOSSIP_OK;
}

static void note_level(struct gossip *gossip, const struct gossip_usage *usage)
{
    struct room *room = &gossip->room;
    uint64_t now_ms = gossip->node->now_ms;
    bool was_full = room->is_full;

    /* The margin keeps a node from changing its state with each event. */
    room->is_full = usage->used + (was_full ? step_of(gossip) / 8 : 0) + step_of(gossip) / 8 >
                    less(usage->usable, step_of(gossip));
    if (room->is_full && !was_full)
        room->full_ms = now_ms;
    if (room->is_full && room->tell_full_ms <= now_ms && !was_full) {
        notice_push(gossip, &(struct gossip_notice){.kind = GOSSIP_NOTICE_LIMIT_REACHED});
        room->tell_full_ms = now_ms + MINUTE_MS;
    }
    room_brief(gossip);
}

static int keep_limit(struct gossip *gossip, struct gossip_usage *usage)
{
    struct room *room = &gossip->room;
    uint64_t most = prunes_at(gossip, usage);
    int error = GOSSIP_OK;

    if (!room->is_near && usage->used > most / 5 * 4) {
        notice_push(gossip,
                    &(struct gossip_notice){.kind = GOSSIP_NOTICE_LIMIT_NEAR, .number = most});
        gossip_members_ask(gossip);
    }
    room->is_near = usage->used > most / 5 * (room->is_near ? 3 : 4);
    room->kept = GOSSIP_KEPT_FOR_NOW;
    for (unsigned i = 0;
         i < SLICES_MAX && error >= 0 && usage->used > most && room->kept == GOSSIP_KEPT_FOR_NOW;
         i++) {
        error = force_slice(gossip);
        if (error >= 0)
            error = table_of(gossip)->ops->measure(table_of(gossip), usage);
    }
    room->is_due = usage->used > most && room->kept == GOSSIP_KEPT_FOR_NOW;
    /* The next exchange would tell too late what the members have by now. */
    if (usage->used > most && room->kept == GOSSIP_KEPT_ONLY_COPY &&
        gossip->node->receipts.due_ms == 0)
        gossip_members_ask(gossip);
    if (error >= 0)
        note_level(gossip, usage);
    return error;
}

/* ---- Shrinking. ---- */

/* A node that prunes all the time uses its free room again at once. */
static int shrink(struct gossip *gossip, const struct gossip_usage *usage)
{
    struct room *room = &gossip->room;
    uint64_t limit = gossip->options.store_max;
    bool is_over = limit != 0 && usage->free > 0 &&
                   usage->used + usage->free > usage->usable + step_of(gossip);
    int more;

    if (room->retry_ms > gossip->node->now_ms || floor_is_taking(&gossip->node->floor) ||
        !(room->is_shrinking || is_over ||
          (usage->free > 2 * MIB && usage->free > usage->used / 2)))
        return GOSSIP_OK;
    more = table_of(gossip)->ops->shrink(table_of(gossip));
    room->is_shrinking = more > 0;
    room->is_due = room->is_due || more > 0;
    if (more <= 0)
        room->retry_ms = gossip->node->now_ms + 10 * (uint64_t)gossip->options.period_ms;
    return more == GOSSIP_ERR_FULL || more > 0 ? GOSSIP_OK : more;
}

bool room_has_work(const struct gossip *gossip)
{
    return gossip->room.is_due && !gossip->is_uncounted;
}

int room_work(struct gossip *gossip)
{
    struct room *room = &gossip->room;
    uint64_t now_ms = gossip->node->now_ms;
    bool is_limited = gossip->options.store_max != 0;
    bool is_time = room->others_ms <= now_ms;
    struct gossip_usage usage;
    int error;

    if (!room->is_held || gossip->is_uncounted ||
        !(room->is_due || is_time ||
          (is_limited && (room->is_full || room->commits != gossip->saved.commits))))
        return GOSSIP_OK;
    if (is_time && is_limited)
        measure_others(gossip);
    else if (is_time)
        room->others_ms = now_ms + gossip->options.period_ms;
    if (room->wanted_ms <= now_ms)
        room->wanted = 0;
    room->is_due = false;
    room->commits = gossip->saved.commits;
    error = table_of(gossip)->ops->measure(table_of(gossip), &usage);
    if (error >= 0 && is_limited)
        error = keep_limit(gossip, &usage);
    return error < 0 ? error : shrink(gossip, &usage);
}

int gossip_room(struct gossip *gossip, struct gossip_room *ret_room)
{
    const struct room *room = &gossip->room;
    struct gossip_usage usage;
    int error = check_readable(gossip);

    if (error >= 0 && (ret_room->size < ROOM_LEAST || !floor_has_reserve(gossip->node)))
        error = GOSSIP_ERR_INVALID;
    if (error >= 0)
        error = table_of(gossip)->ops->measure(table_of(gossip), &usage);
    if (error < 0)
        return error;
    if (gossip->options.store_max == 0)
        measure_others(gossip);
    options_write(ret_room,
                  &(struct gossip_room){.files = usage.files + room->others,
                                        .used = usage.used,
                                        .free = usage.free,
                                        .reserve = usage.reserve,
                                        .limit = gossip->options.store_max,
                                        .prunes_at = prunes_at(gossip, &usage),
                                        .pruned = room->pruned,
                                        .is_full = room->is_full,
                                        .kept = room->kept},
                  sizeof(*ret_room));
    return GOSSIP_OK;
}

uint64_t gossip_limit_pruned_until(const struct gossip *gossip)
{
    return gossip->room.pruned_until;
}
