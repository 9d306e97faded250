/*
 * Poison: events that end the process whenever the application gets them. If the options ask for
 * it, a marker in the store names the event that is being handed out. A start that finds a marker
 * knows which event ended the process. After as many ends as the options say, the event is skipped
 * for good.
 *
 * The application has dealt with an event when it calls again: for the next event, or to run the
 * node. So an application that only puts events into a queue of its own is not protected.
 */
#ifndef GOSSIP_POISON_H
#define GOSSIP_POISON_H

#include "gossip/library/handle.h"

/* Loads what the store knows, and counts the end of the last process. IO, DAMAGED, NOMEM. */
int poison_start(struct gossip *gossip);

/* Whether the event with this hash is skipped. */
bool poison_is(const struct gossip *gossip, const uint8_t hash[GOSSIP_HASH_SIZE]);

/* Call this before the application gets the event with this hash. If the disk is full, the
 * application gets the event without a marker. IO. */
int poison_hand_out(struct gossip *gossip, const uint8_t hash[GOSSIP_HASH_SIZE]);

/* Call this when the application comes back. IO. */
int poison_take_back(struct gossip *gossip);

void poison_clear(struct gossip *gossip);

#endif
