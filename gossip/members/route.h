/*
 * Messages between the owner of a fork and a member that it hears only through others. Each node
 * passes them to the neighbour that reports on their receiver.
 */
#ifndef GOSSIP_ROUTE_H
#define GOSSIP_ROUTE_H

#include "gossip/state/state.h"

constexpr int ROUTE_HOPS = 32;
constexpr int ROUTE_SIZE = 1 + 2 * GOSSIP_ID_SIZE + 8 + 8;

/* The header of such a message. */
struct route {
    uint64_t hops;         /* So many more nodes may pass it on. */
    const uint8_t *holder; /* The node id of the member that is asked. */
    const uint8_t *author;
    uint64_t request;
    uint64_t seq; /* In a question, the cut. In an answer, the holder's last event. */
};

/* The alive peer through which member is reached, perhaps member itself; or NO_PEER. */
uint32_t route_next_hop(const struct gossip_node *node, uint32_t member);

/* Returns false if the header is malformed. The ids are lent from message. */
bool route_read(struct reader *message, struct route *ret_route);

/* Sends the header and body to an alive peer. NOMEM. */
int route_send(struct gossip_node *node, uint32_t peer, enum message_kind kind,
               const struct route *route, struct wire_bytes body);

#endif
