/*
 * Members that nobody has heard for long. Those that were admitted with an expiry are removed by
 * any node with the right to.
 */
#ifndef GOSSIP_MEMBER_EXPIRY_H
#define GOSSIP_MEMBER_EXPIRY_H

#include "gossip/base/bytes.h"
#include "gossip/gossip.h"
#include "gossip/node.h"

/* Whether the node hears, also through others, more than half of the members that do not expire,
 * itself included, and some other member. */
bool member_expiry_hears_most(const struct gossip_node *node);

/* Removes the members that have expired, now and then. Call it after a batch. NOMEM, and the errors
 * of gossip_run(). */
int member_expiry_work(struct gossip *gossip);

/* Adds the keys of the members that take part, and that no node has heard for silent_ms, which is
 * not 0. The node first asks all neighbours: until they have answered the result is NOT_FOUND, and
 * the caller runs the node and calls again. NOMEM.
 */
int member_expiry_find_silent(struct gossip *gossip, uint64_t silent_ms, struct writer *keys);

/* Removes a member that has expired, even if it may return, so that another can have its name.
 * EXISTS (it has not expired, or this node cannot tell), and the errors of
 * member_expiry_find_silent() and gossip_remove(). */
int member_expiry_free_name(struct gossip *gossip, size_t index,
                            const struct gossip_cluster *cluster);

/* For a node without the right to remove expired members: read returns the cluster's key, or NULL.
 */
void host_lend_key(struct gossip *gossip, struct gossip_cluster *(*read)(void *context),
                   void *context);

#endif
