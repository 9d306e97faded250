/* Helpers for the tests that admit and remove guests. */
#ifndef TESTS_GUESTS_H
#define TESTS_GUESTS_H

#include "tests/support/by_hand.h"

#include "gossip/format/eviction.h"
#include "gossip/library/admin/member_expiry.h"
#include "gossip/renewal.h"

constexpr int EXPIRY_S = 100;
constexpr int EXPIRY_MS = 1000 * EXPIRY_S;
constexpr int GUEST = GOSSIP_EXPIRE_AFTER(EXPIRY_S);

static inline bool is_out(const struct gossip *gossip, const uint8_t *key)
{
    return gossip_standing(gossip, key) != GOSSIP_STANDING_MEMBER;
}

static inline void set_silent(const struct gossip *gossip, struct peer *peer, uint64_t ms)
{
    peer->state = GOSSIP_PEER_SILENT;
    peer->presence.heard_ms = peer->presence.vouched_ms = peer->reported.fresh_ms = 0;
    peer->absence.before_ms = ms;
    peer->absence.since_ms = gossip->node->now_ms;
}

#endif
