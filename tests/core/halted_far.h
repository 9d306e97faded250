/* Helpers for the tests of nodes that are far apart, and of their lines. */
#ifndef TESTS_HALTED_FAR_H
#define TESTS_HALTED_FAR_H

#include "tests/core/halted.h"

#include "gossip/membership.h"
#include "gossip/sync/send/fitness.h"
#include "gossip/sync/send/light.h"
#include "gossip/sync/send/uplink.h"

constexpr int FAR_MS = 100;
constexpr int NARROW_RATE = 4000;

/* Four nodes that have been quiet for a while, and take each other for far. */
static inline void halt_far(void)
{
    halt(4);
    for (unsigned i = 0; i < 4; i++) {
        struct gossip_node *node = (struct gossip_node *[]){n1, n2, n3, n4}[i];

        for (size_t j = 0; j < node->peers.count; j++) {
            struct peer *peer = node->peers.items[j];

            peer->rtt_ms = peer->near_ms = peer->least_ms = FAR_MS;
            peer->holdings.version = GOSSIP_OWN_VERSION;
        }
        node->pace.alert_ms = node->pace.events_ms = 0;
        light_review(node);
    }
}

/* other has a line of this rate, and tells n1 so. */
static inline void tell_rate(struct gossip_node *other, uint64_t rate)
{
    uplink_note_gauged(other, rate);
    OK(fitness_ask(n1, peer_of(n1, other)));
    assert_int_equal(carry(n1, other, MESSAGE_FORWARD), GOSSIP_DATAGRAM_ACCEPTED);
    assert_int_equal(carry(other, n1, MESSAGE_FORWARD), GOSSIP_DATAGRAM_ACCEPTED);
}

/* n1 has a narrow line. n2 has a wide line, and the others have one like n1. */
static inline void halt_with_office(void)
{
    halt_far();
    uplink_note_gauged(n1, NARROW_RATE);
    tell_rate(n2, RATE_WIDE);
    tell_rate(n3, NARROW_RATE);
    tell_rate(n4, NARROW_RATE);
}

#endif
