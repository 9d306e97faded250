/*
 * When a node may leave. After that it cannot mend a fork, and loses the writes in it.
 */
#ifndef GOSSIP_LEAVING_H
#define GOSSIP_LEAVING_H

#include "gossip/state/state.h"

/* False while the node mends a fork, or has written alone and may have one. It does not wait for a
 * silent member's branch. It gives up other branches after five minutes without progress. */
bool leaving_may_begin(const struct gossip_node *node);

#endif
