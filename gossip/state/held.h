/*
 * Held-back events: verified, but events that they depend on are missing here.
 *
 * GOSSIP_PENDING_EVENTS and GOSSIP_PENDING_BYTES limit each key, and all events together that this
 * node has not asked for. If many have written in turns, a catch-up needs more: a whole run of each
 * author must wait before any of them is delivered. So only HELD_MEMORY_MAX limits the total.
 *
 * Above a limit, the key that holds the most loses events: the last ones of the author that holds
 * the most. If that is the author's only event, the author with the latest stamp gives way in its
 * place, so that the oldest waits are not forgotten. Dropped events are not refused; this node will
 * ask for them again.
 */
#ifndef GOSSIP_HELD_H
#define GOSSIP_HELD_H

#include "gossip/base/deadlines.h"
#include "gossip/state/authors.h"

constexpr int HELD_MEMORY_MAX = 64 << 20;
constexpr int HELD_EVENT_MEMORY = 208; /* What an event takes beside its body, on any machine. */

struct held_event {
    struct held_event *next; /* The same author's event with the next seq. */
    struct held_event *previous;
    struct chain chain; /* The author's chain after this event. */
    bool has_seal;
    bool is_pulled; /* These two are as in struct run. */
    bool is_asked;
    uint8_t seal[GOSSIP_SIGNATURE_SIZE];
    uint32_t source; /* Number of the peer that brought it. */
    size_t body_size;
    uint8_t body[];
};

struct held {
    size_t count;
    size_t bytes;
    struct held_amount asked; /* The part of these two that this node has asked for. */
    uint64_t key_bytes;       /* Limit for one key; 0: there is no such limit. */
    /* A set of author numbers: 0 for each author with held-back events. */
    struct deadlines holders;
    bool has_new_wait; /* An event waits for something that we have not asked for. */
};

/* Call this when an event begins such a wait, and when we have asked for all. */
static inline void held_note_wait(struct held *held, bool is_new)
{
    held->has_new_wait = is_new;
}

static inline size_t held_memory(const struct held *held)
{
    return held->bytes + held->count * HELD_EVENT_MEMORY;
}

/* The most bytes that one key may hold. */
size_t held_key_bytes(const struct held *held);

/* The stamp of the first event of a queue. */
uint64_t held_stamp(const struct author *author);

/* Frees the rest, once all queues are empty. */
void held_clear(struct held *held);

/* The first author from number on that has held-back events, or NO_AUTHOR. */
uint32_t held_next(const struct held *held, uint32_t number);

/* Appends an event to its author's queue. chain becomes the author's tail. NOMEM. */
int held_append(struct held *held, struct author *author, const struct chain *chain,
                const uint8_t *body, size_t body_size, const uint8_t *seal, uint32_t source);

/* Notes that this node has asked for the event that was just appended. */
void held_note_asked(struct held *held, struct author *author);

/* Removes the first event from the queue and frees it. */
void held_pop(struct held *held, struct author *author);

/* Drops the last event of the queue. The author's tail goes back by one event. */
void held_drop_last(struct held *held, struct author *author);

/* Drops all events of the queue. */
void held_drop_all(struct held *held, struct author *author);

/* Drops events until no limit is exceeded, neither for all keys together nor for one key. Returns
 * how many were dropped. *ret_author is the author that last lost an event. *ret_above is the
 * author that last lost one because its key was above its own limit. If there is no such author,
 * the variable is not written. */
size_t held_trim(struct held *held, const struct authors *authors, uint32_t *ret_author,
                 uint32_t *ret_above);

#endif
