/*
 * The application as a consumer. It keeps the delivery number of the last event that it has dealt
 * with, and goes on from there after a restart. A store that was set back gives old numbers to
 * other events. So the store remembers the first number that may have changed, until the
 * application has got there.
 */
#ifndef GOSSIP_CONSUMER_H
#define GOSSIP_CONSUMER_H

#include "gossip/library/handle.h"

/* Saves the first delivery number that may have changed because the store was set back; 0: none.
 * FULL, IO, DAMAGED, NOMEM. */
[[nodiscard]] int consumer_save(struct gossip *gossip, uint64_t set_back);

/* At a start, before anything is saved: checks that options.after is a number of this store.
 * SET_BACK, IO, DAMAGED. */
int consumer_start(struct gossip *gossip);

/* Call this before each save. If the store turns out to have been set back, saves the first
 * delivery number that may have changed. IO, DAMAGED, NOMEM. */
int consumer_note(struct gossip *gossip);

/* Call this before the application gets the event with this delivery number. If the application has
 * reached the changed numbers, it knows the new ones from now on, and the saved number is cleared.
 * IO, DAMAGED, NOMEM. */
int consumer_advance(struct gossip *gossip, uint64_t delivery);

#endif
