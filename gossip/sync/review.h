/*
 * Reviews: after light pushes, which wake nobody, a node that must know what its peers have
 * compares with each of them once. state/pace.h says when.
 */
#ifndef GOSSIP_REVIEW_H
#define GOSSIP_REVIEW_H

#include "gossip/state/state.h"

/* Begins the reviews that are due. NOMEM. */
int review_time(struct gossip_node *node);

/* The node stops, and has saved all. Shows what it has to the peers that light pushes have left in
 * doubt, or they could not prune those events until it is back. NOMEM. */
int review_last(struct gossip_node *node);

#endif
