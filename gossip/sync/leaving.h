/*
 * When a node may leave the cluster. A node that has left writes nothing, so the writes in a fork
 * that it has not mended by then are lost.
 */
#ifndef GOSSIP_LEAVING_H
#define GOSSIP_LEAVING_H

#include "gossip/state/state.h"

/* False while the node mends a fork, or has written alone and may have one. It does not wait for a
 * silent member's branch. It gives up other branches after five minutes without progress. */
bool leaving_may_begin(const struct gossip_node *node);

#endif
