#include "gossip/sync/recovery/branch_relay.h"

#include <string.h>

#include "gossip/members/route.h"
#include "gossip/sync/fetch/receive.h"
#include "gossip/sync/send/flow.h"
#include "gossip/sync/send/relay.h"
#include "gossip/sync/send/serve.h"

static struct wire_bytes rest_of(struct reader message)
{
    return (struct wire_bytes){message.data + message.offset, message.size - message.offset};
}

static enum gossip_verdict pass_on(struct gossip_node *node, uint32_t from, uint32_t member,
                                   enum message_kind kind, struct route route,
                                   struct wire_bytes body, int *ret_error)
{
    uint32_t next = member == NO_PEER ? NO_PEER : route_next_hop(node, member);

    /* We have no route, so we drop the message. The fork's owner will ask again. */
    if (next == NO_PEER || next == from || route.hops == 0)
        return GOSSIP_DATAGRAM_NO_ROOM;
    if (!flows_take_burst(node, ROUTE_SIZE + body.size))
        return GOSSIP_DATAGRAM_LIMITED;
    route.hops--;
    *ret_error = route_send(node, next, kind, &route, body);
    return GOSSIP_DATAGRAM_ACCEPTED;
}

enum gossip_verdict branch_relay_receive_ask(struct gossip_node *node, uint32_t peer,
                                             struct reader message, int *ret_error)
{
    const struct author *author;
    struct wire_bytes body;
    struct wire_pull pull;
    struct route route;

    if (!route_read(&message, &route))
        return GOSSIP_DATAGRAM_MALFORMED;
    body = rest_of(message);
    author = authors_get(&node->authors, route.author);
    /* Until a node knows the cut, it may still add events to its branch, and an answer would be
     * incomplete. So we ignore the question, and the owner asks again later. */
    if (author == nullptr || author->proof == nullptr || author->stored.cut != route.seq)
        return GOSSIP_DATAGRAM_UNASKED;
    if (node->peers.items[peer]->has_left)
        return GOSSIP_DATAGRAM_REFUSED;
    if (memcmp(route.holder, node->identity->node, GOSSIP_ID_SIZE) != 0)
        return pass_on(node, peer, peers_find_node(&node->peers, route.holder), MESSAGE_BRANCH_ASK,
                       route, body, ret_error);
    route.hops = ROUTE_HOPS;
    route.seq = serve_branch_end(author);
    if (body.size == 0) {
        *ret_error = route_send(node, peer, MESSAGE_BRANCH, &route, body);
        return GOSSIP_DATAGRAM_ACCEPTED;
    }
    if (!wire_decode_pull(&node->arena, body.data, body.size, &pull) || pull.want_count != 1)
        return GOSSIP_DATAGRAM_MALFORMED;
    return serve_branch(node, peer, &route, &pull.wants[0], ret_error);
}

/* Takes in a part of our branch from a distant holder. The neighbour has only forwarded it, so a
 * bad seal must not count as that neighbour's forgery. */
static enum gossip_verdict take_part(struct gossip_node *node, uint32_t holder, uint32_t author,
                                     struct wire_bytes body, int *ret_error)
{
    enum gossip_verdict verdict;
    struct wire_part part;

    if (!wire_decode_part(&node->arena, body.data, body.size, &part) || !part.run.present ||
        authors_find(&node->authors, part.run.author) != author)
        return GOSSIP_DATAGRAM_MALFORMED;
    if (!reissue_wants(node, author, holder, part.run.first))
        return GOSSIP_DATAGRAM_DUPLICATE;
    part.run.has_introduction = false;
    verdict = receive_part(node, holder, &part, ret_error);
    return verdict == GOSSIP_DATAGRAM_FORGED ? GOSSIP_DATAGRAM_REFUSED : verdict;
}

enum gossip_verdict branch_relay_receive(struct gossip_node *node, uint32_t peer,
                                         struct reader message, int *ret_error)
{
    const struct author *author;
    struct route route;
    uint32_t holder;

    if (!route_read(&message, &route))
        return GOSSIP_DATAGRAM_MALFORMED;
    author = authors_get(&node->authors, route.author);
    if (author == nullptr || author->proof == nullptr)
        return GOSSIP_DATAGRAM_UNASKED;
    if (memcmp(author->stored.key, node->identity->key, GOSSIP_KEY_SIZE) != 0)
        return pass_on(node, peer, peers_find_key(&node->peers, author->stored.key), MESSAGE_BRANCH,
                       route, rest_of(message), ret_error);
    holder = peers_find_node(&node->peers, route.holder);
    if (!reissue_has_asked(node, author->stored.number, holder, route.request))
        return GOSSIP_DATAGRAM_UNASKED;
    if (rest_of(message).size > 0)
        return take_part(node, holder, author->stored.number, rest_of(message), ret_error);
    return reissue_receive(node, holder, author->stored.number, route.seq)
               ? GOSSIP_DATAGRAM_ACCEPTED
               : GOSSIP_DATAGRAM_DUPLICATE;
}
