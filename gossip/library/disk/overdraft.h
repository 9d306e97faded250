/*
 * Repairing a fork needs extra room: its events stay until their copies exist, and an owner must
 * write all copies before it takes a floor. If store_max prevents that, the store may overdraw it
 * by gossip_options.store_spare for a while.
 */
#ifndef GOSSIP_OVERDRAFT_H
#define GOSSIP_OVERDRAFT_H

#include "gossip/node.h"

/* All zero: none. */
struct overdraft {
    uint64_t diverged_ms; /* Until then, taking a floor may need copies of an own branch. */
    uint64_t bytes;       /* How far the store may exceed store_max now. */
    uint64_t end_ms;      /* When that ends. */
};

/* Looks for signs that the node must give up an own branch for a floor. */
void overdraft_watch(struct overdraft *overdraft, const struct gossip_node *node, bool is_full);

/* Grants spare bytes while the store is short of room for a fork, and for some minutes after.
 * holds_fork: much of the store is taken by the events of forks. Returns whether bytes has changed.
 */
bool overdraft_review(struct overdraft *overdraft, uint64_t spare, bool holds_fork, bool is_short,
                      uint64_t now_ms);

#endif
