/*
 * A cache of stretches: consecutive events of one author and key that all name the same events in
 * their field beside. After a fork there can be thousands, and each reader would have to go through
 * them all. Stored events never change, so a stretch stays true.
 */
#ifndef GOSSIP_STRETCHES_H
#define GOSSIP_STRETCHES_H

#include "gossip/state/state.h"

struct stretch {
    uint8_t id[GOSSIP_HASH_SIZE]; /* A hash of the key, the author and the names. */
    uint64_t first;               /* The first and last seq; both 0 if no stretch is known. */
    uint64_t last;
};

/* Finds the known stretch of events that have all these names. Sorts names. */
void stretch_find(const struct gossip_node *node, const char *key, uint32_t author,
                  struct beside *names, struct stretch *ret_stretch);

/* Keeps a stretch, if need be in the place of a short one. NOMEM. */
int stretch_keep(struct gossip_node *node, const struct stretch *stretch);

void stretches_forget(struct gossip_node *node);

#endif
