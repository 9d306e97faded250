/* A node's program prunes. */
#include "cmd/lab/sim/world/world_state.h"

#include <inttypes.h>

#include "gossip/library/admin/membership.h"
#include "gossip/library/read.h"

/* One call of gossip_prune(). A full disk is no reason to end. */
static int prune_once(struct world_node *node, const struct gossip_retention *retention,
                      struct gossip_pruned *ret_pruned)
{
    struct world *world = node->world;
    struct checker *checker = world_checker_of(node);
    struct gossip_retention rules = *retention;
    int error;

    /* `gossip node --keep` always waits. Only restored nodes do here, so lone pruning is tested. */
    if (node->is_restored)
        rules.alone_ms = GOSSIP_ALONE_MS;
    *ret_pruned = (struct gossip_pruned){.size = sizeof(*ret_pruned)};
    if (checker != nullptr)
        checker_set_retention(checker, retention);
    error = gossip_prune(node->gossip, &rules, ret_pruned);
    if (checker != nullptr)
        checker_set_retention(checker, nullptr);
    if (ret_pruned->events > 0)
        world_narrate(world, "n%u prunes %" PRIu64 " events", node->number + 1, ret_pruned->events);
    if (node->gossip->failed < 0)
        world_died(node, "cannot prune", error, node->store->ops->explain(node->store));
    return error;
}

int world_prune(struct world *world, unsigned number, const struct gossip_retention *retention,
                struct gossip_pruned *ret_pruned)
{
    struct world_node *node = &world->nodes[number];
    uint64_t events = 0;
    uint64_t bytes = 0;

    do {
        int error;

        if (node->state != WORLD_UP || world_stands_still(world))
            return GOSSIP_ERR_STOPPED;
        if (virtual_network_is_held(world->network, number)) {
            *ret_pruned =
                (struct gossip_pruned){.size = sizeof(*ret_pruned), .kept = GOSSIP_KEPT_BUSY};
            break;
        }
        error = prune_once(node, retention, ret_pruned);
        if (error < 0)
            return error;
        events += ret_pruned->events;
        bytes += ret_pruned->bytes;
        world_wake(world, node);
        if (ret_pruned->kept == GOSSIP_KEPT_FOR_NOW)
            world_run(world, 1);
    } while (ret_pruned->kept == GOSSIP_KEPT_FOR_NOW);
    ret_pruned->events = events;
    ret_pruned->bytes = bytes;
    return GOSSIP_OK;
}

void world_go_on_pruning(struct world_node *node)
{
    struct gossip_pruned pruned;

    if (node->retention.size == 0 || node->prune_ms > node->world->now_ms)
        return;
    if (prune_once(node, &node->retention, &pruned) < 0 || pruned.kept != GOSSIP_KEPT_FOR_NOW)
        node->prune_ms = node->world->now_ms + node->prune_every_ms;
}

void world_ask_members(struct world *world, unsigned number)
{
    struct world_node *node = &world->nodes[number];

    if (node->state != WORLD_UP)
        return;
    host_ask_members(node->gossip);
    world_wake(world, node);
}

void world_look(struct world *world, unsigned number)
{
    struct world_node *node = &world->nodes[number];

    if (node->state != WORLD_UP)
        return;
    host_note_look(node->gossip);
    world_wake(world, node);
}

bool world_take_floor(struct world *world, unsigned giver, unsigned number)
{
    struct world_node *node = &world->nodes[number];

    if (node->state != WORLD_UP ||
        gossip_take_floor(node->gossip, world->nodes[giver].identity->key) < 0)
        return false;
    world_wake(world, node);
    return true;
}

/* A disk that was filled has room for an export only if that is smaller than what is left. */
static int saver_write(struct gossip_saver *base, const uint8_t *, size_t size)
{
    struct world_saver *saver = (struct world_saver *)base;

    saver->size += size;
    return saver->node->is_short_of_room && saver->size > saver->node->room ? GOSSIP_ERR_FULL
                                                                            : GOSSIP_OK;
}

static void saver_discard(struct gossip_saver *base)
{
    ((struct world_saver *)base)->size = 0;
}

static int saver_finish(struct gossip_saver *base, const char **ret_name)
{
    struct world_node *node = ((struct world_saver *)base)->node;

    if (world_checker_of(node) != nullptr)
        checker_exported(node->world->checker, node->number);
    node->world->stats.exports++;
    saver_discard(base);
    *ret_name = "before the floor";
    return GOSSIP_OK;
}

static int saver_measure(struct gossip_saver *base, uint64_t *ret_bytes)
{
    *ret_bytes = ((struct world_saver *)base)->node->other_files;
    return GOSSIP_OK;
}

const struct gossip_saver_ops world_saver_ops = {.size = sizeof(world_saver_ops),
                                                 .write = saver_write,
                                                 .finish = saver_finish,
                                                 .discard = saver_discard,
                                                 .measure = saver_measure};
