/*
 * The steps of gossip/renewal.h that the command needs by themselves.
 */
#ifndef GOSSIP_RENEW_H
#define GOSSIP_RENEW_H

#include "gossip/renewal.h"

/* The error that gossip_renew_cluster() would return; for a member, by the number of gossip_peer(),
 * the one that it causes. */
int renew_check_cluster(const struct gossip *gossip, const struct gossip_cluster *next,
                        bool trusts_silent);
int renew_check_member(const struct gossip *gossip, size_t index, bool trusts_silent);

/* Whether this node can give up its key without losing events. Errors as of
 * gossip_renew_identity(). */
int renew_check_node(const struct gossip *gossip);

/* How many events of key count here, in all epochs, and how many certificates it has issued. */
uint64_t renew_count_signed(const struct gossip *gossip, const uint8_t key[GOSSIP_KEY_SIZE]);

/* Like gossip_evict(), for a key that gets a successor. Does nothing if it is evicted already. */
int renew_retire(struct gossip *gossip, const uint8_t key[GOSSIP_KEY_SIZE],
                 const struct gossip_cluster *cluster);

#endif
