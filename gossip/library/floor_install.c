#include "gossip/library/floor_install.h"

#include "gossip/library/archive_import.h"
#include "gossip/library/disk/rebuild.h"
#include "gossip/publish/epoch.h"
#include "gossip/state/outbox.h"

constexpr int SAVED_ENTRIES = 256;

int floor_install_save(struct gossip *gossip, struct take *take)
{
    int error = GOSSIP_OK;

    while (error >= 0 && take_has_work(gossip->node, take))
        error = take_work(gossip->node, take);
    return error;
}

int floor_install_step(struct gossip *gossip)
{
    struct gossip_node *node = gossip->node;
    struct gossip_input input = {
        .kind = GOSSIP_INPUT_TIME, .now_ms = node->now_ms, .wall_ms = node->wall_ms};

    return gossip_node_step(node, &input);
}

int floor_install_accept(struct gossip *gossip, struct take *take)
{
    struct gossip_node *node = gossip->node;
    int result;

    if (node_keeps_events(node) && node->floor.table == nullptr)
        return GOSSIP_ERR_PRUNED;
    result = import_commit(gossip);
    if (result >= 0)
        result = floor_install_step(gossip);
    if (result >= 0)
        result = take_accept(node, take);
    /* The floor would replace own events of another branch. Only a running node can write those
     * again, so we refuse. */
    if (result >= 0 && node->reissue.has_diverged)
        return GOSSIP_ERR_EXISTS;
    if (result > 0)
        result = epoch_note_evidence(node, GOSSIP_EVIDENCE_EVENTS);
    if (result >= 0)
        result = import_commit(gossip);
    return result < 0 ? result : floor_install_save(gossip, take);
}

int floor_install_kept(struct gossip *gossip, struct take *take, const struct page_item *item)
{
    int error = take_kept(gossip->node, take, item);

    if (error < 0 || take->commit.changes.table.count < SAVED_ENTRIES)
        return error;
    return floor_install_save(gossip, take);
}

int floor_install_close(struct gossip *gossip, struct take *take, int error)
{
    take_destroy(gossip->node, take);
    if (gossip->failed == GOSSIP_OK)
        gossip->failed = rebuild_node(gossip);
    /* Do not repair forks yet. The events above the floor are imported next, and may contain the
     * copies that seem to be missing. */
    gossip->node->reissue.is_due = false;
    return error < 0 ? error : gossip->failed;
}
