/*
 * Events that are written only once, even if the request is repeated. Each such event contains the
 * key of its request, and the store finds the event by the hash of that key.
 */
#ifndef GOSSIP_ONCE_H
#define GOSSIP_ONCE_H

#include "gossip/state/state.h"

/* An own event that was written for a key. */
struct once_event {
    struct gossip_dot dot;
    bool is_same; /* It has the request's payload, and the same value's key or none. */
};

/* Finds the first own event, of any epoch, that counts and has the once key of request. Returns 1,
 * or 0 if there is none. IO, DAMAGED, NOMEM. */
int once_find(struct gossip_node *node, const struct gossip_input *request,
              struct once_event *ret_event);

/* Call this before an event is saved: if it is an own event with a key, the store will find it by
 * that key. NOMEM. */
int once_note(struct gossip_node *node, const struct author *author, const struct frame *frame,
              struct gossip_event_record *event);

/* Computes the hash by which the store finds an event. Returns false if the event is not ours or
 * has no key. */
bool once_hash(const struct gossip_node *node, const struct author *author,
               const struct frame *frame, uint8_t ret_hash[GOSSIP_ONCE_HASH_SIZE]);

#endif
