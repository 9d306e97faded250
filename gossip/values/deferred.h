/*
 * Events that a listing reads last, in the order in which their authors wrote them. In the order of
 * their keys, each would be on another page of the disk.
 */
#ifndef GOSSIP_DEFERRED_H
#define GOSSIP_DEFERRED_H

#include "gossip/state/state.h"

/* All zero: none. */
struct deferred {
    struct deferred_author *authors; /* By their numbers. */
    size_t author_count;
    size_t bytes;
    uint32_t author;     /* The one that is being read. */
    struct batch events; /* Copies of its next events. */
    size_t used;         /* The caller counts here how many it has used. */
};

void deferred_clear(struct deferred *deferred);

/* Notes an event above the floor that the node held when the listing began. Returns false if there
 * is no room: then read it now. */
bool deferred_add(const struct gossip_node *node, struct deferred *deferred, struct gossip_dot dot);

/* Replaces the copies by the next few; perhaps by none. Returns 1, or 0 after the last. PRUNED,
 * DAMAGED, IO, NOMEM; then there are no copies, and the next call tries again. */
int deferred_read(struct gossip_node *node, struct deferred *deferred);

#endif
