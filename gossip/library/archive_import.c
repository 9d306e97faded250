/*
 * Imports archives: gives the records and runs to the node, which judges them like those of peers.
 */
#include "gossip/library/archive_import.h"

#include "gossip/library/archive_floor.h"

#include <assert.h>
#include <string.h>

#include "gossip/library/indexing.h"
#include "gossip/library/readable.h"

int import_commit(struct gossip *gossip)
{
    struct gossip_store *store = gossip->options.store;
    struct gossip_effects effects;
    bool is_told = gossip->node->step.is_taken; /* No step has come since the last commit. */
    int error = gossip_node_take(gossip->node, &effects);

    if (error >= 0 && effects.record_count > 0)
        error = store->ops->save(store, effects.records, effects.record_count);
    if (error >= 0)
        gossip->saved = gossip->node->stats;
    /* The import's result counts what it has added. Only notices can name what it takes back. */
    if (error >= 0 && !is_told)
        notices_push_taken_back(gossip, &effects);
    if (error >= 0 && effects.record_count > 0)
        error = indexing_complete(gossip);
    if (error < 0)
        gossip->failed = error; /* The node may be ahead of its store, and cannot be used. */
    return error;
}

int import_block(struct gossip *gossip, const struct archive_block *block, uint64_t *refused)
{
    enum gossip_verdict verdict;
    int error = gossip_node_import(gossip->node, block, &verdict);

    if (error < 0) {
        gossip->failed = error;
        return error;
    }
    if (verdict != GOSSIP_DATAGRAM_ACCEPTED && verdict != GOSSIP_DATAGRAM_DUPLICATE &&
        verdict != GOSSIP_DATAGRAM_UNASKED)
        (*refused)++;
    return gossip_node_batch_is_full(gossip->node) ? import_commit(gossip) : GOSSIP_OK;
}

/* Whether events before a run are missing. */
static bool lies_ahead(const struct gossip_node *node, const struct archive_run *run)
{
    const struct author *author;
    uint8_t id[GOSSIP_ID_SIZE];
    uint32_t number;

    author_id(node->crypto, run->key, run->epoch, id);
    number = authors_find(&node->authors, id);
    if (number == NO_AUTHOR)
        return run->first > 1;
    author = node->authors.items[number];
    return run->first > author->tail.seq + 1 && !author_is_contested(author, run->first);
}

static int take_block(struct floor_import *floor, const struct archive_block *block,
                      struct gossip_imported *imported)
{
    int error = block->kind == ARCHIVE_FLOOR ? GOSSIP_OK : floor_import_end(floor, GOSSIP_OK);

    if (error < 0)
        return error;
    if (block->kind == ARCHIVE_FLOOR || block->kind == ARCHIVE_START)
        return floor_import_block(floor, block);
    if (block->kind == ARCHIVE_RUN && floor->reader->is_pruned &&
        lies_ahead(floor->gossip->node, &block->run)) {
        imported->waiting += block->run.last - block->run.first + 1;
        return GOSSIP_OK;
    }
    return import_block(floor->gossip, block, &imported->refused);
}

static int import_blocks(struct floor_import *floor, struct gossip_imported *ret_imported)
{
    struct gossip *gossip = floor->gossip;
    uint64_t before = gossip->node->delivery;
    struct gossip_imported imported = {};
    struct archive_block block;
    int result = GOSSIP_OK;

    assert(gossip->options.transport == nullptr);
    while (result >= 0 && (result = archive_next(floor->reader, &block)) == 1)
        result = take_block(floor, &block, &imported);
    result = floor_import_end(floor, result);
    if (result >= 0)
        result = import_commit(gossip);
    if (result < 0)
        return result;
    imported.events = gossip->node->delivery - before;
    imported.waiting += gossip->node->held.count;
    if (ret_imported != nullptr)
        *ret_imported = imported;
    return GOSSIP_OK;
}

int gossip_import_floor(struct gossip *gossip, gossip_archive_read *read, void *context,
                        bool may_drop, struct gossip_archive *ret_archive,
                        struct gossip_imported *ret_imported,
                        struct gossip_archive_floor *ret_floor)
{
    struct gossip_archive unwanted;
    struct archive_reader reader;
    struct floor_import floor = {.gossip = gossip, .reader = &reader, .may_drop = may_drop};
    int result = gossip->read_only ? GOSSIP_ERR_FULL : check_readable(gossip);

    if (ret_floor != nullptr && ret_floor->size < ARCHIVE_FLOOR_LEAST)
        return GOSSIP_ERR_INVALID;
    if (ret_archive == nullptr)
        ret_archive = &unwanted;
    if (result < 0)
        return result;
    result = archive_open(&reader, gossip->options.crypto, read, context, ret_archive);
    if (result >= 0 &&
        memcmp(ret_archive->cluster, gossip->node->identity->cluster, GOSSIP_KEY_SIZE) != 0)
        result = GOSSIP_ERR_FOREIGN;
    if (result >= 0)
        result = import_blocks(&floor, ret_imported);
    archive_close(&reader);
    archive_floor_show(floor.told, ret_floor);
    return result;
}

int gossip_import(struct gossip *gossip, gossip_archive_read *read, void *context,
                  struct gossip_archive *ret_archive, struct gossip_imported *ret_imported)
{
    struct gossip_archive_floor floor = {.size = sizeof(floor)};

    return gossip_import_floor(gossip, read, context, false, ret_archive, ret_imported, &floor);
}
