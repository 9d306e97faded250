/*
 * Reads single events from the store into memory that stays valid, and shows them to programs.
 */
#ifndef GOSSIP_EVENT_COPY_H
#define GOSSIP_EVENT_COPY_H

#include "gossip/format/frame.h"
#include "gossip/gossip.h"

/* A copy of a stored event. */
struct event_copy {
    struct gossip_event_record record; /* Its pointers lead to seal and memory. */
    uint8_t seal[GOSSIP_SIGNATURE_SIZE];
    uint8_t *memory; /* The body. */
    size_t capacity;
};

/* Copies the record of an event. NOMEM. */
int event_copy_take(struct event_copy *copy, const struct gossip_event_record *record);
void event_copy_clear(struct event_copy *copy);

/* Copies a stored event. NOT_FOUND, PRUNED, IO, DAMAGED, NOMEM. */
int event_copy_read(struct gossip *gossip, struct gossip_dot dot, struct event_copy *copy);

/* Copies the first event after a delivery number. Returns 1 or 0. IO, DAMAGED, NOMEM. */
int event_copy_after(struct gossip *gossip, uint64_t after, struct event_copy *copy);

/* Reads the frame of an event. If it is not the one shown last, it is copied to other. */
int event_frame_read(struct gossip *gossip, struct gossip_dot dot, struct event_copy *other,
                     const struct event_copy **ret_copy, struct frame *ret_frame);

/* Applications get neither the node's own kinds of events nor contested ones. They get kinds that
 * only a later version knows, and judge these themselves. */
bool event_is_for_applications(const struct gossip_event *event);

/* Fills ret_event from a copy. Its clock is written to clock. Errors as of context_of(). */
int event_show(struct gossip *gossip, const struct event_copy *copy, struct gossip_vclock *clock,
               struct gossip_event *ret_event);

#endif
