/*
 * Evicts and removes members. An eviction names the member's events and certificates that this node
 * has.
 */
#ifndef GOSSIP_LIBRARY_EVICT_H
#define GOSSIP_LIBRARY_EVICT_H

#include "gossip/gossip.h"

/* Returns the error that gossip_evict() would give for this key now, or OK. It cannot foresee
 * EXISTS. */
int evict_check(const struct gossip *gossip, const uint8_t key[GOSSIP_KEY_SIZE],
                const struct gossip_cluster *cluster);

/* The same for gossip_remove(). If key is NULL: for any member that expires. */
int remove_check(const struct gossip *gossip, const uint8_t *key,
                 const struct gossip_cluster *cluster);

/* Sets clock to the events that would count after gossip_evict_after(). Errors as there. */
int evict_foresee(struct gossip *gossip, const uint8_t key[GOSSIP_KEY_SIZE], struct gossip_dot last,
                  struct gossip_vclock *clock);

/* Whether key is removed, and not evicted as well. */
bool evict_is_only_removed(const struct gossip *gossip, const uint8_t key[GOSSIP_KEY_SIZE]);

#endif
