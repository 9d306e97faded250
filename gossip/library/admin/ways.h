/*
 * The ways to a node's inviter: the addresses of its invitation. While the node does not hear the
 * inviter, it greets them in turn, ever more rarely. They are no joins, so nothing waits for them.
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

/* Sets the ways to the inviter. key is the inviter's, or NULL if it is not known. An
 * address that was a way before keeps its pace. NOMEM. */
int ways_set(struct gossip *gossip, const uint8_t *key, const struct gossip_address *addresses,
             size_t count);

/* Sets the address of options.advertised, which had port 0 at the start. */
void host_advertise(struct gossip *gossip, const struct gossip_address *address);

/* Greets address once, even if the peer there is alive at another one. Without memory, that is lost
 * like any greeting. */
void host_greet(struct gossip *gossip, const struct gossip_address *address);

/* Whether the node tries those ways now. */
bool ways_are_needed(const struct gossip *gossip);

/* Removes the loopback addresses from those of a name: many machines have one name, and each
 * resolves it to itself. Returns how many are left. */
size_t ways_drop_loopback(struct gossip_address *addresses, size_t count);

/* As in sync/contact/beacons.h. ret_data has room for BEACON_SIZE. Without memory, a beacon is
 * lost. */
bool host_make_beacon(struct gossip *gossip, const struct gossip_address *from, unsigned round,
                      uint8_t *ret_data);
void host_receive_beacon(struct gossip *gossip, const struct gossip_datagram *datagram);

#endif
