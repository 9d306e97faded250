/*
 * Members that nobody has heard for long. Those that were admitted with an expiry are removed by
 * any node with the right to.
 */
#ifndef GOSSIP_EXPIRY_H
#define GOSSIP_EXPIRY_H

#include "gossip/base/bytes.h"
#include "gossip/gossip.h"
#include "gossip/node.h"

/* Adds the keys of the members that take part, and that no node has heard for silent_ms, which is
 * not 0. The node first asks all neighbours: until they have answered the result is NOT_FOUND, and
 * the caller runs the node and calls again. OLD (a neighbour cannot report), NOMEM.
 */
int expiry_find_silent(struct gossip *gossip, uint64_t silent_ms, struct writer *keys);

/* Whether the node hears, also through others, more than half of the members that do not expire,
 * itself included. Else it may be the one that is cut off. */
bool expiry_hears_most(const struct gossip_node *node);

/* Removes the members that have expired, now and then. Call it after a batch. NOMEM, and the errors
 * of gossip_run(). */
int expiry_work(struct gossip *gossip);

#endif
