/*
 * What a member that goes wrong is made of: rogue.c decides what it does, rogue_speech.c writes its
 * events and datagrams, rogue_values.c its keys, rogue_floors.c its receipts and floors,
 * rogue_forward.c its lies about forwarding.
 */
#ifndef GOSSIP_LAB_ROGUE_STATE_H
#define GOSSIP_LAB_ROGUE_STATE_H

#include "gossip/base/bytes.h"
#include "gossip/format/datagram.h"
#include "gossip/format/event.h"
#include "gossip/base/splitmix.h"
#include "tests/campaign/rogue.h"

constexpr int ROGUE_RECORDED = 64;
constexpr int ROGUE_WAITING = 512;

/* What it knows of one node. */
struct rogue_tie {
    bool has_key;
    uint8_t key[32];                     /* Of the boxes between the two. */
    uint64_t counter;                    /* Of the last box. */
    uint8_t nonce[GOSSIP_NONCE_SIZE];    /* Of the last hello. */
    bool is_asked;                       /* The node has begun an exchange, ... */
    uint8_t exchange[GOSSIP_NONCE_SIZE]; /* ... this one. */
    uint64_t request;                    /* The last pull of the node; 0: there was none. */
    uint32_t index;                      /* How many parts have answered it. */
    uint64_t pulled;                     /* Its own last pull at the node; 0: there was none. */
    uint64_t heard;                      /* The counter of the node's last box. */
};

struct rogue_event {
    uint8_t *body;
    size_t size;
    struct chain chain; /* After it. */
    uint32_t number;    /* In the checker's history. */
};

/* One of its epochs. Event n is at index n - 1. */
struct rogue_author {
    uint8_t epoch[GOSSIP_EPOCH_SIZE];
    uint8_t id[GOSSIP_ID_SIZE];
    uint32_t number; /* In the checker's history. */
    struct rogue_event *events;
    size_t count;
    size_t capacity;
};

/* A datagram that a node has sent. */
struct rogue_recording {
    unsigned to;
    struct gossip_address from;
    size_t size;
    uint8_t data[GOSSIP_DATAGRAM_MAX];
};

struct rogue {
    struct world *world;
    unsigned host;
    struct gossip_identity *identity;
    struct gossip_address address;
    struct gossip_transport *transport; /* NULL: it is silent. */
    struct splitmix lots;
    struct splitmix value_lots; /* Apart, so that keys change nothing else that it does. */
    uint64_t boot_id;
    struct rogue_tie *ties; /* By node. */
    struct world_wrongs wrongs;
    uint64_t wake_ms;
    uint64_t published;
    uint64_t stamp; /* Of its last event. */
    struct rogue_author *authors;
    size_t author_count;
    size_t author_capacity;
    struct rogue_author waiting[ROGUE_WAITING]; /* Of these nothing will ever be delivered. */
    size_t waiting_count;
    struct rogue_recording recordings[ROGUE_RECORDED]; /* A ring. */
    size_t recording_count;
    struct rogue_stats stats;
};

void rogue_fill(struct rogue *rogue, uint8_t *bytes, size_t size); /* By lot. */

/* Sends to a node's address, over its link. */
void rogue_send(struct rogue *rogue, unsigned node, const uint8_t *data, size_t size);

/* Writes a hello of its own, and keeps its nonce for node. */
void rogue_write_hello(struct rogue *rogue, unsigned node, uint8_t ret_data[GOSSIP_HELLO_SIZE]);

/* Boxes a message for node and sends it. Digests are signed. */
void rogue_say(struct rogue *rogue, unsigned node, enum message_kind kind, const uint8_t *message,
               size_t size);
void rogue_say_digest(struct rogue *rogue, unsigned node, struct wire_digest *digest);

/* Opens a box of a node; returns the size of the plain text, 0 if it does not open. */
size_t rogue_open(struct rogue *rogue, unsigned node, const struct gossip_datagram *datagram,
                  uint8_t ret_plain[GOSSIP_PLAIN_MAX]);

/* Makes a new epoch, of which nobody knows yet. */
void rogue_open_epoch(struct rogue *rogue, struct rogue_author *ret_author);

/* Appends an event of size bytes to author. waits_for is the id of an author whose first event it
 * claims to have seen, or NULL. Such an event is never delivered, and the checker is not told. */
void rogue_write(struct rogue *rogue, struct rogue_author *author, size_t size,
                 const uint8_t *waits_for);

/* May turn body, the next event of author, into a put or a delete. Adds at most ROGUE_KEY_ROOM
 * bytes. */
constexpr int ROGUE_KEY_ROOM = 3000;
void rogue_add_key(struct rogue *rogue, const struct rogue_author *author, struct writer *body);

/* Tells node events first to last of author; as, if not NULL, is whose they are said to be, and
 * then, or if is_forged, the seal is none. */
void rogue_push(struct rogue *rogue, unsigned node, const struct rogue_author *author,
                uint64_t first, uint64_t last, const uint8_t *as, bool is_forged);

/* The acts of WRONG_RECEIPTS and WRONG_FLOORS, at a node that is up. They return true. */
bool rogue_confirm(struct rogue *rogue, unsigned node);
bool rogue_say_pruned(struct rogue *rogue, unsigned node);

/* Answers a request for a page of its floor with that of an honest node, spoilt. */
void rogue_give_page(struct rogue *rogue, unsigned node, struct reader ask);

/* The act of WRONG_FORWARDS, and its answer to a writer's request. */
bool rogue_offer(struct rogue *rogue, unsigned node);
void rogue_answer_forward(struct rogue *rogue, unsigned node, struct reader request);

void rogue_clear_author(struct rogue_author *author);

static inline bool does(const struct rogue *rogue, enum world_wrong wrong)
{
    return (rogue->wrongs.kinds >> wrong & 1) != 0;
}

#endif
