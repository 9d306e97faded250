#include "gossip/library/archive_floor.h"

#include "gossip/base/options.h"
#include "gossip/library/indexing.h"
#include "gossip/state/outbox.h"

void archive_floor_show(struct gossip_archive_floor floor, struct gossip_archive_floor *ret_floor)
{
    if (ret_floor != nullptr)
        options_write(ret_floor, &floor, sizeof(floor));
}

static int read_author(struct floor_import *import, const struct archive_block *block)
{
    struct gossip_node *node = import->gossip->node;
    struct page_author shown;
    int error = GOSSIP_OK;

    if (!page_read_author(&block->item, &shown))
        return archive_fault(import->reader, "the author at the floor cannot be read");
    import->told.events += shown.last.seq;
    if (block->kind == ARCHIVE_START)
        return GOSSIP_OK;
    import->is_needed = import->is_needed || (shown.last.seq > 0 && take_skips(node, &shown));
    if (import->take == nullptr)
        error = take_begin(&import->take);
    if (error < 0)
        return error;
    import->take->roster = &import->reader->roster;
    error = take_author(node, import->take, &block->item);
    if (error != GOSSIP_ERR_NOT_FOUND)
        return error;
    import->is_unsound = true; /* Do not fail yet: we may turn out not to need this floor. */
    return GOSSIP_OK;
}

static int accept_once(struct floor_import *import)
{
    if (import->is_accepted)
        return GOSSIP_OK;
    if (import->is_unsound)
        return GOSSIP_ERR_NOT_FOUND;
    import->is_accepted = true;
    return floor_install_accept(import->gossip, import->take);
}

int floor_import_block(struct floor_import *import, const struct archive_block *block)
{
    int error;

    if (block->item.kind == PAGE_AUTHOR)
        return read_author(import, block);
    import->told.kept++;
    if (!import->is_needed || !node_keeps_events(import->gossip->node))
        return GOSSIP_OK;
    error = accept_once(import);
    return error < 0 ? error : floor_install_kept(import->gossip, import->take, &block->item);
}

static int count_one(void *context, const struct place *)
{
    ++*(uint64_t *)context;
    return GOSSIP_OK;
}

static int count_dropped(struct floor_import *import)
{
    struct query query = {.kind = QUERY_PLACES};
    int error = GOSSIP_OK;

    while (query.kind != 0 && error >= 0) {
        error = floor_export_find_dropped(import->gossip->node, import->take, &query, count_one,
                                          &import->told.dropped);
        if (error == GOSSIP_ERR_INDEXING)
            error = indexing_complete(import->gossip);
    }
    return error;
}

static uint64_t count_stored(const struct gossip_node *node)
{
    uint64_t count = 0;

    for (size_t i = 0; i < node->authors.count; i++)
        count += node->authors.items[i]->stored.have - node->authors.items[i]->stored.floor;
    return count;
}

static int complete(struct floor_import *import)
{
    int error = accept_once(import);

    if (error >= 0)
        error = floor_install_save(import->gossip, import->take);
    if (error >= 0 && node_keeps_events(import->gossip->node))
        error = count_dropped(import);
    if (error < 0)
        return error;
    if (import->told.dropped > 0 && !import->may_drop)
        return GOSSIP_ERR_PRUNED;
    while ((error = floor_export_work(import->gossip, import->take)) > 0)
        continue;
    if (error < 0)
        return error;
    take_end(import->gossip->node, import->take);
    /* The floor would drop own events, which only a running node can write again. */
    if (import->gossip->node->reissue.has_diverged)
        return GOSSIP_ERR_EXISTS;
    error = floor_install_save(import->gossip, import->take);
    if (error >= 0)
        import->told.skipped = import->take->skipped;
    return error;
}

int floor_import_end(struct floor_import *import, int error)
{
    struct gossip *gossip = import->gossip;
    uint64_t stored;

    if (import->take == nullptr)
        return error;
    stored = count_stored(gossip->node);
    if (error >= 0 && import->is_needed)
        error = complete(import);
    if (import->is_accepted)
        error = floor_install_close(gossip, import->take, error);
    else
        take_destroy(gossip->node, import->take);
    import->take = nullptr;
    if (error >= 0 && stored > count_stored(gossip->node))
        import->told.removed = stored - count_stored(gossip->node);
    if (error == GOSSIP_ERR_FORGED || error == GOSSIP_ERR_NOT_FOUND)
        return archive_fault(import->reader, "this node cannot verify the floor");
    return error;
}
