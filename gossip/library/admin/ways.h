/*
 * The ways to a node's inviter: the addresses of its invitation. While the node does not hear the
 * inviter, it greets them in turn, ever more rarely. They are no joins, so nothing waits for them.
 * host.h declares the calls for those that know the addresses.
 */
#ifndef GOSSIP_WAYS_H
#define GOSSIP_WAYS_H

#include "gossip/gossip.h"

struct ways {
    struct way {
        struct gossip_address address;
        unsigned round; /* Hellos since the inviter was lost, or this machine has moved. */
        uint64_t due_ms;
    } *items;
    size_t count;
    bool has_key;
    uint8_t key[GOSSIP_KEY_SIZE]; /* That the inviter had then. */
    bool is_seeking;
};

/* Call this after the batches of a run. Asks for the hellos that are due. NOMEM. */
int ways_work(struct gossip *gossip);

/* This machine may have moved: all ways are worth a try again. */
void ways_restart(struct gossip *gossip);

#endif
