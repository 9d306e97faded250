#include "gossip/library/disk/rebuild.h"

#include "gossip/floors/floor_store.h"
#include "gossip/library/disk/side_file.h"
#include "gossip/library/handle.h"
#include "gossip/library/reads/consumer.h"
#include "gossip/members/absence.h"
#include "gossip/sync/recovery/gap.h"

constexpr int NO_MEMORY_MAX = 3;
constexpr int NO_DESCRIPTOR_PAUSE_MS = 1000;

int rebuild_make_node(struct gossip *gossip, uint64_t boot_count, const struct lasting *lasting)
{
    struct gossip_time *time = gossip->options.time;
    struct gossip_node_config config = {
        .options = gossip->options,
        .twin = gossip->twin.place,
        .lasting = lasting,
        .now_ms = handle_now_ms(gossip),
        .wall_ms = handle_wall_ms(gossip),
        .boot_count = boot_count,
        .is_offline = gossip->options.transport == nullptr,
        .is_read_only = gossip->read_only,
        .is_uncounted = gossip->is_start_unsaved,
        .index_every = gossip->index_every,
        .pack_least = gossip->pack_least,
    };
    int error = time->ops->random(time, config.seed, sizeof(config.seed));

    if (error >= 0)
        error = gossip_node_create(&config, &gossip->node);
    gossip_wipe(config.seed, sizeof(config.seed));
    if (error < 0)
        return error;
    gossip->twin.is_of_copy |= (gossip->node->amnesia.evidence & GOSSIP_EVIDENCE_MOVED) != 0;
    room_brief(gossip);
    return error;
}

int rebuild_save_start(struct gossip *gossip)
{
    struct gossip_store *store = gossip->options.store;
    struct gossip_effects effects;
    int error = gossip_node_take(gossip->node, &effects);

    floor_need(gossip->node, GOSSIP_NEED_DELETE); /* Until the first batch. */
    /* A new store gets its side file first. So a missing one is evidence of a restore. */
    if (error >= 0 && gossip->node->amnesia.is_minted)
        error = side_file_write(gossip, true);
    if (error >= 0 && effects.record_count > 0)
        error = consumer_note(gossip);
    if (error >= 0 && effects.record_count > 0) {
        side_file_write_twin(gossip, false);
        error = store->ops->save(store, effects.records, effects.record_count);
    }
    if (error < 0)
        return error;
    if (effects.record_count > 0)
        side_file_write_twin(gossip, true);
    gossip->saved = gossip->node->stats;
    gossip->saved_boot = gossip->node->boot.count;
    notices_push_all(gossip, &effects);
    /* A process that only reads must not change the side file. */
    return gossip->options.transport != nullptr || effects.record_count > 0
               ? side_file_write(gossip, true)
               : GOSSIP_OK;
}

/* Leaves out what the store does not have. */
static void keep_run(struct gossip_node *node, const struct gossip_node *stale)
{
    for (size_t i = 0; i < node->authors.count && i < stale->authors.count; i++) {
        struct author *author = node->authors.items[i];

        author->in_run = stale->authors.items[i]->in_run;
        author_forget_unstored(author);
    }
}

int rebuild_node(struct gossip *gossip)
{
    struct gossip_node *stale = gossip->node;
    struct gossip_stats past;
    int error;

    gossip_stats(gossip, &past);
    floor_export_end(gossip);
    gossip->is_stale = true;
    error = rebuild_make_node(gossip, stale->boot.count, &stale->lasting);
    if (error < 0)
        return error;
    gossip->past = past; /* Counters go on. */
    /* Giving up a floor notes which own events may be pruned. The new node needs that note. */
    gap_clear(stale);
    keep_run(gossip->node, stale);
    absence_keep(gossip->node, stale);
    gossip->saved = (struct gossip_stats){};
    gossip_node_destroy(stale);
    gossip->is_stale = false;
    return GOSSIP_OK;
}

int rebuild_after_error(struct gossip *gossip, int error)
{
    /* To make a node that has never had a network, the store opens files. */
    if (error == GOSSIP_ERR_FULL && gossip->is_stale) {
        gossip->rebuild_ms = handle_now_ms(gossip) + NO_DESCRIPTOR_PAUSE_MS;
        return GOSSIP_OK;
    }
    if (error == GOSSIP_ERR_NOMEM && ++gossip->no_memory < NO_MEMORY_MAX) {
        gossip->next = gossip->first; /* The dropped publications wait again. */
        notice_push_kind(gossip, GOSSIP_NOTICE_NO_MEMORY);
        gossip->is_stale = true;
        gossip->deadline_ms = 0;
        return GOSSIP_OK;
    }
    gossip->failed = error;
    return error;
}
