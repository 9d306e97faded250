/*
 * Which peer brought each of the last deliveries, and how. Only pictures need this: it is not
 * saved.
 */
#ifndef GOSSIP_SENDERS_H
#define GOSSIP_SENDERS_H

#include "gossip/state/peers.h"

constexpr int SENDERS_KEPT = 1024;

/* Deliveries in a row that one peer has brought. */
struct senders_run {
    uint64_t first;
    uint32_t count;
    uint32_t peer;
    bool is_pulled; /* We had asked for them. Else the peer has pushed them. */
};

struct senders {
    struct senders_run runs[SENDERS_KEPT]; /* A ring. */
    size_t newest;
};

/* Numbers of deliveries must grow. peer may be NO_PEER. */
void senders_note(struct senders *senders, uint64_t delivery, uint32_t peer, bool is_pulled);

/* The present address of the sender. NULL if the event came from no peer, or too long ago. */
const struct gossip_address *senders_find(const struct senders *senders, const struct peers *peers,
                                          uint64_t delivery, bool *ret_is_pulled);

#endif
