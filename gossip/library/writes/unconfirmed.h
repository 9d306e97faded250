/*
 * Publications that are saved, and whose results wait until enough members have confirmed them.
 */
#ifndef GOSSIP_UNCONFIRMED_H
#define GOSSIP_UNCONFIRMED_H

#include "gossip/gossip.h"

struct publication;

/* All zero: none. */
struct unconfirmed {
    struct publication *first;
    struct publication *last;
    uint64_t due_ms; /* The earliest timeout of these publications, if there are any. */
};

/* Takes over a publication that has its result. */
void unconfirmed_add(struct gossip *gossip, struct publication *publication);

/* When to settle them at the latest; UINT64_MAX: there are none. */
uint64_t unconfirmed_deadline_ms(const struct gossip *gossip);

#endif
