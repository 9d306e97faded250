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

/* Finds what our events have told: it is the context of the newest one. A start does not read it,
 * because that fails if an event is damaged, and the other events should still be shown. */
int deliver_find_told(struct gossip_node *node);

/* A new own epoch has begun, which has told nothing. */
void deliver_note_epoch(struct gossip_node *node);

/* Own events have named all up to this delivery; and their causes were pushed with them. */
void deliver_note_told(struct gossip_node *node, uint64_t delivery);
void deliver_note_pushed(struct gossip_node *node);

void deliver_check(const struct gossip_node *node, const struct sample *sample);

#endif
