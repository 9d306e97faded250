/*
 * When a node may leave. After that it cannot mend a fork, and loses the writes in it.
 */
#ifndef GOSSIP_LEAVING_H
#define GOSSIP_LEAVING_H

#include "gossip/state/state.h"

/* False while the node has a fork to mend, or has written alone and may have one. */
bool leaving_may_begin(const struct gossip_node *node);

#endif
