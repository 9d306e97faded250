/*
 * Renews the cluster's key, and the node's own.
 */
#ifndef GOSSIP_LIBRARY_RENEW_H
#define GOSSIP_LIBRARY_RENEW_H

#include "gossip/format/renewal.h"
#include "gossip/gossip.h"
#include "gossip/renewal.h"

/* Returns the error that gossip_renew_cluster() would give. */
int renew_check_cluster(const struct gossip *gossip, const struct gossip_cluster *next, bool force);

/* Up to which generation the node has all renewals. Its identity may hold a later one, with a gap
 * before it. */
uint32_t renew_count_held(const struct gossip *gossip);

/* Takes a renewal whose key was replaced since. Its secret comes with the next one. FORGED (no key
 * that the node knows has signed it), LIMIT, FULL, and the errors of gossip_run(). */
int renew_take_earlier(struct gossip *gossip, const uint8_t bytes[RENEWAL_SIZE]);

/* Whether a member may hold events of this node's key that the node has forgotten, and that a
 * renewal would take back; and whether the peer at index may. */
bool renew_may_lose(const struct gossip *gossip);
bool renew_may_lose_at(const struct gossip *gossip, size_t index);

/* As gossip_renew_identity(), and the error that it would give. With accepts_loss, such a member is
 * no obstacle. */
int renew_identity(struct gossip *gossip, const struct gossip_cluster *cluster, bool accepts_loss,
                   struct gossip_identity **ret_identity);
int renew_check_node(const struct gossip *gossip, bool accepts_loss);

/* How many events of key count here, in all epochs, and how many certificates it has issued. */
uint64_t renew_count_signed(const struct gossip *gossip, const uint8_t key[GOSSIP_KEY_SIZE]);

/* Like gossip_evict(), for a key that gets a successor. Does nothing if it is evicted already. */
int renew_retire(struct gossip *gossip, const uint8_t key[GOSSIP_KEY_SIZE],
                 const struct gossip_cluster *cluster);

#endif
