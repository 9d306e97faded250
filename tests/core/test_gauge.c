/* How a node measures its uplink. Each case tests one rule, in a halted world (halted.h). */
#include "gossip/sync/send/gauge.h"
#include "gossip/sync/send/flow.h"
#include "tests/core/halted_far.h"

/* Lets n1 send the train that is due. Returns the number of its questions. */
static size_t send_train(void)
{
    lose_mail();
    pass(n1, gauge_deadline(n1) - n1->now_ms);
    OK(gauge_time(n1));
    return count_sent(n1, nullptr, MESSAGE_FORWARD);
}

/* All answers come, those behind the ballast so much later. */
static void answer_train(uint64_t gap_ms)
{
    uint8_t name[GOSSIP_ID_SIZE] = {};

    put_fixed(name, n1->gauge.name, 8);
    for (unsigned i = 0; i < 3 * GAUGE_SECTIONS; i++) {
        name[8] = (uint8_t)(i / 3);
        pass(n1, i == 3 ? gap_ms : 0);
        OK(gauge_note_answer(n1, i / 3 == GAUGE_BALLAST ? nullptr : n1->gauge.timer,
                             (struct forward_message){.author = name}));
    }
}

GUARD(limit_is_measured_twice_and_the_greater_rate_counts)
{
    halt_far();
    gauge_review(n1, peer_of(n1, n2));
    assert_int_equal(send_train(), 9);
    answer_train(100);
    assert_in_range(uplink_rate(n1), 30000, 36000);
    assert_int_equal(send_train(), 9);
    assert_ptr_not_equal(n1->gauge.timer, n1->gauge.first_timer);
    answer_train(1000);
    assert_in_range(uplink_rate(n1), 30000, 36000);
    assert_int_equal(gauge_deadline(n1), UINT64_MAX);
}

/* The answers of a busy peer may wait between its own events. */
GUARD(train_counts_as_lost_if_the_line_has_just_carried_more)
{
    enum { FAR_MORE, BUNCHED_ACKS, LONG_AGO, CASES };

    for (int why = 0; is_case(why, CASES); why++) {
        halt_far();
        uplink_note_gauged(n1, RATE_WIDE);
        gauge_review(n1, peer_of(n1, n2));
        send_train();
        uplink_note_acked(n1, flow_of(n1, peer_of(n1, n2)), why == BUNCHED_ACKS ? 70000 : 160000);
        pass(n1, why == LONG_AGO ? 2 * STORY_SECOND_MS : 0);
        answer_train(100);
        assert_int_equal(uplink_rate(n1) == RATE_WIDE, why == FAR_MORE);
        assert_int_not_equal(gauge_deadline(n1), UINT64_MAX);
    }
}

GUARD(idle_node_sends_no_second_train)
{
    halt_far();
    gauge_review(n1, peer_of(n1, n2));
    send_train();
    answer_train(0);
    assert_int_equal(uplink_rate(n1), RATE_WIDE);
    pass(n1, 2 * STORY_HOUR_MS);
    gauge_review(n1, peer_of(n1, n2));
    assert_int_equal(gauge_deadline(n1), UINT64_MAX);
}

GUARD(limit_that_a_transfer_relies_on_is_measured_again)
{
    halt_far();
    gauge_review(n1, peer_of(n1, n2));
    for (unsigned i = 0; i < 2; i++) {
        send_train();
        answer_train(100);
    }
    n1->delivery++;
    pass(n1, 11 * STORY_MINUTE_MS);
    gauge_review(n1, peer_of(n1, n2));
    assert_int_equal(gauge_deadline(n1), UINT64_MAX);

    OK(fitness_announce(n1, peer_of(n1, n3)));
    gauge_review(n1, peer_of(n1, n2));
    assert_int_not_equal(gauge_deadline(n1), UINT64_MAX);
}

GUARD(near_peers_get_no_train)
{
    halt(4);
    gauge_review(n1, peer_of(n1, n2));
    assert_int_equal(gauge_deadline(n1), UINT64_MAX);
}

GUARD(peer_with_ballast_cannot_time_the_train)
{
    uint8_t name[GOSSIP_ID_SIZE] = {[8] = GAUGE_HEAD};

    halt_far();
    gauge_review(n1, peer_of(n1, n2));
    send_train();
    put_fixed(name, n1->gauge.name, 8);
    OK(gauge_note_answer(n1, peer_of(n1, n1->gauge.timer == peer_of(n1, n2) ? n3 : n2),
                         (struct forward_message){.author = name}));
    assert_int_equal(n1->gauge.answers[GAUGE_HEAD].count, 0);
}

/* The line of n1 has been full for a while, and has carried so many bytes in the last second. */
static void fill_line(uint64_t acked)
{
    n1->uplink.is_narrow = n1->uplink.is_full = true;
    n1->uplink.found_ms = n1->uplink.needed_ms = n1->now_ms;
    n1->uplink.trial_ms = UINT64_MAX;
    pass(n1, 5 * STORY_SECOND_MS);
    n1->uplink.acked = (struct second){.begun_ms = n1->now_ms, .bytes = acked};
}

GUARD(rate_is_dropped_at_most_once_in_two_minutes)
{
    halt_far();
    for (int i = 0; i < 3; i++) {
        uplink_note_gauged(n1, 100 * NARROW_RATE);
        fill_line(NARROW_RATE);
        pass(n1, i == 2 ? 2 * STORY_MINUTE_MS : 0);
        gauge_review(n1, peer_of(n1, n2));
        assert_int_equal(n1->uplink.gauged_rate == 0, i != 1);
    }
}

GUARD(limit_of_the_user_is_no_narrow_line)
{
    halt_far();
    n1->options.rate_max = NARROW_RATE;
    uplink_note_gauged(n1, 100 * NARROW_RATE);
    fill_line(NARROW_RATE);
    assert_false(uplink_is_below_gauge(n1));
    assert_int_equal(uplink_slow_ms(n1, NARROW_RATE), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        GUARD_TEST(limit_is_measured_twice_and_the_greater_rate_counts),
        GUARD_TEST(train_counts_as_lost_if_the_line_has_just_carried_more),
        GUARD_TEST(idle_node_sends_no_second_train),
        GUARD_TEST(limit_that_a_transfer_relies_on_is_measured_again),
        GUARD_TEST(near_peers_get_no_train),
        GUARD_TEST(peer_with_ballast_cannot_time_the_train),
        GUARD_TEST(rate_is_dropped_at_most_once_in_two_minutes),
        GUARD_TEST(limit_of_the_user_is_no_narrow_line),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
