/*
 * What a node believes of acks, when it repeats a part, and what a peer can make it hold. Each case
 * tests one condition, in a halted world (halted.h).
 */
#include "cmd/lab/sim/world/world_state.h"
#include "gossip/publish/publish.h"
#include "gossip/sync/contact/greet.h"
#include "gossip/sync/send/flow.h"
#include "gossip/sync/send/spread.h"
#include "tests/core/halted.h"
#include "tests/core/halted_talk.h"

/* An ack of n2 for all boxes of n1 but one; 0: for all. */
static struct ack ack_all_but(uint64_t missing, uint64_t request)
{
    struct ack ack = {
        .request = request, .greatest = peer_of(n1, n2)->counter, .size = ACK_BITS_MOST / 8};

    for (uint64_t counter = ack.greatest; ack_covers(&ack, counter); counter--) {
        if (counter != missing)
            ack_add(&ack, counter);
    }
    return ack;
}

GUARD(part_has_arrived_only_with_all_its_pieces)
{
    for (int lost = 0; is_case(lost, PIECES_MAX + 1); lost++) {
        struct flow *flow;
        struct ack ack;
        uint64_t first;

        halt(2);
        peer_of(n1, n2)->path.is_narrow = true;
        flow = begin_answer(1);
        first = peer_of(n1, n2)->counter + 1;
        OK(flows_time(n1));
        assert_int_equal(count_sent(n1, n2, MESSAGE_PIECE), PIECES_MAX);
        lose_mail();
        pass(n1, STORY_SECOND_MS);
        ack = ack_all_but(first + lost, REQUEST);
        assert_int_equal(send_ack(&ack), GOSSIP_DATAGRAM_ACCEPTED);
        OK(flows_time(n1));
        assert_int_equal(flow->open, lost < PIECES_MAX);
        assert_int_equal(count_sent(n1, n2, MESSAGE_PIECE), lost < PIECES_MAX ? PIECES_MAX : 0);
    }
}

GUARD(ack_tells_only_of_boxes_that_were_sent)
{
    struct ack ack = {.greatest = 200, .size = ACK_BITS_LEAST / 8};
    struct flow *flow;

    memset(ack.bits, 0xff, sizeof(ack.bits));
    for (uint64_t counter = 0; counter <= 300; counter++)
        assert_int_equal(ack_has(&ack, counter), counter > 200 - ACK_BITS_LEAST && counter <= 200);
    assert_false(ack_covers(&(struct ack){.greatest = 1, .size = 1}, 0));
    assert_false(ack_covers(&(struct ack){.greatest = 1, .size = 1}, UINT64_MAX));

    halt(2);
    flow = begin_answer(1);
    OK(flows_time(n1));
    ack = ack_all_but(0, REQUEST);
    ack.greatest++;
    assert_int_equal(send_ack(&ack), GOSSIP_DATAGRAM_UNASKED);
    assert_int_equal(flow->open, 1);
    assert_int_equal(tell(n2, n1, MESSAGE_ACK, zeros, ACK_SIZE_MAX + 1), GOSSIP_DATAGRAM_MALFORMED);
    assert_int_equal(tell(n2, n1, MESSAGE_ACK, zeros, 17 + ACK_BITS_LEAST / 8 - 1),
                     GOSSIP_DATAGRAM_MALFORMED);
}

GUARD(ack_names_only_boxes_that_have_arrived)
{
    struct ack ack = {.asks = true, .size = ACK_BITS_LEAST / 8};
    uint64_t lost;

    halt(2);
    lost = ++peer_of(n2, n1)->counter;
    send_ack(&ack);
    OK(flows_time(n1));
    assert_true(ack_read(last_sent(n1, n2, MESSAGE_ACK), &ack));
    assert_true(ack_has(&ack, lost - 1) && ack_has(&ack, lost + 1));
    assert_false(ack_has(&ack, lost));
    assert_false(ack.asks);
}

GUARD(only_a_later_ack_without_the_request_ends_an_answer)
{
    enum { GIVEN_UP, STILL_OPEN, OVERTAKEN, CASES };

    for (int why = 0; is_case(why, CASES); why++) {
        struct flow *flow;

        halt(2);
        n1->step.box_counter = peer_of(n2, n1)->counter + (why == OVERTAKEN ? 2 : 0);
        flow = begin_answer(100);
        flow->rest_count = 1;
        OK(flows_time(n1));
        send_ack(
            &(struct ack){.request = why == STILL_OPEN ? REQUEST : 0, .size = ACK_BITS_LEAST / 8});
        assert_int_equal(flow->open, why == GIVEN_UP ? 0 : 100);
        assert_int_equal(flow->rest_count, why != GIVEN_UP);
        assert_int_equal(flow_answers(flow, REQUEST), why != GIVEN_UP);
        assert_int_equal(flow->waiting.first == nullptr, why == GIVEN_UP);
    }
}

GUARD(new_pull_ends_the_answer_to_the_one_before)
{
    struct flow *flow;
    struct ack ack;

    halt(2);
    flow = begin_answer(100);
    OK(flows_time(n1));
    pass(n1, STORY_SECOND_MS);
    ack = (struct ack){.request = REQUEST,
                       .greatest = flow->peer->counter - 2,
                       .size = ACK_BITS_LEAST / 8,
                       .bits = {1}};
    send_ack(&ack);
    assert_non_null(flow->lost.first);
    OK(flow_begin_answer(n1, flow->peer, REQUEST + 1));
    assert_null(flow->lost.first);
    assert_null(flow->waiting.first);

    /* Acks of the old parts do not count for the new answer. */
    OK(flow_add_part(n1, flow->peer, REQUEST + 1, false, large));
    ack = ack_all_but(0, REQUEST + 1);
    send_ack(&ack);
    assert_int_equal(flow->open, 1);
}

GUARD(part_is_lost_only_if_a_later_one_has_arrived_and_it_is_late)
{
    enum { LOST, MAY_BE_OVERTAKEN, IS_THE_LAST, CASES };

    for (int why = 0; is_case(why, CASES); why++) {
        struct flow *flow;
        struct ack ack;

        halt(2);
        flow = begin_answer(2);
        ack = ack_all_but(0, REQUEST);
        OK(flows_time(n1));
        pass(n1, why == MAY_BE_OVERTAKEN ? 0 : STORY_SECOND_MS);
        if (why != IS_THE_LAST)
            ack = ack_all_but(flow->peer->counter - 1, REQUEST);
        send_ack(&ack);
        assert_int_equal(flow->lost.first != nullptr, why == LOST);
    }
}

GUARD(questions_for_acks_get_rarer)
{
    uint64_t start_ms;

    halt(2);
    start_ms = n1->now_ms;
    begin_answer(1);
    lose_mail();
    for (size_t i = 0; i <= 100; i++) {
        OK(flows_time(n1));
        n1->now_ms = flows_deadline(n1);
    }
    assert_int_equal(count_sent(n1, n2, MESSAGE_ACK), 100);
    assert_true(n1->now_ms - start_ms > 80 * (uint64_t)PATIENCE_MAX_MS);
}

GUARD(answers_keep_to_the_limit_of_the_rate)
{
    halt(2);
    n1->options.rate_max = 10 * GOSSIP_DATAGRAM_MAX;
    begin_answer(30);
    for (size_t ms = 0; ms < 1000; ms++) {
        OK(flows_time(n1));
        pass(n1, 1);
    }
    assert_in_range(count_sent(n1, n2, MESSAGE_PART), 10, 11);
}

GUARD(busy_flow_excuses_a_silent_peer_only_for_a_while)
{
    struct peer *peer;

    halt(2);
    peer = peer_of(n1, n2);
    assert_int_equal(flow_busy_until(n1, peer), 0);
    begin_answer(1);
    assert_in_range(flow_busy_until(n1, peer), peer->presence.heard_ms + 1,
                    peer->presence.heard_ms + 3 * n1->options.period_ms);
    peer->flow->probes = 2;
    peer->pull.open = true;
    peer->pull.brought = false;
    assert_int_equal(flow_busy_until(n1, peer), 0);
    peer->pull.brought = true;
    assert_int_equal(flow_busy_until(n1, peer), peer->asked_ms + 30 * n1->options.period_ms);
    peer->pull.open = false;
    assert_int_equal(flow_busy_until(n1, peer), 0);
}

GUARD(answer_to_an_exchange_does_not_stand_for_acks_of_parts)
{
    struct flow *flow;

    halt(2);
    flow = begin_answer(1);
    OK(flows_time(n1));
    lose_mail();
    exchange(n1, n2);
    assert_non_null(flow->flying.first);
    pass(n1, STORY_SECOND_MS);
    OK(flows_time(n1));
    assert_int_equal(count_sent(n1, n2, MESSAGE_ACK), 1);
}

GUARD(pull_that_was_lost_gets_an_empty_answer_after_two_acks)
{
    halt(2);
    begin_answer(1);
    for (size_t i = 0; i < 4; i++) {
        send_ack(
            &(struct ack){.request = i < 2 ? REQUEST : REQUEST + 1, .size = ACK_BITS_LEAST / 8});
        assert_int_equal(count_sent(n1, n2, MESSAGE_PART), i == 3);
    }
}

GUARD(peer_that_never_acks_costs_a_bounded_amount)
{
    struct peer *peer;
    struct flow *flow;
    size_t bytes;

    halt(2);
    peer = peer_of(n1, n2);
    flow = begin_answer(0);

    /* Pushes stop after a window in the network and one that waits. */
    for (size_t i = 0; i < 200 && flow_admit_push(n1, peer); i++)
        OK(flow_add_part(n1, peer, 0, false, large));
    assert_in_range(count_sent(n1, n2, MESSAGE_PART), 1, WINDOW_OPEN / large.size + 1);
    assert_true(peer_wants_exchange(peer));
    assert_null(flow->waiting.first);
    assert_false(flow_admit_push(n1, peer));

    /* A chunk waits once, and only so many wait. */
    for (uint64_t name = 0; name < 1000; name++) {
        OK(flow_add_chunk(n1, peer, name / 2, large));
        if (name == 9)
            assert_int_equal(flow->waiting.bytes, 5 * (large.size + BOX_OVERHEAD));
    }
    assert_in_range(flow->waiting.bytes, 1, (512 << 10) + GOSSIP_DATAGRAM_MAX);

    /* Without room in the flows nothing more is held. */
    flow_reset(n1, peer);
    assert_int_equal(n1->flows.bytes, 0);
    lose_mail();
    n1->flows.bytes = GOSSIP_FLOWS_BYTES;
    flow->congestion.window = 0;
    for (size_t i = 0; i < 100; i++)
        OK(flow_add_part(n1, peer, 0, false, large));
    bytes = n1->flows.bytes - GOSSIP_FLOWS_BYTES;
    assert_in_range(bytes, 1, large.size);
    assert_int_equal(count_sent(n1, n2, MESSAGE_PART), 100);
    n1->flows.rate_us = (n1->now_ms + 1) * 1000;
    OK(flow_add_part(n1, peer, 0, false, large));
    assert_int_equal(count_sent(n1, n2, MESSAGE_PART), 100);
}

GUARD(nothing_flows_to_a_peer_that_is_gone)
{
    enum { EVICTED, RESTARTED, WE_ARE_OUT, CASES };

    for (int why = 0; is_case(why, CASES); why++) {
        struct peer *peer;

        halt(2);
        peer = peer_of(n1, n2);
        begin_answer(3);
        if (why == RESTARTED)
            OK(greet_proven(n1, peer->number, &peer->address, peer->boot_id + 1, 0));
        else
            give_removal(n1, by_cluster(), (why == EVICTED ? n2 : n1)->identity->key);
        OK(flows_time(n1));
        assert_int_equal(count_sent(n1, n2, MESSAGE_PART), 0);
    }
}

GUARD(nothing_is_pushed_to_a_peer_that_will_pull_it)
{
    struct flow *flow;

    halt(2);
    flow = begin_answer(0);
    flow->rest_count = 1;
    OK(try_publish(n1, nullptr, 1));
    OK(publish_seal(n1));
    OK(spread_push(n1));
    assert_int_equal(count_sent(n1, n2, MESSAGE_PART), 0);
    assert_null(flow->waiting.first);
}

/* The peer must hold all that follows a lost part. */
GUARD(answer_does_not_run_far_ahead_of_a_lost_part)
{
    struct flow *flow;

    halt(2);
    flow = begin_answer(0);
    flow->congestion.window = flow->congestion.burst = WINDOW_MOST;
    for (size_t i = 0; i < GOSSIP_RUNS_HELD; i++)
        OK(flow_add_part(n1, flow->peer, REQUEST, true, (struct wire_bytes){zeros, 10}));
    OK(flows_time(n1));
    assert_in_range(count_sent(n1, n2, MESSAGE_PART), GOSSIP_RUNS_HELD / 2, GOSSIP_RUNS_HELD - 2);
}

GUARD(only_pulls_and_acks_leave_before_the_save)
{
    halt(2);
    for (unsigned kind = 1; kind < MESSAGE_KINDS; kind++) {
        lose_mail();
        OK(node_send(n1, 0, kind, zeros, 1));
        assert_int_equal(n1->batch.ask_count, kind == MESSAGE_PULL || kind == MESSAGE_ACK);
    }
}

GUARD(bursts_leave_half_of_the_rate)
{
    halt(2);
    n1->options.rate_max = GOSSIP_RATE_LEAST;
    for (unsigned second = 0; second < 60; second++) {
        while (flows_take_burst(n1, 500))
            continue;
        pass(n1, STORY_SECOND_MS);
    }
    assert_true(flows_may_send(n1));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        GUARD_TEST(part_has_arrived_only_with_all_its_pieces),
        GUARD_TEST(ack_tells_only_of_boxes_that_were_sent),
        GUARD_TEST(ack_names_only_boxes_that_have_arrived),
        GUARD_TEST(only_a_later_ack_without_the_request_ends_an_answer),
        GUARD_TEST(new_pull_ends_the_answer_to_the_one_before),
        GUARD_TEST(part_is_lost_only_if_a_later_one_has_arrived_and_it_is_late),
        GUARD_TEST(questions_for_acks_get_rarer),
        GUARD_TEST(answers_keep_to_the_limit_of_the_rate),
        GUARD_TEST(busy_flow_excuses_a_silent_peer_only_for_a_while),
        GUARD_TEST(answer_to_an_exchange_does_not_stand_for_acks_of_parts),
        GUARD_TEST(pull_that_was_lost_gets_an_empty_answer_after_two_acks),
        GUARD_TEST(peer_that_never_acks_costs_a_bounded_amount),
        GUARD_TEST(nothing_flows_to_a_peer_that_is_gone),
        GUARD_TEST(nothing_is_pushed_to_a_peer_that_will_pull_it),
        GUARD_TEST(answer_does_not_run_far_ahead_of_a_lost_part),
        GUARD_TEST(only_pulls_and_acks_leave_before_the_save),
        GUARD_TEST(bursts_leave_half_of_the_rate),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
