/*
 * The nonce with which a node opens an exchange. A digest has no fields for these signals, so they
 * stand in its nonce:
 *
 *   bytes 0-3   4-7              8-11     12-15
 *   random      stage and hops   "sums"   "tree"    usually
 *   random      start of an id   "list"   "tree"    to ask for a list of authors
 *
 * The stage is "anew", "fill" or "none". Hops, unless they are 0, replace its last letter. A node
 * that has had all values leaves bytes 4-7 random. A node that lacks the word "tree" is too old.
 *
 * The nonce is full: another signal needs a message of its own.
 */
#ifndef GOSSIP_OPENING_H
#define GOSSIP_OPENING_H

#include <stdint.h>

#include "gossip/limits.h"

constexpr int OPENING_FIRST_SIZE = 4;
constexpr int OPENING_HOPS_MAX = 16;

/* How far a node is with getting all values for the first time: sync/progress/readiness.h. Stores
 * hold these numbers, so they must not change. */
enum fill_stage {
    FILL_UNKNOWN,
    FILL_NEW,   /* The node has met only new nodes, or none. */
    FILL_BEGUN, /* The node has met a cluster that was there before it. */
    FILL_DONE,  /* The node has had all values at least once. */
    FILL_NEVER, /* The node keeps no events. */
};

struct opening {
    bool is_too_old;    /* It lacks the word "tree". Only opening_read() sets this. */
    bool asks_for_list; /* The receiver is to list its authors, from the id that first begins. */
    uint8_t first[OPENING_FIRST_SIZE];

    /* A request for a list leaves no room for these. They are then not written, and read as 0. */
    enum fill_stage stage;
    uint8_t hops; /* At most OPENING_HOPS_MAX. sync/progress/readiness.h says what they count. */
};

/* Writes the signals into a nonce that the caller has filled with random bytes. */
void opening_write(const struct opening *opening, uint8_t nonce[GOSSIP_NONCE_SIZE]);

/* Reads the signals of a nonce. Any bytes are valid. */
struct opening opening_read(const uint8_t nonce[GOSSIP_NONCE_SIZE]);

#endif
