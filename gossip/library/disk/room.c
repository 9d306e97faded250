#include "gossip/library/disk/room.h"

#include <stdlib.h>

#include "gossip/base/least.h"
#include "gossip/base/options.h"
#include "gossip/floors/prune.h"
#include "gossip/floors/raise.h"
#include "gossip/floors/reclaimable.h"
#include "gossip/library/reads/reader.h"
#include "gossip/library/service.h"
#include "gossip/members/holdings.h"
#include "gossip/membership.h"
#include "gossip/values/key_index.h"

enum {
    MIB = 1 << 20,
    MINUTE_MS = 60000,
    /* A full store delays pruning this long for an export, or for a peer that takes our floor. */
    PATIENCE_MS = 2000,
    /* Publications wait for room until this long after pruning last made progress. */
    WAIT_MS = 5000,
    /* A full node tries to write this often even without a sign of room, since a little room may
     * go unnoticed. A try can cost a megabyte of traffic. */
    BLIND_TRY_MS = 15 * MINUTE_MS,
    FLOOR_PAUSE_MAX_MS = 60 * MINUTE_MS,
    VAIN_TRIES_MAX = 3,
    BLOCKED_MS = 10000,
    SMALL_BATCH_BYTES = 65536,
    /* The most steps of pruning after one batch. Together they remove more than a batch can
     * bring. */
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

/* The distance between the levels of a limited store. Pruning begins two steps below the limit. Own
 * publications stop one step below it, so that peers' events still find room. */
static uint64_t step_of(const struct gossip *gossip)
{
    return gossip->options.store_max < 1024 * MIB ? gossip->options.store_max / 16 : 64 * MIB;
}

/* The size at which pruning begins. A value grows when it goes below the floor, and the oldest
 * events may all be values. So we begin early enough to leave room for that growth. */
static uint64_t prunes_at(const struct gossip *gossip, const struct gossip_usage *usage)
{
    return less(usage->usable, 2 * step_of(gossip) + gossip->room.wanted +
                                   less(gossip->room.live_size.last.growth, step_of(gossip)));
}

/* Measures the store, but leaves borrowed room out of usable. So borrowing does not raise the
 * levels at which the node prunes or refuses writes. */
static int measure(struct gossip *gossip, struct gossip_usage *ret_usage)
{
    int error = table_of(gossip)->ops->measure(table_of(gossip), ret_usage);

    if (error >= 0 && gossip->room.borrowed == 0)
        gossip->room.usable = ret_usage->usable;
    ret_usage->usable = gossip->room.usable;
    return error;
}

static void measure_others(struct gossip *gossip)
{
    struct gossip_saver *saver = gossip->options.saver;
    struct room *room = &gossip->room;
    uint64_t limit = gossip->options.store_max + room->borrowed;
    uint64_t bytes;

    if (saver != NULL && saver->ops->size >= sizeof(*saver->ops) && saver->ops->measure != NULL &&
        saver->ops->measure(saver, &bytes) >= 0)
        room->others = bytes;
    if (room->is_held)
        table_of(gossip)->ops->limit(table_of(gossip),
                                     limit == 0 ? 0 : 1 + less(limit - 1, room->others));
}

int room_start(struct gossip *gossip)
{
    uint64_t limit = gossip->options.store_max;

    if (limit != 0 && (limit < GOSSIP_STORE_MAX_LEAST || !floor_has_reserve(gossip->node) ||
                       gossip->options.store_spare > UINT64_MAX - limit))
        return GOSSIP_ERR_INVALID;
    gossip->room.is_held =
        floor_has_reserve(gossip->node) && (gossip->options.transport != NULL || limit != 0);
    gossip->room.is_due = gossip->room.is_held;
    gossip->room.others_ms = gossip->node->now_ms + gossip->options.period_ms;
    if (gossip->room.is_held)
        measure_others(gossip);
    room_brief(gossip);
    return GOSSIP_OK;
}

/* Whether a floor has lately failed for lack of room. An old failure does not count, since the node
 * may have got those events in another way. */
static bool lacks_floor(const struct gossip *gossip)
{
    const struct room *room = &gossip->room;

    return room->floor_falls > 0 &&
           most(room->floor_ms, room->is_limited ? room->wanted_ms : room->small_ms) >
               gossip->node->now_ms;
}

static bool lacks_room(const struct gossip *gossip)
{
    return gossip->read_only || gossip->room.is_full || lacks_floor(gossip);
}

static bool is_waiting(const struct gossip *gossip)
{
    const struct room *room = &gossip->room;

    return gossip->read_only || (room->floor_awaits_disk && room->floor_ms > gossip->node->now_ms);
}

void room_brief(struct gossip *gossip)
{
    struct room *room = &gossip->room;
    uint64_t step = step_of(gossip);

    if (room->small_ms > gossip->node->now_ms)
        step = 2 * SMALL_BATCH_BYTES;
    room->is_exhausted = room->is_exhausted && gossip->read_only;
    room->is_jammed = room->is_jammed && lacks_room(gossip);
    if (room->is_jammed)
        room->jammed_ms = gossip->node->now_ms + 10 * MINUTE_MS;
    gossip_node_set_space(
        gossip->node,
        (struct space){.is_read_only = gossip->read_only,
                       .has_reserve = room->is_held && !room->is_exhausted && !gossip->is_uncounted,
                       .is_at_limit = room->is_full,
                       .lacks_floor = lacks_floor(gossip),
                       .is_jammed = room->is_jammed,
                       .is_waiting = is_waiting(gossip),
                       .batch_bytes = step / 2 < GOSSIP_BATCH_BYTES ? (size_t)step / 2 : 0,
                       .floor_ms = room->floor_ms});
}

/* About doubles the extra room that pruning keeps free, unless that is `enough` already. It lasts
 * for ten minutes. */
static void want_more(struct gossip *gossip, uint64_t enough)
{
    struct room *room = &gossip->room;

    if (room->wanted < enough)
        room->wanted += room->wanted + step_of(gossip);
    room->wanted_ms = gossip->node->now_ms + 10 * MINUTE_MS;
}

/* Each attempt at a floor fetches as much as fits, so the pauses grow. They begin shorter for a
 * full disk, since only an attempt shows whether it has room for all. */
static void pause_floors(struct room *room, uint64_t now_ms)
{
    if (room->floor_falls == ROOM_FLOOR_FALLS)
        room->floor_pause_ms = room->is_limited ? 2 * MINUTE_MS : MINUTE_MS / 4;
    else
        room->floor_pause_ms += room->floor_pause_ms / (room->is_limited ? 1 : 4);
    room->floor_pause_ms = least(room->floor_pause_ms, FLOOR_PAUSE_MAX_MS);
    room->floor_ms = now_ms + room->floor_pause_ms;
    room->floor_awaits_disk = false;
}

/* If store_max has refused a floor or an unusually large batch, we prune further before each new
 * attempt. */
void room_note_full(struct gossip *gossip, bool is_floor)
{
    struct room *room = &gossip->room;
    uint64_t now_ms = gossip->node->now_ms;
    struct gossip_usage usage;

    room->is_exhausted = gossip->read_only;
    room->is_due = room->is_held;
    room->is_limited = room->is_held && measure(gossip, &usage) >= 0 && usage.was_limited;
    if (room->is_limited)
        room->tried_left = less(usage.usable, usage.used);
    if (is_floor && ++room->floor_falls >= ROOM_FLOOR_FALLS)
        pause_floors(room, now_ms);
    room->floor_used = 0;
    if (room->is_held && !room->is_limited)
        room->small_ms = now_ms + MINUTE_MS;
    if (!room->is_limited || (room->is_full && !is_floor))
        return;
    room->wait_ms = room->wanted < usage.usable ? now_ms + WAIT_MS : 0;
    room->kept = GOSSIP_KEPT_FOR_NOW;
    want_more(gossip, usage.usable);
}

void room_note_try(struct gossip *gossip)
{
    struct room *room = &gossip->room;
    bool is_vain = room->is_held && room->tried_ms != 0 && room->tried_at == gossip->node->delivery;

    room->vain_tries = is_vain ? room->vain_tries + 1 : 0;
    room->vain_ballasts = is_vain ? room->vain_ballasts + room->has_ballast_fit : 0;
    room->has_ballast_fit = false;
    room->tried_at = gossip->node->delivery;
    room->tried_ms = gossip->node->now_ms;
}

/* Saves so many bytes and takes them back in one commit. A store with a reserve refuses that before
 * it writes anything, if the bytes fit into its cache. For SQLite, 2 MiB do not. */
static int save_ballast(struct gossip *gossip, size_t size)
{
    struct gossip_store *store = gossip->options.store;
    uint8_t *ballast = calloc(size, 1);
    const struct gossip_record records[] = {
        {.kind = GOSSIP_RECORD_META, .as.meta = {.name = "boot", .bytes = ballast, .size = size}},
        {.kind = GOSSIP_RECORD_META,
         .as.meta = {.name = "boot", .number = gossip->node->amnesia.known_boot}}};
    int error = ballast == NULL ? GOSSIP_ERR_NOMEM : store->ops->save(store, records, 2);

    free(ballast);
    gossip->room.has_ballast_fit = error >= 0;
    return error;
}

/* A jam ends only by tries, and each try below the limit makes the node prune more. In these cases
 * the pause begins short. */
static uint64_t blind_pause_ms(const struct room *room)
{
    if (room->is_jammed || (room->is_limited && !room->is_full && room->wanted < room->usable))
        return least(UINT64_C(1000) << 2 * least(room->vain_tries, 8), BLIND_TRY_MS);
    return BLIND_TRY_MS;
}

int room_probe(struct gossip *gossip)
{
    const struct room *room = &gossip->room;
    bool is_freed = gossip->retry_ms == 0; /* By room_note_freed(). */
    struct gossip_usage usage;
    int error;

    if (room->vain_tries == 0 || room->tried_at != gossip->node->delivery ||
        room->tried_ms + blind_pause_ms(room) <= service_now_ms(gossip))
        return GOSSIP_OK;
    /* A disk can have room again after each failed save, and never enough for the next events. */
    if (is_freed && (room->is_limited || room->vain_tries < VAIN_TRIES_MAX))
        return GOSSIP_OK;
    if (room->is_limited) {
        error = measure(gossip, &usage);
        return error < 0 || less(usage.usable, usage.used) > room->tried_left ? error
                                                                              : GOSSIP_ERR_FULL;
    }
    /* Without a limit the store watches a full disk, and room_work() learns when it has room. */
    if (gossip->options.store_max == 0 && room->is_full && !is_freed)
        return GOSSIP_ERR_FULL;
    /* If the last ballast did fit and the events did not, it was too small. */
    return save_ballast(gossip, (size_t)SMALL_BATCH_BYTES << least(1 + room->vain_ballasts, 5));
}

static bool is_at_limit(const struct gossip *gossip)
{
    return gossip->read_only ? gossip->room.is_limited
                             : gossip->room.is_full && gossip->options.store_max != 0;
}

/* Whether some member may soon confirm our events. Peers that are not reached yet count too,
 * because a node that was just rebuilt has greeted nobody. */
static bool may_get_receipt(const struct gossip_node *node)
{
    for (size_t i = 0; i < node->peers.count; i++) {
        if (node->peers.items[i]->state != GOSSIP_PEER_SILENT &&
            holdings_is_present(node, node->peers.items[i]))
            return true;
    }
    return false;
}

bool room_is_awaited(const struct gossip *gossip)
{
    const struct room *room = &gossip->room;

    return is_at_limit(gossip) && gossip->options.transport != NULL &&
           room->wait_ms > gossip->node->now_ms &&
           (room->kept != GOSSIP_KEPT_NOTHING || !room->is_full) &&
           (room->kept != GOSSIP_KEPT_ONLY_COPY || may_get_receipt(gossip->node));
}

bool room_is_refused(const struct gossip *gossip)
{
    return is_at_limit(gossip) && !room_is_awaited(gossip);
}

uint64_t room_deadline_ms(const struct gossip *gossip)
{
    if (room_is_awaited(gossip))
        return gossip->node->now_ms + PATIENCE_MS / 8;
    return gossip->room.is_full && gossip->options.transport != NULL
               ? gossip->node->now_ms + gossip->options.period_ms
               : UINT64_MAX;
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

bool room_may_skip_export(const struct gossip *gossip)
{
    const struct gossip_retention *retention = gossip->options.retention;

    return gossip->options.store_max == 0 && retention != NULL && retention->keep_ms == 0 &&
           gossip->room.jammed_ms > gossip->node->now_ms;
}

int room_has_export(struct gossip *gossip)
{
    struct gossip_usage usage;
    int error;

    if (gossip->options.store_max == 0)
        return 1;
    measure_others(gossip);
    error = measure(gossip, &usage);
    if (error < 0)
        return error;
    return gossip->room.others + usage.used <= gossip->options.store_max / 2 &&
           2 * (usage.used + usage.free) <= less(usage.usable, step_of(gossip));
}

/* ---- Pruning. ---- */

/* Does one step of a pass that removes the kept values of deleted keys. A new pass begins only
 * after new events. */
static int drop_deleted(struct gossip *gossip, struct gossip_pruned *pruned)
{
    struct room *room = &gossip->room;
    int more;

    if (!room->is_dropping) {
        room->dropped.size = 0;
        room->dropped_at = gossip->node->delivery;
    }
    more = raise_drop_kept(gossip->node, true, &room->dropped);
    room->is_dropping = more > 0;
    pruned->kept = GOSSIP_KEPT_FOR_NOW;
    return more < 0 ? more : GOSSIP_OK;
}

/* A value takes more room below the floor than as an event. So in a full store, pruning can fail
 * before it reaches the deletes that would free room. This tries again without keeping replaced
 * values, and then drops kept values of deleted keys. */
static int prune_without_room(struct gossip *gossip, const struct gossip_retention *retention,
                              unsigned flags, uint64_t wall_ms, int error,
                              struct gossip_pruned *pruned)
{
    struct gossip_node *node = gossip->node;
    int prepared = node->keys == NULL ? GOSSIP_ERR_INDEXING : key_index_prepare(node);

    if (prepared < 0)
        return prepared == GOSSIP_ERR_INDEXING ? error : prepared;
    if (error == GOSSIP_ERR_FULL)
        error = prune_slice(node, retention,
                            flags | PRUNE_THINNING | (gossip->room.may_borrow ? PRUNE_URGENT : 0),
                            wall_ms, pruned);
    if ((error < 0 && error != GOSSIP_ERR_FULL) || pruned->events > 0 || !node->floor.exists ||
        floor_is_patched(&node->floor) ||
        (!gossip->room.is_dropping && gossip->room.dropped_at == node->delivery))
        return error;
    return drop_deleted(gossip, pruned);
}

static void note_kept(struct gossip *gossip, enum gossip_kept kept)
{
    if (kept == GOSSIP_KEPT_BUSY || kept == GOSSIP_KEPT_FOR_NOW)
        return;
    gossip->room.is_jammed = kept == GOSSIP_KEPT_MEMBER || kept == GOSSIP_KEPT_ONLY_COPY;
    room_brief(gossip);
    if (gossip->room.is_jammed && gossip->node->receipts.due_ms == 0)
        gossip_members_ask(gossip);
}

int room_prune(struct gossip *gossip, const struct gossip_retention *retention, unsigned flags,
               struct gossip_pruned *pruned)
{
    uint64_t wall_ms = gossip->options.time->ops->wall_ms(gossip->options.time);
    struct room *room = &gossip->room;
    bool is_held_up;
    int error;

    if (room->is_jammed && !is_at_limit(gossip) && !room->is_limited)
        flags |= PRUNE_JAMMED;
    room->is_forcing = (flags & PRUNE_FORCED) != 0;
    error = prune_slice(gossip->node, retention, flags, wall_ms, pruned);
    is_held_up = error >= 0 && pruned->events == 0 && (gossip->read_only || room->is_full) &&
                 !room_is_awaited(gossip) && pruned->kept != GOSSIP_KEPT_BUSY &&
                 pruned->kept != GOSSIP_KEPT_FOR_NOW && pruned->kept != GOSSIP_KEPT_NOTHING;
    if (room->is_held && error >= 0 && ((flags & PRUNE_FORCED) != 0) == is_at_limit(gossip))
        note_kept(gossip, pruned->kept);
    if (room->is_held && (error == GOSSIP_ERR_FULL || is_held_up))
        error = prune_without_room(gossip, retention, flags, wall_ms, error, pruned);
    room->is_forcing = false;
    if (error >= 0 && (pruned->events > 0 || pruned->kept == GOSSIP_KEPT_FOR_NOW))
        room_note_freed(gossip);
    return error;
}

/* If the store has been full for a while, stop waiting for exports and for peers that take our
 * floor. If that interrupts such a peer, we keep more room free, so that its next attempt has more
 * time. */
static void lose_patience(struct gossip *gossip, const struct gossip_usage *usage)
{
    struct room *room = &gossip->room;
    uint64_t now_ms = gossip->node->now_ms;

    if (room->is_impatient || !room->is_full || now_ms - room->full_ms < PATIENCE_MS)
        return;
    room->is_impatient = true;
    if (gossip->node->floor.still_ms > now_ms)
        want_more(gossip, usage->usable / 4);
}

/* Removes kept values behind cuts that nobody needs. A pass begins after each cut, floor or end of
 * a member, and when the copies of a fork have stopped coming. Returns 1 if it has done a step. */
static int purge(struct gossip *gossip)
{
    struct gossip_node *node = gossip->node;
    struct room *room = &gossip->room;
    const struct author *author = node->authors.cut;
    uint64_t revision;
    int more;

    if (room->copies != node->floor.copies_passed)
        room->copies_ms = node->now_ms + MINUTE_MS;
    room->copies = node->floor.copies_passed;
    if (room->copies_ms <= node->now_ms)
        room->copies_settled = room->copies;
    if (room->abandoned_at != reclaimable_revision(node))
        room->abandoned = reclaimable_count_abandoned(node);
    room->abandoned_at = reclaimable_revision(node);
    revision = values_revision(gossip) + room->abandoned + room->copies_settled;
    while (author != NULL &&
           !author_is_contested(author, author->stored.floor + (node->floor.marks.taken > 0)))
        author = author->next_cut;
    if (author == NULL || !node->floor.exists || floor_is_taking(&node->floor) ||
        floor_is_patched(&node->floor) || (!room->is_purging && room->purged_at == revision))
        return 0;
    if (!room->is_purging) {
        room->purged.size = 0;
        room->purged_at = revision;
    }
    more = raise_drop_kept(node, false, &room->purged);
    room->is_purging = more > 0;
    if (more >= 0)
        return 1;
    room->purged_at = 0;
    return more == GOSSIP_ERR_FULL ? 0 : more;
}

/* Changes when pruning that has found no room may find some. */
static uint64_t revision_of(const struct gossip *gossip, const struct gossip_usage *usage)
{
    return 2 * (gossip->node->delivery + gossip->node->records.count + usage->usable - usage->used +
                gossip->room.borrowed) +
           gossip->room.may_borrow;
}

static int force_slice(struct gossip *gossip, const struct gossip_usage *usage)
{
    const struct gossip_retention all = {.size = sizeof(all), .values_max = SLICE_VALUES};
    struct gossip_pruned pruned = {.kept = GOSSIP_KEPT_BUSY};
    struct gossip_node *node = gossip->node;
    struct room *room = &gossip->room;
    bool is_impatient = room->is_impatient;
    uint64_t kept = node->floor.marks.kept;
    int error = GOSSIP_OK;

    if (room->blocked_ms > node->now_ms && room->blocked_at == revision_of(gossip, usage)) {
        room->kept = GOSSIP_KEPT_NOTHING;
        return GOSSIP_OK;
    }
    if (!retention_must_wait(gossip, is_impatient))
        error =
            room_prune(gossip, &all, PRUNE_FORCED | (is_impatient ? PRUNE_IMPATIENT : 0), &pruned);
    /* A repeated request blocks pruning. End the wait for room, so that it is answered first. */
    else if (room_is_awaited(gossip) && retention_must_wait(gossip, true))
        room->wait_ms = 0;
    room->kept = pruned.kept;
    if (error == GOSSIP_ERR_FULL) {
        if (!room->is_blocked)
            room->live_size = (struct live_size){.last = room->live_size.last};
        room->is_blocked = true;
        room->kept = room->live_size.due_ms == 0 ? GOSSIP_KEPT_BUSY : GOSSIP_KEPT_NOTHING;
        room->blocked_at = revision_of(gossip, usage);
        room->blocked_ms = room->kept == GOSSIP_KEPT_NOTHING ? node->now_ms + BLOCKED_MS : 0;
    }
    room->live_size.last.growth =
        less(room->live_size.last.growth, less(node->floor.marks.kept, kept) * WEIGHT_OF_PROOF);
    if (pruned.events == 0)
        return error == GOSSIP_ERR_FULL ? GOSSIP_OK : error;
    room->pruned += pruned.events;
    if (room->is_full)
        room->wait_ms = node->now_ms + WAIT_MS;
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
    if (was_full && !room->is_full)
        room_note_freed(gossip);
    if (room->is_full && !was_full) {
        room->full_ms = now_ms;
        room->wait_ms = now_ms + WAIT_MS;
    }
    if (room_is_refused(gossip) && room->tell_full_ms <= now_ms && !room->is_told) {
        notice_push(gossip, &(struct gossip_notice){.kind = GOSSIP_NOTICE_LIMIT_REACHED});
        room->tell_full_ms = now_ms + MINUTE_MS;
    }
    room->is_told = room_is_refused(gossip);
}

/* Ends the pause before the next attempt at a floor once the store has shrunk. Sweeping away the
 * leftovers of the failed attempt does not count. */
static void watch_pause(struct gossip *gossip, const struct gossip_usage *usage)
{
    struct room *room = &gossip->room;
    uint64_t used = usage->used + room->others;

    if (room->floor_ms <= gossip->node->now_ms || gossip->node->floor.marks.has_leftovers)
        return;
    if (room->floor_used == 0)
        room->floor_used = used;
    if (used < room->floor_used - room->floor_used / 32)
        room->floor_ms = 0;
}

/* If the disk stays full after a failed floor is swept away, the store notices new room by itself.
 * The next attempt waits for that. Call this when the store has just looked. */
static void watch_disk(struct gossip *gossip)
{
    struct room *room = &gossip->room;

    if (room->floor_ms <= gossip->node->now_ms || gossip->node->floor.marks.has_leftovers)
        return;
    if (room->floor_awaits_disk && !room->is_full) {
        room->floor_ms = 0;
    } else if (!room->floor_awaits_disk && room->is_full && !room->is_jammed) {
        room->floor_awaits_disk = true;
        room->floor_ms = gossip->node->now_ms + FLOOR_PAUSE_MAX_MS;
    }
}

/* Whether to prune another step. Even below the limit we go on to remove a fork's branch whose
 * copies are pruned, or the status would keep warning of it. */
static bool has_slice(const struct gossip *gossip, bool is_over)
{
    return gossip->room.kept == GOSSIP_KEPT_FOR_NOW &&
           (is_over || reclaimable_has_work(gossip->node));
}

static int keep_limit(struct gossip *gossip, struct gossip_usage *usage)
{
    struct room *room = &gossip->room;
    uint64_t most = prunes_at(gossip, usage);
    uint64_t pruned = room->pruned;
    int error = GOSSIP_OK;

    if (!room->is_near && usage->used > most / 5 * 4) {
        notice_push(gossip,
                    &(struct gossip_notice){.kind = GOSSIP_NOTICE_LIMIT_NEAR, .number = most});
        gossip_members_ask(gossip);
    }
    room->is_near = usage->used > most / 5 * (room->is_near ? 3 : 4);
    room->kept = GOSSIP_KEPT_FOR_NOW;
    for (unsigned i = 0; i < SLICES_MAX && error >= 0 && has_slice(gossip, usage->used > most);
         i++) {
        error = retention_must_wait(gossip, false) ? 0 : purge(gossip);
        if (error == 0)
            error = force_slice(gossip, usage);
        if (error >= 0)
            error = measure(gossip, usage);
    }
    room->is_impatient =
        room->is_impatient && usage->used > most && room->kept == GOSSIP_KEPT_FOR_NOW;
    room->is_due = has_slice(gossip, usage->used > most);
    /* Pruning waits for another member to confirm our events. Ask now, since the store could be
     * full before the next exchange. */
    if (usage->used > most && room->kept == GOSSIP_KEPT_ONLY_COPY &&
        (gossip->node->receipts.due_ms == 0 || room->pruned > pruned))
        gossip_members_ask(gossip);
    if (error >= 0)
        note_level(gossip, usage);
    return error;
}

static int count_live_size(struct gossip *gossip, const struct gossip_usage *usage)
{
    struct room *room = &gossip->room;
    bool could_borrow = room->may_borrow;
    int more = 0;

    if (usage->used > usage->usable / 8)
        more = live_size_work(gossip->node, &room->live_size);
    else
        room->live_size = (struct live_size){0};
    room->is_blocked = room->is_blocked && usage->used > prunes_at(gossip, usage);
    room->may_borrow = room->is_blocked && room->live_size.due_ms != 0 &&
                       room->live_size.last.bytes < less(usage->usable, 2 * step_of(gossip));
    room->is_due = room->is_due || more > 0 || (room->may_borrow && !could_borrow);
    return more;
}

/* Whether we may have to give up an own branch for a floor. A full node is rebuilt after each
 * failed save, and may never get as far as setting has_diverged. So a peer that differs in our own
 * events counts too. */
static bool may_have_diverged(const struct gossip *gossip)
{
    const struct gossip_node *node = gossip->node;
    bool may = node->reissue.has_diverged;

    for (size_t i = 0; i < node->peers.current_count && gossip->room.is_full && !may; i++)
        may = holdings_differ_in_own(node, node->peers.items[node->peers.current[i]]);
    return may;
}

/* Repairing a fork needs extra room: its events stay until their copies exist, and an owner must
 * write all copies before it takes a floor. If store_max prevents that, this lets the store use
 * options.store_spare for a while. */
static void borrow_for_fork(struct gossip *gossip)
{
    struct room *room = &gossip->room;
    uint64_t now_ms = gossip->node->now_ms;
    bool has_fork = room->diverged_ms > now_ms || room->live_size.last.forks > step_of(gossip);
    bool is_short = room->borrowed > 0
                        ? room->is_full
                        : room->is_limited && (gossip->read_only || lacks_floor(gossip));
    uint64_t before = room->borrowed;

    if (has_fork && is_short)
        room->borrowed_ms = now_ms + 10 * MINUTE_MS;
    room->borrowed = room->borrowed_ms > now_ms ? gossip->options.store_spare : 0;
    if (room->borrowed == before)
        return;
    measure_others(gossip);
    room->floor_ms = 0;
    room_note_freed(gossip);
}

/* ---- Shrinking. ---- */

/* Returns free pages to the file system, but only if there are many or the file is over its limit.
 * A node that prunes all the time would need a few again at once. */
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

    if (gossip->options.store_spare > 0 && may_have_diverged(gossip))
        room->diverged_ms = now_ms + 10 * MINUTE_MS;
    if (!room->is_held || gossip->is_uncounted ||
        !(room->is_due || is_time ||
          (is_limited && (room->is_full || room->commits != gossip->saved.commits))))
        return GOSSIP_OK;
    if (is_time && (is_limited || room->is_full))
        measure_others(gossip);
    if (is_time)
        room->others_ms = now_ms + gossip->options.period_ms;
    if (room->wanted_ms <= now_ms)
        room->wanted = 0;
    room->is_due = false;
    room->commits = gossip->saved.commits;
    error = measure(gossip, &usage);
    if (error < 0)
        return error;
    if (is_limited) {
        lose_patience(gossip, &usage);
        error = keep_limit(gossip, &usage);
        if (error >= 0)
            error = count_live_size(gossip, &usage);
        borrow_for_fork(gossip);
    } else {
        bool was_full = room->is_full;

        room->is_full = usage.usable != 0 && usage.usable == usage.used;
        if (was_full && !room->is_full)
            room_note_freed(gossip);
        if (is_time && was_full)
            watch_disk(gossip);
    }
    watch_pause(gossip, &usage);
    room_brief(gossip);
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
        error = measure(gossip, &usage);
    if (error < 0)
        return error;
    if (gossip->options.store_max == 0)
        measure_others(gossip);
    options_write(ret_room,
                  &(struct gossip_room){
                      .files = usage.files + room->others,
                      .used = usage.used,
                      .free = usage.free,
                      .reserve = usage.reserve,
                      .limit = gossip->options.store_max,
                      .prunes_at = gossip->options.store_max == 0 ? 0 : prunes_at(gossip, &usage),
                      .pruned = room->pruned,
                      .is_full = room_is_refused(gossip),
                      .kept = room->kept,
                      .values = room->live_size.last.bytes,
                      .borrowed = room->borrowed,
                      .forks = room->live_size.last.forks,
                      .values_most = gossip->options.store_max == 0 ? 0 : usage.usable / 2},
                  sizeof(*ret_room));
    return GOSSIP_OK;
}

uint64_t gossip_limit_pruned_until(const struct gossip *gossip)
{
    return gossip->room.pruned_until;
}
