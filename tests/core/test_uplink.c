/* What a node concludes about its own line. Each case tests one rule, in a halted world (halted.h).
 */
#include "gossip/state/rtt.h"
#include "gossip/sync/send/slots.h"
#include "tests/core/halted_far.h"
#include "tests/core/halted_talk.h"

/* n1 has sent much to all peers, and their flows have been in this state for two seconds. */
static void stall_flows(bool is_heard)
{
    halt_far();
    for (size_t i = 0; i < n1->peers.count; i++) {
        struct peer *peer = n1->peers.items[i];

        OK(flow_begin_answer(n1, peer, REQUEST));
        for (size_t bytes = 0; bytes < WINDOW_FIRST; bytes += large.size)
            OK(flow_add_part(n1, peer, REQUEST, false, large));
    }
    OK(flows_time(n1));
    pass(n1, 2 * STORY_SECOND_MS);
    for (size_t i = 0; i < n1->peers.count; i++) {
        n1->peers.items[i]->flow->probes = 2;
        n1->peers.items[i]->flow->unacked_ms = n1->now_ms - 2 * STORY_SECOND_MS;
        if (is_heard)
            peer_note_heard(n1->peers.items[i], n1->now_ms);
    }
}

GUARD(outage_is_no_evidence_of_a_narrow_line)
{
    for (int is_heard = 0; is_case(is_heard, 2); is_heard++) {
        stall_flows(is_heard);
        uplink_judge(n1);
        assert_int_equal(uplink_is_narrow(n1), is_heard);
    }
}

GUARD(slow_disks_are_no_evidence)
{
    for (int is_slow = 0; is_case(is_slow, 2); is_slow++) {
        stall_flows(true);
        for (size_t i = 0; i < n1->peers.count; i++) {
            n1->peers.items[i]->flow->probes = 0;
            peer_note_saves(n1->peers.items[i], 0, is_slow ? STORY_SECOND_MS : 0);
        }
        uplink_judge(n1);
        assert_int_equal(uplink_is_narrow(n1), !is_slow);
    }
}

GUARD(gauged_line_is_narrow_before_it_is_overrun_and_not_for_ever)
{
    for (int is_wide = 0; is_case(is_wide, 2); is_wide++) {
        halt_far();
        uplink_note_gauged(n1, is_wide ? RATE_WIDE : NARROW_RATE);
        uplink_note_events(n1, NARROW_RATE);
        uplink_note_copies(n1, 3);
        assert_int_equal(uplink_is_narrow(n1), !is_wide);
        pass(n1, STORY_MINUTE_MS);
        uplink_judge(n1);
        assert_false(uplink_is_narrow(n1));
    }
}

GUARD(small_event_needs_no_slot_to_overtake_an_answer)
{
    stall_flows(true);
    uplink_judge(n1);
    n1->uplink.capacity = 0; /* So only one peer has a slot. */
    put(n1, nullptr);
    assert_in_range(uplink_copies(n1), 0, 1);
    for (size_t i = 0; i < n1->peers.count; i++)
        assert_true(flow_awaits_light(n1->peers.items[i]));
}

/* Else a slow forwarder could make our line seem narrow, which would excuse it. */
GUARD(flow_to_a_forwarder_is_evidence_only_if_other_peers_answer_late)
{
    enum { LATE, IN_TIME, USUAL_JITTER, CASES };

    for (int why = 0; is_case(why, CASES); why++) {
        stall_flows(true);
        n1->forwarding.state = FORWARDING_WATCHED;
        n1->forwarding.forwarder = peer_of(n1, n2);
        for (size_t i = 0; i < n1->peers.count; i++) {
            struct peer *peer = n1->peers.items[i];
            bool is_forwarder = i == peer_of(n1, n2)->number;

            if (!is_forwarder)
                flow_reset(n1, peer);
            peer_end_exchange(peer);
            peer->asked_ms = n1->now_ms - STORY_SECOND_MS;
            for (int j = 0; j < 30; j++)
                peer_note_rtt(peer, why == USUAL_JITTER ? (2 + j % 3) * FAR_MS : FAR_MS);
            peer_note_rtt(peer, why != IN_TIME || is_forwarder ? 3 * FAR_MS : FAR_MS);
        }
        uplink_judge(n1);
        assert_int_equal(uplink_is_narrow(n1), why == LATE);
    }
}

/* n2 has told of the best line, but n3 takes all of ours. */
GUARD(slow_flow_that_meets_a_queue_displaces_no_fast_one)
{
    for (int is_congested = 0; is_case(is_congested, 2); is_congested++) {
        struct peer *fast;

        stall_flows(true);
        uplink_judge(n1);
        fast = peer_of(n1, n3);
        peer_of(n1, n2)->fitness.rate = RATE_WIDE;
        peer_of(n1, n2)->flow->congested_ms = is_congested ? n1->now_ms : 0;
        flow_reset(n1, peer_of(n1, n4));
        fast->fitness.rate = NARROW_RATE;
        OK(flow_add_part(n1, fast, REQUEST, false, large));
        uplink_note_acked(n1, fast->flow, 10 * NARROW_RATE);
        assert_int_equal(slots_keep_answer(n1, fast), is_congested);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        GUARD_TEST(outage_is_no_evidence_of_a_narrow_line),
        GUARD_TEST(slow_disks_are_no_evidence),
        GUARD_TEST(gauged_line_is_narrow_before_it_is_overrun_and_not_for_ever),
        GUARD_TEST(small_event_needs_no_slot_to_overtake_an_answer),
        GUARD_TEST(flow_to_a_forwarder_is_evidence_only_if_other_peers_answer_late),
        GUARD_TEST(slow_flow_that_meets_a_queue_displaces_no_fast_one),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
