/*
 * Writes the pages that show this node's floor and its values to others.
 */
#ifndef GOSSIP_GIVE_H
#define GOSSIP_GIVE_H

#include "gossip/format/page.h"
#include "gossip/state/state.h"

/* Writes the page that a query names to an empty writer that can grow. A whole floor begins with
 * QUERY_AUTHORS before the first place. NOT_FOUND (this node has no floor, or no values), INDEXING,
 * DAMAGED, IO, NOMEM. */
int give_page(struct gossip_node *node, const struct query *query, struct writer *page);

#endif
