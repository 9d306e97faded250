#include "gossip/library/disk/read_only.h"

#include <stdlib.h>

#include "gossip/base/least.h"
#include "gossip/floors/floor_store.h"
#include "gossip/library/disk/rebuild.h"
#include "gossip/library/handle.h"
#include "gossip/members/absence.h"

/* A full node tries to write this often even without a sign of room, since a little room may
 * go unnoticed. A retry can cost a megabyte of traffic. */
constexpr int BLIND_RETRY_MS = 15 * 60000;
constexpr int TRUSTED_FAILURES_MAX = 3;

void read_only_tell(struct gossip *gossip, bool is_full)
{
    if (gossip->is_told_full != is_full)
        notice_push_kind(gossip, is_full ? GOSSIP_NOTICE_DISK_FULL : GOSSIP_NOTICE_DISK_FREED);
    gossip->is_told_full = is_full;
}

int read_only_start(struct gossip *gossip)
{
    uint64_t boot = gossip->options.transport == nullptr ? 0 : gossip->node->boot.count;

    gossip_node_destroy(gossip->node);
    gossip->node = nullptr;
    gossip->read_only = true;
    gossip->is_start_unsaved = true;
    retry_begin(&gossip->room.retry, false, handle_now_ms(gossip));
    read_only_tell(gossip, true);
    return rebuild_make_node(gossip, boot, nullptr);
}

/* A node that is full to its limit knows when that ends, and so does a jammed one, which would
 * forget at each retry what its members have. Else only a retry tells. */
static bool is_watched(const struct room *room)
{
    return room->is_full && (room->hit_limit || room->is_jammed);
}

int read_only_begin(struct gossip *gossip, bool is_floor)
{
    struct room *room = &gossip->room;
    bool was_retry = !gossip->read_only && gossip->first == gossip->next && !is_floor;
    /* The commit that strands a store is in its open files, and a rescue would keep it. */
    bool is_unknown =
        handle_is_stranded(gossip) && gossip->lost_files.known != STORE_FILES_STRANDED;
    int error;

    /* The batch's publications get another try: deletes with the reserve, others if room is made.
     */
    if (!gossip->read_only && gossip->node->space.has_reserve && !is_unknown)
        gossip->next = gossip->first;
    room_note_full(gossip, is_floor);
    quota_note_full(gossip, is_floor);
    volume_note_full(gossip);
    gossip->full_saves++;
    if (gossip->read_only) {
        retry_wait(&room->retry, handle_now_ms(gossip));
    } else {
        gossip->read_only = true;
        retry_begin(&room->retry, is_watched(room), handle_now_ms(gossip));
        if (!room->hit_limit)
            read_only_tell(gossip, true);
    }
    while (gossip->first != gossip->next)
        queue_finish_first(
            gossip, &(struct gossip_result){.ticket = gossip->first->result.ticket,
                                            .error = is_unknown ? GOSSIP_ERR_IO : GOSSIP_ERR_FULL});
    error = rebuild_node(gossip);
    if (error >= 0 && was_retry)
        retry_note_failure(&room->retry, room->is_held, gossip->node->delivery,
                           gossip->node->now_ms);
    return error;
}

/* Saves the start for which there was no room, as if the node started now. If there is still no
 * room, the old node stays. If the boot was saved and only the side file was not, the boot is not
 * counted twice. */
[[nodiscard]] static int save_start_late(struct gossip *gossip)
{
    struct gossip_node *unsaved = gossip->node;
    struct lasting lasting = unsaved->lasting;
    struct gossip_stats saved = gossip->saved;
    struct gossip_stats past;
    int error;

    gossip_stats(gossip, &past);
    gossip->read_only = false;
    gossip->is_start_unsaved = false;
    lasting.start = (struct since_start){};
    lasting.supply = SUPPLY_LACKING;
    error = rebuild_make_node(gossip, gossip->saved_boot, &lasting);
    if (error >= 0) {
        error = rebuild_save_start(gossip);
        if (error < 0)
            gossip_node_destroy(gossip->node);
    }
    if (error < 0) {
        gossip->node = unsaved;
        gossip->saved = saved;
        gossip->read_only = true;
        gossip->is_start_unsaved = true;
        return error;
    }
    gossip->past = past; /* Counters go on. */
    gossip_node_destroy(unsaved);
    return GOSSIP_OK;
}

/* Saves so many bytes and takes them back in one commit. A store with a reserve refuses that before
 * it writes anything, if the bytes fit into its cache. For SQLite, 2 MiB do not. */
static int test_write(struct gossip *gossip, size_t size)
{
    struct gossip_store *store = gossip->options.store;
    uint8_t *zeros = calloc(size, 1);
    const struct gossip_record records[] = {
        {.kind = GOSSIP_RECORD_META, .as.meta = {.name = "boot", .bytes = zeros, .size = size}},
        {.kind = GOSSIP_RECORD_META,
         .as.meta = {.name = "boot", .number = gossip->node->amnesia.known_boot}}};
    int error = zeros == nullptr ? GOSSIP_ERR_NOMEM : store->ops->save(store, records, 2);

    free(zeros);
    retry_note_test(&gossip->room.retry, error >= 0);
    return error;
}

/* A jam ends only by retries, and each retry below the limit makes the node prune more. In these
 * cases the pause begins short. */
static uint64_t blind_pause_ms(const struct room *room)
{
    bool would_prune_more = room->hit_limit && !room->is_full && room->quota.wanted < room->usable;

    if (room->is_jammed || would_prune_more)
        return least(UINT64_C(1000) << 2 * least(room->retry.failures, 8), BLIND_RETRY_MS);
    return BLIND_RETRY_MS;
}

/* Whether a retry is worth its traffic: OK, FULL, or another error of the store. */
static int probe(struct gossip *gossip)
{
    const struct room *room = &gossip->room;
    const struct retry *retry = &room->retry;
    bool is_freed = retry->due_ms == 0; /* By room_note_freed(). */

    if (retry->failures == 0 || retry->failed_at != gossip->node->delivery)
        return GOSSIP_OK; /* The last retry has saved something. */
    if (retry->failed_ms + blind_pause_ms(room) <= handle_now_ms(gossip))
        return GOSSIP_OK; /* We have waited long enough for a sign of room. */
    /* A disk can have room again after each failed save, and never enough for the next events. */
    if (is_freed && (room->hit_limit || retry->failures < TRUSTED_FAILURES_MAX))
        return GOSSIP_OK;
    if (room->hit_limit)
        return room_probe_limit(gossip);
    /* Without a limit the store watches a full disk, and a look learns when it has room. */
    if (gossip->options.store_max == 0 && room->is_full && !is_freed)
        return GOSSIP_ERR_FULL;
    /* If the last test write did fit and the events did not, it was too small. */
    return test_write(gossip, (size_t)ROOM_SMALL_BATCH_BYTES << least(1 + retry->false_tests, 5));
}

/* The proof of room is a save of something that is saved already. */
int read_only_retry(struct gossip *gossip)
{
    struct gossip_store *store = gossip->options.store;
    struct retry *retry = &gossip->room.retry;
    int error;

    if (!gossip->read_only || retry->due_ms > handle_now_ms(gossip))
        return GOSSIP_OK;
    floor_need(gossip->node, GOSSIP_NEED_WRITE);
    if (gossip->is_start_unsaved)
        error = save_start_late(gossip);
    else if ((error = probe(gossip)) >= 0)
        error = handle_save_number(store, "boot", gossip->node->amnesia.known_boot);
    if (error == GOSSIP_ERR_FULL) {
        retry_back_off(retry, is_watched(&gossip->room), handle_now_ms(gossip));
        return GOSSIP_OK;
    }
    if (error < 0)
        return error;
    gossip->read_only = false;
    retry_note_writable(retry, handle_now_ms(gossip));
    room_brief(gossip);
    return GOSSIP_OK;
}

int read_only_save_returns(struct gossip *gossip)
{
    struct gossip_store *store = gossip->options.store;
    struct gossip_node *node = gossip->node;
    struct gossip_record record;
    int result;

    if (!gossip->read_only || gossip->is_start_unsaved || gossip->options.transport == nullptr ||
        gossip->returns_retry_ms > node->now_ms)
        return GOSSIP_OK;
    result = absence_record(node, &record);
    if (result <= 0)
        return result;
    floor_need(node, GOSSIP_NEED_PRUNE);
    result = store->ops->save(store, &record, 1);
    if (result >= 0)
        absence_note_saved(node);
    if (result != GOSSIP_ERR_FULL)
        return result;
    gossip->returns_retry_ms = node->now_ms + RETRY_LEAST_MS;
    return GOSSIP_OK;
}
