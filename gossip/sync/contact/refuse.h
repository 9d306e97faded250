/*
 * Members that are out: this node tells them so, and nothing else.
 */
#ifndef GOSSIP_REFUSE_H
#define GOSSIP_REFUSE_H

#include "gossip/state/state.h"

/* Sends a peer that is out the record that says so. The peer's address must be proven. At most once
 * a period. IO, DAMAGED, NOMEM. */
int refuse_tell(struct gossip_node *node, uint32_t peer);

/* Tells the peers that are out since the last call. Errors as above. */
int refuse_time(struct gossip_node *node);

#endif
