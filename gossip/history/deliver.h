/*
 * Delivery: verified events are held back until everything that they have seen is here. Then they
 * become part of the history, in causal order.
 */
#ifndef GOSSIP_DELIVER_H
#define GOSSIP_DELIVER_H

#include "gossip/state/state.h"

/* Delivers a verified event whose context is satisfied: adds it to the batch and to our clock. IO,
 * DAMAGED, NOMEM. */
int deliver_event(struct gossip_node *node, uint32_t author, const struct chain *chain,
                  const uint8_t *body, size_t body_size, const struct frame *frame,
                  const uint8_t *seal);

/* Delivers what waited for an author. Call this when the author is new or has new events. IO,
 * DAMAGED, NOMEM. */
int deliver_waiting(struct gossip_node *node, uint32_t author);

/* Loads deliveries.told, the events that our own events have named so far, from the context of our
 * newest event. A start does not do this, because a damaged event would then keep the node from
 * showing the others. */
int deliver_find_told(struct gossip_node *node);

/* Call this when a new own epoch begins. Its events have named nothing yet, so deliveries.told is
 * cleared. */
void deliver_note_epoch(struct gossip_node *node);

/* The first notes that our own events have named all events up to this delivery. The second clears
 * deliveries.causes after a push. */
void deliver_note_told(struct gossip_node *node, uint64_t delivery);
void deliver_note_pushed(struct gossip_node *node);

void deliver_check(const struct gossip_node *node, const struct sample *sample);

#endif
