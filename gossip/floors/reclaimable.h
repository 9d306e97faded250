/*
 * Events behind a cut ("contested" events) stay stored so that their owner can write them again.
 * This module finds those that are reclaimable: the owner never will, or has done so. It removes a
 * fork's branch once the copies of all its events are below the floor. Errors as in floor_store.h.
 */
#ifndef GOSSIP_RECLAIMABLE_H
#define GOSSIP_RECLAIMABLE_H

#include "gossip/values/kept.h"

/* Whether an event is contested, and its author will never write it again: an eviction has taken
 * it back, or the author was put out or has left. */
bool reclaimable_is_abandoned(const struct gossip_node *node, const struct author *author,
                              uint64_t seq);

/* A number that grows whenever reclaimable_is_abandoned() may have become true for more events. */
uint64_t reclaimable_revision(const struct gossip_node *node);

/* How many authors have abandoned what is behind their cut. */
uint64_t reclaimable_count_abandoned(const struct gossip_node *node);

/* Whether a store at its size limit may prune this event behind a cut. */
bool reclaimable_may_pass(const struct gossip_node *node, const struct author *author,
                          uint64_t seq);

/* Returns 1 if a kept event behind a cut is no longer needed, because it is abandoned or its copy
 * is below the floor; else 0. Caches the hashes of the copies until reclaimable_forget_copies(). */
int reclaimable_is_kept(struct gossip_node *node, struct author *author,
                        const struct excerpt *kept);
void reclaimable_forget_copies(struct gossip_node *node);

/* Call this for each copy that a slice plans to pass. No work is due until that slice is saved. */
void reclaimable_note_copy(struct gossip_node *node, const uint8_t *original,
                           struct gossip_dot copy);

/* reclaimable_work() checks a part of a branch for copies, or removes a branch that is fully
 * copied. Call it only if reclaimable_has_work(). */
bool reclaimable_has_work(const struct gossip_node *node);
int reclaimable_work(struct gossip_node *node);

#endif
