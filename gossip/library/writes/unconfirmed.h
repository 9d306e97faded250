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

/* Whether the present share has reached its limit of writes that wait for members' receipts. */
bool unconfirmed_is_full(const struct gossip *gossip);

/* The caller no longer waits for count publications from ticket on. Ends their wait for values,
 * and for receipts even if they are not saved yet. */
void unconfirmed_abandon(struct gossip *gossip, uint64_t ticket, size_t count);

/* Hands out the results that have their receipts or whose time is over; with gives_up, all. */
void unconfirmed_settle(struct gossip *gossip, bool gives_up);

#endif
