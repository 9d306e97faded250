#include "gossip/members/route.h"

#include <assert.h>

#include "gossip/members/presence.h"
#include "gossip/membership.h"
#include "gossip/state/outbox.h"

uint32_t route_next_hop(const struct gossip_node *node, uint32_t member)
{
    const struct peer *peer = node->peers.items[member];
    const struct peer *informant = node->peers.items[peer->reported.informant];

    if (peer->state == GOSSIP_PEER_ALIVE)
        return member;
    if (!presence_is_reported(node, peer) || informant->state != GOSSIP_PEER_ALIVE)
        return NO_PEER;
    return informant->number;
}

bool route_read(struct reader *message, struct route *ret_route)
{
    ret_route->hops = read_fixed(message, 1);
    ret_route->holder = read_bytes(message, GOSSIP_ID_SIZE);
    ret_route->author = read_bytes(message, GOSSIP_ID_SIZE);
    ret_route->request = read_fixed(message, 8);
    ret_route->seq = read_fixed(message, 8);
    return !message->failed && ret_route->hops <= ROUTE_HOPS &&
           ret_route->seq <= GOSSIP_COUNTER_MAX;
}

int route_send(struct gossip_node *node, uint32_t peer, enum message_kind kind,
               const struct route *route, struct wire_bytes body)
{
    uint8_t bytes[GOSSIP_PLAIN_MAX - 1];
    struct writer message = {bytes, sizeof(bytes), 0, false};

    write_fixed(&message, route->hops, 1);
    write_bytes(&message, route->holder, GOSSIP_ID_SIZE);
    write_bytes(&message, route->author, GOSSIP_ID_SIZE);
    write_fixed(&message, route->request, 8);
    write_fixed(&message, route->seq, 8);
    if (body.size > 0)
        write_bytes(&message, body.data, body.size);
    assert(!message.failed);
    return node_send(node, peer, kind, bytes, message.size);
}
