/* Adds and retires nodes, and changes their settings. */
#include "tests/support/worlds.h"

#include <inttypes.h>
#include <limits.h>

#include "cmd/lab/sim/world/world_state.h"

unsigned world_add_stopped(struct world *world)
{
    return world->count == world->options.nodes_max ? UINT_MAX
                                                    : world_add_node(world, nullptr)->number;
}

unsigned world_add(struct world *world)
{
    unsigned number = world_add_stopped(world);

    if (number != UINT_MAX)
        world_start(world, number);
    return number;
}

void world_retire(struct world *world, unsigned number)
{
    struct world_node *node = &world->nodes[number];

    world_stop(world, number);
    node->is_retired = true;
    if (world_checker_of(node) != nullptr)
        checker_put_away(world->checker, number);
    world_tell_names(world);
}

bool world_is_all_up(const struct world *world)
{
    for (unsigned i = 0; i < world->count; i++) {
        if (world->nodes[i].state != WORLD_UP && !world->nodes[i].is_retired)
            return false;
    }
    return true;
}

void world_set_single_copy(struct world *world, unsigned number)
{
    world->nodes[number].is_single_copy = true;
}

void world_opt_out(struct world *world, unsigned number)
{
    world->nodes[number].is_never_restored = true;
}

void world_keep(struct world *world, unsigned number, const struct gossip_retention *retention,
                uint64_t every_ms)
{
    struct world_node *node = &world->nodes[number];

    node->retention = retention == nullptr ? (struct gossip_retention){} : *retention;
    node->prune_every_ms = every_ms;
    node->prune_ms = 0;
    world_wake(world, node);
}

void world_set_other_files(struct world *world, unsigned number, uint64_t bytes)
{
    if (world->nodes[number].other_files != bytes)
        world_narrate(world, "other files of n%u take %" PRIu64 " bytes", number + 1, bytes);
    world->nodes[number].other_files = bytes;
}

void world_set_limit(struct world *world, uint64_t bytes)
{
    world->options.store_max = bytes;
    world_narrate(world, "all stores get a limit of %" PRIu64 " bytes", bytes);
}

void world_raise_limit(struct world *world, unsigned factor)
{
    world->options.store_max *= factor;
    world_narrate(world, "the limit of all stores is raised");
}

void world_fail_saves(struct world *world, unsigned number, int error)
{
    struct world_node *node = &world->nodes[number];

    node->save_error = error;
    if (error == GOSSIP_OK) {
        world_narrate(world, "n%u can save again", number + 1);
        return;
    }
    node->save_error_last = error;
    world_narrate(world, "nothing that n%u saves is saved: %s", number + 1, gossip_strerror(error));
}
