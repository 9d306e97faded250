/*
 * Topologies: which nodes have a link. Nodes take their places in the order of `nodes`.
 */
#ifndef GOSSIP_LAB_TOPOLOGY_H
#define GOSSIP_LAB_TOPOLOGY_H

#include "cmd/lab/sim/script/script.h"

constexpr int TOPOLOGY_JOINS_MAX = 8;

/* How many places there are: clones have none of their own. */
unsigned topology_places(const struct script *script);

/* Whether the topology in statement links two of count places. */
bool topology_links(const struct statement *statement, unsigned count, unsigned a, unsigned b);

/* The nodes that node must join besides the first two, which it may not reach: its earlier
 * neighbours in the script's topologies. Returns how many. */
unsigned topology_joins(const struct script *script, unsigned node,
                        unsigned ret_joins[TOPOLOGY_JOINS_MAX]);

#endif
