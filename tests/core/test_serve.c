/*
 * What a node answers to a pull, and the limits of that answer. Each case tests one condition, in a
 * halted world (halted.h).
 */
#include "cmd/lab/sim/world/world_state.h"
#include "gossip/sync/send/flow.h"
#include "gossip/sync/send/serve.h"
#include "tests/core/halted.h"
#include "tests/core/halted_talk.h"

/* Asks n1 in the name of n2 for all events of writer. Returns the last one that n1 sends. */
static uint64_t last_served(struct gossip_node *writer)
{
    struct wire_pull pull = {.request = REQUEST, .events = 100, .size = 65536, .want_count = 1};
    struct wire_part part;
    struct reader message;
    int error = GOSSIP_OK;

    lose_mail();
    pull.wants[0] =
        (struct wire_want){.author = author_of(n1, writer)->stored.id, .first = 1, .last = 100};
    assert_int_equal(serve_pull(n1, peer_of(n1, n2)->number, &pull, &error),
                     GOSSIP_DATAGRAM_ACCEPTED);
    OK(error);
    message = last_sent(n1, n2, MESSAGE_PART);
    assert_true(wire_decode_part(&n1->arena, message.data, message.size, &part));
    return part.run.last;
}

GUARD(member_that_has_left_gets_nothing_new)
{
    halt(2);
    OK(try_publish(n2, &(struct publish_terms){.leaves = true}, 0));
    commit(n2);
    carry(n2, n1, MESSAGE_PART);
    assert_int_equal(peer_of(n1, n2)->left_ms, n1->now_ms);
    put(n1, nullptr);
    assert_int_equal(count_sent(n1, n2, MESSAGE_PART), 0);
    assert_int_equal(last_served(n1), 1);
    assert_int_equal(last_served(n2), 2);
    assert_int_equal(serve_pull(n1, 0,
                                &(struct wire_pull){
                                    .request = REQUEST, .wants = {{zeros, 1, 1}}, .want_count = 1},
                                &(int){}),
                     GOSSIP_DATAGRAM_ACCEPTED);
}

static void write_large_events(size_t count, size_t size)
{
    halt(2);
    n1->lasting.without = WITHOUT_PUSH;
    for (size_t i = 0; i < count; i++) {
        OK(try_publish(n1, nullptr, size));
        commit(n1);
    }
    lose_mail();
}

GUARD(one_pull_brings_all_windows_and_each_event_once)
{
    constexpr int EVENTS = 40;
    constexpr int SIZE = 10000;
    uint64_t pulls;
    uint64_t bytes;

    write_large_events(EVENTS, SIZE);
    pulls = n2->stats.pulls_whole;
    exchange(n2, n1);
    bytes = n2->stats.bytes_received;
    carry(n2, n1, MESSAGE_PULL);
    for (size_t i = 0; i < 1000 && peer_of(n2, n1)->pull.open; i++) {
        pass(n1, 1);
        OK(flows_time(n1));
        carry(n1, n2, ANY_KIND);
        OK(flows_time(n2));
        carry(n2, n1, MESSAGE_ACK);
    }
    assert_int_equal(author_have(author_of(n2, n1)), 1 + EVENTS);
    assert_int_equal(n2->stats.pulls_whole, pulls + 1);
    assert_int_equal(count_sent(n2, n1, MESSAGE_PULL), 0);
    assert_in_range(n2->stats.bytes_received - bytes, EVENTS * SIZE, EVENTS * SIZE * 5 / 4);
}

GUARD(answer_that_goes_at_once_is_one_window_at_most)
{
    static const struct {
        uint32_t size;
        uint32_t events;
        size_t most;
    } cases[] = {
        {UINT32_MAX, 100, GOSSIP_WINDOW_BYTES}, {100000, 100, 100000}, {UINT32_MAX, 2, 60000}};

    write_large_events(30, 60000);
    for (int i = 0; is_case(i, 3); i++) {
        struct wire_pull pull = {.request = REQUEST,
                                 .size = cases[i].size,
                                 .events = cases[i].events,
                                 .wants = {{author_of(n1, n1)->stored.id, 1, 100}},
                                 .want_count = 1};

        batch_start(&n1->batch, &n1->authors);
        serve_pull(n1, 0, &pull, &(int){});
        assert_in_range(n1->batch.datagram_bytes, cases[i].most / 2,
                        (cases[i].most + 60000) * 5 / 4);
    }
}

GUARD(pulls_wait_for_their_limits)
{
    enum {
        FREE,
        FLOWS_AT_ITS_RATE,
        SERVED,
        BATCH_IS_FULL = SERVED,
        HAS_READ_TOO_MUCH,
        PUSHES_WAIT,
        RATE_IS_USED,
        FLOWS_ARE_FULL,
        CASES
    };

    for (int why = 0; is_case(why, CASES); why++) {
        struct wire_pull pull = {.request = why == PUSHES_WAIT ? 0 : REQUEST,
                                 .size = 1,
                                 .events = why == RATE_IS_USED ? 1 : FLOW_PULL_EVENTS};
        struct peer *peer;
        int error = GOSSIP_OK;

        halt(2);
        peer = peer_of(n1, n2);
        flow_of(n1, peer)->pushes = why == PUSHES_WAIT;
        if (why == BATCH_IS_FULL)
            n1->batch.datagram_bytes = 4 * GOSSIP_WINDOW_BYTES;
        if (why == HAS_READ_TOO_MUCH)
            budget_note_read(n1, peer->number, GOSSIP_ANSWERS_BYTES);
        if (why == FLOWS_AT_ITS_RATE || why >= RATE_IS_USED)
            n1->flows.rate_us = (n1->now_ms + 1) * 1000;
        if (why == FLOWS_ARE_FULL)
            n1->flows.bytes = GOSSIP_FLOWS_BYTES;
        assert_int_equal(serve_pull(n1, peer->number, &pull, &error),
                         why < SERVED ? GOSSIP_DATAGRAM_ACCEPTED : GOSSIP_DATAGRAM_LIMITED);
    }
}

GUARD(later_windows_wait_for_the_same_limits)
{
    enum { FREE, BATCH_IS_FULL, HAS_READ_TOO_MUCH, FLOWS_ARE_FULL, CASES };

    for (int why = 0; is_case(why, CASES); why++) {
        struct flow *flow;

        halt(2);
        flow = begin_answer(0);
        send_ack(&(struct ack){.request = REQUEST, .size = ACK_BITS_LEAST / 8});
        flow->rest[flow->rest_count++] = (struct flow_want){.first = 1, .last = 1};
        memcpy(flow->rest[0].author, author_of(n1, n1)->stored.id, GOSSIP_ID_SIZE);
        if (why == BATCH_IS_FULL)
            n1->batch.datagram_bytes = 4 * GOSSIP_WINDOW_BYTES;
        if (why == HAS_READ_TOO_MUCH)
            budget_note_read(n1, flow->peer->number, GOSSIP_ANSWERS_BYTES);
        if (why == FLOWS_ARE_FULL)
            n1->flows.bytes = GOSSIP_FLOWS_BYTES;
        flow->peer->read_bytes *= why == HAS_READ_TOO_MUCH;
        OK(flows_time(n1));
        assert_int_equal(flow->rest_count, why != FREE);
        assert_int_equal(flow->peer->read_bytes > 0, why == FREE || why == HAS_READ_TOO_MUCH);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        GUARD_TEST(member_that_has_left_gets_nothing_new),
        GUARD_TEST(one_pull_brings_all_windows_and_each_event_once),
        GUARD_TEST(answer_that_goes_at_once_is_one_window_at_most),
        GUARD_TEST(pulls_wait_for_their_limits),
        GUARD_TEST(later_windows_wait_for_the_same_limits),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
