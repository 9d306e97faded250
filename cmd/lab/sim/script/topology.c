#include "cmd/lab/sim/script/topology.h"

constexpr int ALWAYS_JOINED = 2;

unsigned topology_places(const struct script *script)
{
    unsigned count = script->node_count;

    while (script->nodes[count - 1].is_copy)
        count--;
    return count;
}

/* The grid is the smallest square with room for all, filled row by row. */
static bool grid_links(unsigned count, unsigned low, unsigned high)
{
    unsigned width = 1;

    while (width * width < count)
        width++;
    return high == low + width || (high == low + 1 && high % width != 0);
}

bool topology_links(const struct statement *statement, unsigned count, unsigned a, unsigned b)
{
    unsigned low = a < b ? a : b;
    unsigned high = a < b ? b : a;

    if (a == b)
        return true;
    switch (statement->topology) {
    case TOPOLOGY_RING:
        return high == low + 1 || high - low == count - 1;
    case TOPOLOGY_LINE:
        return high == low + 1;
    case TOPOLOGY_GRID:
        return grid_links(count, low, high);
    case TOPOLOGY_TREE:
        return (high - 1) / statement->number == low;
    case TOPOLOGY_FULL:
        break;
    }
    return true;
}

unsigned topology_joins(const struct script *script, unsigned node,
                        unsigned ret_joins[TOPOLOGY_JOINS_MAX])
{
    unsigned places = topology_places(script);
    struct node_set found = {};
    unsigned count = 0;

    for (size_t i = 0; i < script->count && node < places; i++) {
        const struct statement *statement = &script->statements[i];

        if (statement->is_dropped || statement->topology == TOPOLOGY_FULL)
            continue;
        for (unsigned j = ALWAYS_JOINED; j < node && count < TOPOLOGY_JOINS_MAX; j++) {
            if (node_set_has(&found, j) || !topology_links(statement, places, j, node))
                continue;
            node_set_add(&found, j);
            ret_joins[count++] = j;
        }
    }
    return count;
}
