/* Cuts links, splits the network, and changes ports. */
#include "tests/support/worlds.h"

#include <stdlib.h>

#include "cmd/lab/sim/world/world_state.h"

void world_move(struct world *world, unsigned number)
{
    struct world_node *node = &world->nodes[number];

    world_take_address(world, node);
    if (node->transport != nullptr)
        virtual_network_rebind(world->network, number, &node->address);
    world->stats.moves++;
    world_narrate(world, "n%u moves to port %u", number + 1, node->address.port);
    if (number < JOINS)
        world_tell_names(world);
}

void world_cut(struct world *world, unsigned from, unsigned to)
{
    struct virtual_link link = virtual_network_link(world->network, from, to);

    link.is_cut = true;
    if (!virtual_network_set_link(world->network, from, to, &link))
        abort();
    world_narrate(world, "nothing passes from n%u to n%u", from + 1, to + 1);
}

void world_mend(struct world *world, unsigned from, unsigned to)
{
    if (!virtual_network_set_link(world->network, from, to, nullptr))
        abort();
    world_narrate(world, "the link from n%u to n%u is whole", from + 1, to + 1);
}

static void set_part(struct world *world, unsigned node, unsigned part)
{
    /* world_split() uses parts 0 and 1. */
    world->nodes[node].part = world->nodes[node].is_apart ? 2 + node : part;
    virtual_network_set_part(world->network, node, world->nodes[node].part);
}

void world_split(struct world *world, unsigned first_of_second_part)
{
    for (unsigned i = 0; i < world->count; i++)
        set_part(world, i, i >= first_of_second_part);
    world_narrate(world, "the network splits before n%u", first_of_second_part + 1);
}

void world_isolate(struct world *world, unsigned node)
{
    world->nodes[node].is_apart = true;
    set_part(world, node, 0);
    world_narrate(world, "n%u is apart from all others", node + 1);
}

void world_rejoin(struct world *world, unsigned node)
{
    if (!world->nodes[node].is_apart)
        return;
    world->nodes[node].is_apart = false;
    set_part(world, node, 0);
    world_narrate(world, "n%u is among the others again", node + 1);
}

void world_heal(struct world *world)
{
    for (unsigned i = 0; i < world->count; i++)
        set_part(world, i, 0);
    for (unsigned i = 0; i < world->count; i++) {
        for (unsigned j = 0; j < world->count; j++) {
            struct virtual_link link = virtual_network_link(world->network, i, j);

            if (link.is_cut && !virtual_network_set_link(world->network, i, j, nullptr))
                abort();
        }
    }
    world_narrate(world, "the network is whole");
}
