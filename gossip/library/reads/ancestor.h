/* The common ancestor of a key's values. */
#ifndef GOSSIP_LIBRARY_ANCESTOR_H
#define GOSSIP_LIBRARY_ANCESTOR_H

#include "gossip/gossip.h"

/* The common ancestor of a key's values, for a three-way merge: the newest put or delete that all
 * of them replace. Call this right after gossip_values_open() has succeeded. Shows the ancestor as
 * gossip_event_get() does; below the floor, without clock and delivery number. Returns 1, or 0 if
 * there is none. PRUNED (there may have been one), IO, DAMAGED, NOMEM. */
int ancestor_find(struct gossip *gossip, const char *key, struct gossip_event *ret_event);

#endif
