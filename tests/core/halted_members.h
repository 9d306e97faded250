/* Helpers for the tests that make members, certificates and renewals. */
#ifndef TESTS_HALTED_MEMBERS_H
#define TESTS_HALTED_MEMBERS_H

#include "tests/core/halted.h"

constexpr int SMALL_RIGHT = GOSSIP_RIGHT_EVICT | RIGHT_ONLY_EXPIRING;
constexpr int GUEST_MS = 100000;
constexpr int GUEST = GUEST_MS / 1000 << EXPIRY_SHIFT;

static inline struct peer *member_of(const struct gossip_node *node,
                                     const struct gossip_identity *member)
{
    return node->peers.items[peers_find_key(&node->peers, member->key)];
}

static inline struct certificate certify(struct signer signer, const uint8_t *key, uint32_t rights)
{
    struct certificate certificate;

    certificate_make(n1->crypto, &signer, key, "other", rights, &certificate);
    return certificate;
}

static inline const struct gossip_identity *outsider(uint8_t number)
{
    return make_identity(world_cluster(halted_world), number, 0);
}

static inline const struct gossip_cluster *
renew(struct gossip_node *node, const struct gossip_cluster *before, uint8_t number)
{
    const struct gossip_cluster *cluster = make_renewed(before, number);
    enum gossip_verdict verdict;

    OK(gossip_node_renew(node, cluster, &verdict));
    assert_int_equal(verdict, GOSSIP_DATAGRAM_ACCEPTED);
    return cluster;
}

#endif
