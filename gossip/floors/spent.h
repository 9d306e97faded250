/*
 * Finds the contested events that nobody needs any more, and removes a fork's branch once the
 * copies of all its events are below the floor.
 *
 * Errors as in floor_store.h.
 */
#ifndef GOSSIP_SPENT_H
#define GOSSIP_SPENT_H

#include "gossip/values/kept.h"

/* Whether an event is contested, and its author will never write it again: an eviction has taken
 * it back, or the author was put out or has left. */
bool spent_is_abandoned(const struct gossip_node *node, const struct author *author, uint64_t seq);

/* Grows when more events may be abandoned. */
uint64_t spent_revision(const struct gossip_node *node);

/* How many authors have abandoned what is behind their cut. */
uint64_t spent_count_abandoned(const struct gossip_node *node);

/* Whether a limit may raise the floor over a contested event. */
bool spent_may_pass(const struct gossip_node *node, const struct author *author, uint64_t seq);

/* Whether a contested event below the floor is abandoned, or has a copy there: 1 or 0. It keeps
 * the hashes of the copies in memory until the second call. */
int spent_is_kept_in_vain(struct gossip_node *node, struct author *author,
                          const struct excerpt *kept);
void spent_forget_copies(struct gossip_node *node);

/* Call this for each copy that goes below the floor. */
void spent_note_copy(struct gossip_node *node, const uint8_t *original);

/* Looks at a part of a branch, or removes one. Call the second only if the first says so. */
bool spent_has_work(const struct gossip_node *node);
int spent_work(struct gossip_node *node);

#endif
