/*
 * Whether a member is there: the four questions, vouches, and NATs. Each case tests one condition,
 * in a halted world (halted.h).
 */
#include "cmd/lab/sim/world/world_state.h"
#include "gossip/members/presence.h"
#include "gossip/state/keepalive.h"
#include "gossip/state/rtt.h"
#include "gossip/sync/contact/dialer.h"
#include "gossip/sync/contact/liveness.h"
#include "gossip/sync/contact/suspicion.h"
#include "tests/core/halted.h"
#include "tests/core/halted_talk.h"

GUARD(four_questions_differ)
{
    static const struct {
        unsigned lost_periods; /* So long ago we lost the member; 0: it is alive. */
        bool has_report, has_vouch, was_idle;
        bool is_reported, is_indirect, is_heard, is_pending;
    } cases[] = {
        {0, .has_report = true, .was_idle = true, .is_heard = true},
        {.lost_periods = 1},
        {1, .was_idle = true, .is_pending = true},
        {1, .has_report = true, .is_reported = true},
        {30, .has_report = true, .is_reported = true, .is_indirect = true, .is_heard = true},
        {1, .has_vouch = true, .is_indirect = true, .is_heard = true},
        {EARLY_VOUCH_PERIODS, .has_vouch = true},
    };

    for (int i = 0; is_case(i, sizeof(cases) / sizeof(cases[0])); i++) {
        struct peer *peer;

        halt(2);
        peer = peer_of(n1, n2);
        if (cases[i].lost_periods > 0)
            peer_note_lost(peer, GOSSIP_PEER_SILENT);
        peer->presence.heard_ms = peer->presence.silent_ms = peer->presence.verdict_ms = n1->now_ms;
        peer->presence.vouched_ms = cases[i].has_vouch ? n1->now_ms : 0;
        peer->presence.quiet_ms = cases[i].was_idle ? KEEP_LEAST_MS : 0;
        pass(n1, node_periods(n1, cases[i].lost_periods));
        peer->reported.fresh_ms = n1->now_ms + cases[i].has_report;
        assert_int_equal(presence_is_reported(n1, peer), cases[i].is_reported);
        assert_int_equal(presence_is_indirect(n1, peer), cases[i].is_indirect);
        assert_int_equal(presence_is_heard(n1, peer), cases[i].is_heard);
        assert_int_equal(presence_is_pending(peer), cases[i].is_pending);
    }
}

constexpr int IS_HEARD = 1;

GUARD(only_a_fresh_answer_vouches)
{
    halt(3);
    pass(n2, 2 * STORY_SECOND_MS);
    assert_false(suspicion_vouch(n2, peer_of(n2, n3), peer_of(n2, n1)->number));
    exchange(n2, n3);
    assert_int_equal(count_sent(n2, n1, MESSAGE_ADDRESSES), 1);
    assert_true(suspicion_vouch(n2, peer_of(n2, n3), peer_of(n2, n1)->number));
}

/* A neighbour may not have noticed yet that the member is gone. */
GUARD(first_word_of_a_member_that_was_just_heard_counts_briefly)
{
    struct peer *member;

    halt(3);
    member = lose_n3();
    member->presence.heard_ms = n1->now_ms;
    ask_about_n3();
    report(n2, (uint8_t[]){IS_HEARD, 0, 1}, 3);
    assert_true(presence_is_reported(n1, member));
    assert_false(presence_is_indirect(n1, member));
    assert_int_equal(member->reported.fresh_ms,
                     member->presence.heard_ms + 40 * n1->options.period_ms);
    suspicion_confirm(n1, member);
    assert_false(presence_is_reported(n1, member));
}

/* A late greeting of an earlier boot has made the one that runs seem past. */
GUARD(past_boot_is_greeted_if_the_present_one_is_quiet)
{
    for (int is_quiet = 0; is_case(is_quiet, 2); is_quiet++) {
        halt(2);
        pass(n1, STORY_MINUTE_MS);
        OK(peer_set_boot(peer_of(n1, n2), n2->boot.id + 1, 0));
        if (!is_quiet)
            peer_note_heard(peer_of(n1, n2), n1->now_ms);
        assert_int_equal(tell(n2, n1, MESSAGE_RECEIPT_ASK, (uint8_t[]){0}, 0),
                         GOSSIP_DATAGRAM_REPLAYED);
        pass(n1, n1->options.period_ms);
        OK(dialer_time(n1));
        assert_int_equal(count_sent(n1, n2, SENT_HELLO), is_quiet);
        carry(n1, n2, SENT_HELLO);
        carry(n2, n1, SENT_WELCOME);
        assert_int_equal(peer_boot_is_past(peer_of(n1, n2), n2->boot.id), !is_quiet);
    }
}

/* The answers to our hellos come together, and none is later than the one before lets us expect. */
GUARD(stall_of_a_silent_peer_does_not_stay_in_its_round_trip)
{
    struct peer *peer;

    halt(2);
    peer = peer_of(n1, n2);
    peer->rtt_ms = 1000;
    peer->state = GOSSIP_PEER_SILENT;
    pass(n1, STORY_MINUTE_MS);
    for (uint64_t ms = 2000; ms <= 16000; ms *= 2) {
        peers_note_answer(&n1->peers, peer, n1->now_ms - ms, n1->now_ms);
        peer->state = GOSSIP_PEER_ALIVE;
    }
    peers_note_answer(&n1->peers, peer, n1->now_ms, n1->now_ms + 1000);
    assert_int_equal(peer->rtt_ms, 1000);
}

GUARD(limited_member_cannot_feign_a_nat)
{
    for (int is_limited = 0; is_case(is_limited, 2); is_limited++) {
        uint8_t entry[GOSSIP_ID_SIZE + ADDRESS_SIZE] = {};
        struct wire_addresses hint = {.entries = {entry, sizeof(entry)}};
        uint8_t message[GOSSIP_PLAIN_MAX];

        halt(3);
        pass(n1, STORY_MINUTE_MS);
        memcpy(entry, n3->identity->node, GOSSIP_ID_SIZE);
        address_write(&peer_of(n2, n3)->address, entry + GOSSIP_ID_SIZE);
        hint.ask = (struct wire_bytes){n1->identity->node, GOSSIP_ID_SIZE};
        peer_of(n1, n2)->certificate.limit.is_set = true;
        peer_of(n1, n2)->has_unlimited = !is_limited;
        tell(n2, n1, MESSAGE_ADDRESSES, message,
             wire_encode_addresses(&hint, message, sizeof(message)));
        assert_int_equal(n1->nat.lapses, !is_limited);
    }
}

/* Doubt of the network would delay the notice of each later death. */
GUARD(path_that_a_nat_had_closed_raises_no_doubt)
{
    for (int has_nat = 0; is_case(has_nat, 2); has_nat++) {
        struct peer *peer;

        halt(3);
        peer = peer_of(n1, n2);
        n1->nat.has_failed_test = has_nat;
        n1->peers.hearing.doubt = 0;
        peer->presence.quiet_ms = STORY_MINUTE_MS;
        peer->presence.unanswered = 2;
        liveness_note_answer(n1, peer);
        assert_int_equal(presence_extra_tries(n1) == 0, has_nat);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        GUARD_TEST(four_questions_differ),
        GUARD_TEST(only_a_fresh_answer_vouches),
        GUARD_TEST(first_word_of_a_member_that_was_just_heard_counts_briefly),
        GUARD_TEST(past_boot_is_greeted_if_the_present_one_is_quiet),
        GUARD_TEST(stall_of_a_silent_peer_does_not_stay_in_its_round_trip),
        GUARD_TEST(limited_member_cannot_feign_a_nat),
        GUARD_TEST(path_that_a_nat_had_closed_raises_no_doubt),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
