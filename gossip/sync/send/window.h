/*
 * A window: the events of one answer to a pull. The node chooses from the events that the peer asks
 * for, in the order in which it delivered them. It cuts them into runs, and runs into parts of one
 * datagram each.
 */
#ifndef GOSSIP_WINDOW_H
#define GOSSIP_WINDOW_H

#include "gossip/base/arena.h"
#include "gossip/members/route.h"
#include "gossip/state/state.h"

/* Bytes of data in a part, less the kind, all other fields of a run, and the longest
 * varints. */
constexpr int PART_ROOM = GOSSIP_PLAIN_MAX - 80;
constexpr int RECORD_ROOM = GOSSIP_PLAIN_MAX - 64;
/* How far the node reads ahead in an author's events: this many events, or this many bytes. */
constexpr int OFFER_EVENTS = GOSSIP_SEAL_EVERY;
constexpr int OFFER_BYTES = 65536;
/* After this many bytes read for one answer, the node looks at no further wants. It finishes
 * what it has begun, so that each answer brings something. */
constexpr int READ_MAX = 2 * GOSSIP_WINDOW_BYTES;

/* What is needed of one event to choose and send it. */
struct event_facts {
    uint64_t delivery;
    uint64_t seq;
    const uint8_t *bytes; /* The event's part of a run's stream; NULL: not kept in memory. */
    const uint8_t *seal;  /* NULL: the event has no seal, or it was not kept. */
    uint8_t hash[GOSSIP_HASH_SIZE];
    uint32_t size; /* The event's size in the stream of a run. */
    uint32_t body_size;
    bool is_sealed; /* The event has a seal, or something else proves it: a run may end here. */
};

/* The events of one want that the store holds, as far as they were read. */
struct offer {
    struct window *window;
    uint32_t author;
    const struct wire_want *want;
    bool shows_all; /* Also shows events behind a cut: the peer is their author. */
    uint8_t previous[GOSSIP_HASH_SIZE]; /* Hash of the event before the first one. */
    struct event_facts *facts;
    size_t count;
    size_t capacity;
    size_t chosen;       /* How many events go into this window. */
    size_t enough;       /* Stop reading at this many events. */
    size_t enough_bytes; /* Stop reading at this many bytes. */
    uint64_t next;       /* First seq that was not read yet. */
    uint64_t last;       /* Last seq to read. */
    uint64_t unsealed;   /* Bytes from the last required seal to the first event. */
    bool is_unsure;      /* unsealed is not known: it would take too long to find out. */
    bool is_passed;      /* No run of this offer can be chosen. */
    size_t bytes;        /* Bytes read so far. */
};

/* One part to send: bytes of a run's stream, or of a record. */
struct slice {
    uint32_t author;
    uint64_t first;
    uint64_t last;
    uint32_t size;
    uint32_t offset;
    uint32_t data_size;
    bool introduces;
    const struct event_facts *events;   /* Events of the run, from first to last. */
    const uint8_t *previous;            /* Hash of the event before the run. */
    const struct signed_record *record; /* NULL: no record. */
    bool is_introduction;               /* Introduces an author of which no event counts. */
};

/* How one peer gets a light push. */
struct light_copy {
    enum message_kind kind; /* MESSAGE_PART if the peer knows no light pushes. */
    bool is_spare;          /* Another node brings the peer the same. */
};

struct window {
    struct gossip_node *node;
    const struct route *route; /* The header for each part, if others must forward it; else NULL. */
    const struct light_copy *copies; /* For a light push, one for each receiver; else NULL. */
    struct offer offers[GOSSIP_WANTS_MAX];
    size_t offer_count;
    struct signed_record *witnesses[GOSSIP_WANTS_MAX]; /* Proofs in place of missing seals. */
    size_t witness_count;
    struct slice *slices;
    size_t slice_count;
    size_t slice_capacity;
    struct arena kept;
    size_t kept_bytes;
    size_t read_bytes; /* Bytes read from the store for this answer. */
    bool more;
};

/* Reads up to this many events or bytes of an offer's want. IO, DAMAGED, NOMEM, as all functions
 * below. */
int window_collect(struct window *window, struct offer *offer, size_t events, size_t bytes);

/* Chooses the events that go into the window: those that this node delivered first. They take at
 * most *ret_bytes, unless one large run is all that fits. */
int window_choose(struct window *window, uint32_t events_max, uint32_t bytes_max,
                  size_t *ret_bytes);

/* Cuts the chosen events of an offer into parts. */
int window_add_offer(struct window *window, struct offer *offer);

/* Cuts the gaps that the peer asks for into parts, up to *room bytes, and takes these off *room. */
int window_add_gaps(struct window *window, struct offer *offer, uint32_t *room);

/* Cuts a record into parts. */
int window_add_record(struct window *window, const struct signed_record *record);

/* Adds one part. NOMEM. */
int window_add(struct window *window, const struct slice *slice);

void window_clear(struct window *window);

#endif
