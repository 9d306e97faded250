/*
 * Who has left. A member has left if the last event of one of its authors says so, and that author
 * is not cut. This depends only on the set of events and records, so nodes in step agree.
 */
#ifndef GOSSIP_DEPARTURE_H
#define GOSSIP_DEPARTURE_H

#include "gossip/state/state.h"

/* Call this after each event of author that is delivered. NOMEM. */
int departure_note(struct gossip_node *node, struct author *author, const struct frame *frame);

/* A peer has proven that this node has left, which a restore had made it forget. The leave event
 * cannot be delivered here, because it or its causes are pruned. So this notes the departure
 * directly. NOMEM. */
int departure_learn(struct gossip_node *node, struct author *author, uint64_t seq);
bool departure_is_told(
    const struct gossip_node *node); /* Whether this node has left in that way. */

/* Call this when an author with has_left was cut or loaded. */
void departure_review(struct gossip_node *node, const struct author *author);

/* The author whose last event says that key has left, or NO_AUTHOR. */
uint32_t departure_find(const struct gossip_node *node, const uint8_t key[GOSSIP_KEY_SIZE]);

/* The event by which this node has left; seq 0: it has not. */
struct gossip_dot departure_own(const struct gossip_node *node);

/* Saves a meta record of an author's leave event, for a store that does not hold the event itself.
 * NOMEM. */
[[nodiscard]] int departure_save(struct batch *batch, const struct author *author, uint64_t seq);

/* At a start: whether a meta record is such a one, and loading it after the authors and peers. */
bool departure_is_in(const struct gossip_meta_record *meta);
void departure_load(struct gossip_node *node, const struct gossip_meta_record *meta);

#endif
