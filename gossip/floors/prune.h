/*
 * Decides how far the floor may rise: over the oldest deliveries that the program does not want any
 * more, and that all present members have.
 */
#ifndef GOSSIP_PRUNE_H
#define GOSSIP_PRUNE_H

#include "gossip/state/state.h"

enum prune_flag {
    PRUNE_FORCED = 1,    /* By a limit: only the last copy of an event stays. */
    PRUNE_IMPATIENT = 2, /* Also while a peer takes the floor. */
    PRUNE_THINNING = 4,  /* See struct raise. key_index_prepare() must have succeeded. */
    PRUNE_URGENT = 8,    /* See struct floor_commit. */
    PRUNE_JAMMED = 16,   /* The disk is full: members that are jammed too hold nothing back. */
};

/* The room that an event of this size takes in the store, about. */
uint64_t prune_room_of(size_t size);

/* A peer needs our floor as it is, for so long from now. */
void prune_wait(struct gossip_node *node, uint64_t ms);

/* Prunes one slice, as gossip_prune() does; retention->keep_from stands for all readers. Errors as
 * in floor_store.h. */
int prune_slice(struct gossip_node *node, const struct gossip_retention *retention, unsigned flags,
                uint64_t wall_ms, struct gossip_pruned *pruned);

/* Whether retention would keep a stored event if there were so many more newer ones: 1 or 0. In
 * doubt about their sizes it does. DAMAGED, IO, NOMEM. */
int prune_retains(struct gossip_node *node, const struct gossip_retention *retention,
                  uint64_t delivery, uint64_t more);

#endif
