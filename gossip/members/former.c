#include "gossip/members/former.h"

#include <stdlib.h>

#include "gossip/members/absence.h"
#include "gossip/members/holdings.h"

bool former_is_member(const struct gossip_node *node, const struct peer *peer)
{
    return !holdings_takes_part(peer) ||
           (rights_expiry_ms(peer->certificate.rights) != 0 && absence_is_over_limit(node, peer));
}

/* Caches the peer's number, which never changes. Thousands of searches would slow each request. */
static uint32_t peer_of(const struct gossip_node *node, struct author *author)
{
    uint32_t peer =
        author->member != 0 ? author->member - 1 : peers_find_key(&node->peers, author->stored.key);

    author->member = peer == NO_PEER ? 0 : peer + 1;
    return peer;
}

bool *former_find(const struct gossip_node *node)
{
    const struct gossip_author_record **latest = calloc(node->peers.count + 1, sizeof(*latest));
    bool *is_former =
        latest == nullptr ? nullptr : calloc(node->authors.count + 1, sizeof(*is_former));

    for (uint32_t i = 0; is_former != nullptr && i < node->authors.count; i++) {
        const struct gossip_author_record *author = &node->authors.items[i]->stored;
        uint32_t peer = peer_of(node, node->authors.items[i]);

        if (peer == NO_PEER) {
            is_former[i] = i != node->self && identity_had_key(node->identity, author->key);
            continue;
        }
        /* Of two epochs of one key, the later has mentioned more authors: all that the earlier one
         * had, and that epoch itself. */
        is_former[i] = former_is_member(node, node->peers.items[peer]) ||
                       (latest[peer] != nullptr && latest[peer]->mentions > author->mentions);
        if (is_former[i])
            continue;
        if (latest[peer] != nullptr)
            is_former[latest[peer]->number] = true;
        latest[peer] = author;
    }
    free(latest);
    return is_former;
}
