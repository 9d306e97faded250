/*
 * Members that nobody has heard for long. Those that were admitted with an expiry are removed by
 * any node with the right to.
 */
#ifndef GOSSIP_MEMBER_EXPIRY_H
#define GOSSIP_MEMBER_EXPIRY_H

#include "gossip/gossip.h"
#include "gossip/node.h"

/* As host_hears_most(). */
bool member_expiry_hears_most(const struct gossip_node *node);

/* Removes the members that have expired, now and then. Call it after a batch. NOMEM, and the errors
 * of gossip_run(). */
int member_expiry_work(struct gossip *gossip);

#endif
