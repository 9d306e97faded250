/* Which forwarder a writer chooses, and when it gives that up. Each case tests one rule, in a
 * halted world (halted.h). */
#include <arpa/inet.h>

#include "gossip/sync/send/candidates.h"
#include "gossip/sync/send/forward.h"
#include "gossip/sync/send/forwarder.h"
#include "gossip/sync/send/neighbours.h"
#include "gossip/sync/send/spread.h"
#include "tests/core/halted_far.h"

GUARD(narrow_writer_sends_one_copy_to_the_wide_peer)
{
    halt_with_office();
    put(n1, nullptr);
    assert_ptr_equal(node_forwarder(n1), peer_of(n1, n2));
    assert_int_equal(count_sent(n1, n2, MESSAGE_LIGHT_PASS), 1);
    assert_int_equal(count_sent(n1, nullptr, MESSAGE_LIGHT_PUSH), 0);
}

GUARD(node_without_peers_tells_of_no_limit_on_its_pushes)
{
    halt_with_office();
    put(n1, nullptr);
    for (size_t i = 0; i < n1->peers.count; i++) {
        assert_int_equal(spread_limit(n1), PUSH_QUICKER);
        n1->peers.items[i]->state = GOSSIP_PEER_SILENT;
    }
    assert_int_equal(spread_limit(n1), PUSH_TO_ALL);
}

GUARD(peer_with_the_same_line_is_no_forwarder)
{
    halt_with_office();
    tell_rate(n2, NARROW_RATE);
    put(n1, nullptr);
    assert_null(node_forwarder(n1));
}

GUARD(forwarder_that_keeps_an_event_is_left_within_five_seconds)
{
    halt_with_office();
    put(n1, nullptr);
    carry(n1, n2, MESSAGE_LIGHT_PASS);
    commit(n2);
    carry(n2, n1, MESSAGE_ACK);
    lose_mail();
    for (int i = 0; i < 50 && count_sent(n1, n3, MESSAGE_LIGHT_PUSH) == 0; i++) {
        struct gossip_node *others[] = {n3, n4};

        pass(n1, STORY_SECOND_MS / 10);
        commit(n1);
        for (size_t j = 0; j < 2; j++) {
            carry(n1, others[j], MESSAGE_FORWARD);
            carry(others[j], n1, MESSAGE_FORWARD);
        }
    }
    assert_int_equal(count_sent(n1, n3, MESSAGE_LIGHT_PUSH), 1);
    assert_true(peer_of(n1, n2)->forward.barred_ms > n1->now_ms);
}

GUARD(peer_that_fails_is_passed_over_for_ever_longer_times)
{
    uint64_t before_ms = 0;

    halt_with_office();
    tell_rate(n3, 100 * NARROW_RATE);
    for (int i = 0; i < 5; i++) {
        struct peer *liar = peer_of(n1, n2);

        candidates_bar(n1, liar);
        assert_true(liar->forward.barred_ms - n1->now_ms >= 2 * before_ms);
        before_ms = liar->forward.barred_ms - n1->now_ms;
        assert_ptr_equal(candidates_find_forwarder(n1), peer_of(n1, n3));
    }
}

/* n1 hands an event to n2, which passes it on, and the monitor confirms it. */
static void forward_one(void)
{
    struct gossip_node *others[] = {n3, n4};

    put(n1, nullptr);
    assert_ptr_equal(node_forwarder(n1), peer_of(n1, n2));
    carry(n1, n2, MESSAGE_LIGHT_PASS);
    commit(n2);
    carry(n2, n1, MESSAGE_ACK);
    pass(n1, forward_deadline(n1) - n1->now_ms);
    OK(forward_time(n1));
    for (size_t i = 0; i < 2; i++) {
        carry(n2, others[i], MESSAGE_LIGHT_PUSH);
        commit(others[i]);
        if (n1->forwarding.monitor == peer_of(n1, others[i])) {
            carry(n1, others[i], MESSAGE_FORWARD);
            carry(others[i], n1, MESSAGE_FORWARD);
        }
    }
    assert_int_equal(n1->forwarding.state, FORWARDING_IDLE);
    lose_mail();
}

GUARD(only_two_peers_that_have_just_been_left_out_end_the_forwarding)
{
    enum { LEFT_OUT, ONE_PEER, TOO_SOON, TOO_LATE, HAVE_ALL, CASES };

    for (int why = 0; is_case(why, CASES); why++) {
        uint64_t have;

        halt_with_office();
        forward_one();
        have = n1->forwarding.confirmed - (why != HAVE_ALL);
        peer_of(n1, n3)->near_ms = peer_of(n1, n4)->near_ms = 2 * FAR_MS;
        n1->forwarding.monitor->near_ms = FAR_MS;
        pass(n1, why == TOO_SOON ? 1 : why == TOO_LATE ? STORY_MINUTE_MS : STORY_SECOND_MS);
        forward_note_lack(n1, peer_of(n1, n3), n1->self, have);
        forward_note_lack(n1, peer_of(n1, why == ONE_PEER ? n3 : n4), n1->self, have);
        assert_int_equal(forward_take_failed(n1), why == LEFT_OUT ? have + 1 : 0);
        assert_int_equal(peer_of(n1, n2)->forward.barred_ms, 0);
    }
}

/* Else outages of other peers would add up over weeks, and so would the pauses. */
GUARD(good_work_on_single_events_ends_a_row_of_failures)
{
    halt_with_office();
    n1->forwarding.failures = 1;
    n1->forwarding.good_ticks = 8;
    for (int i = 0; i < 2; i++) {
        assert_int_equal(n1->forwarding.failures, 1);
        forward_one();
    }
    assert_int_equal(n1->forwarding.failures, 0);
}

GUARD(paid_line_does_not_serve_what_the_forwarder_is_passing_on)
{
    for (int is_paid = 0; is_case(is_paid, 2); is_paid++) {
        uint64_t seq;

        halt_with_office();
        n1->options.flags |= is_paid ? GOSSIP_SINGLE_COPY : 0;
        put(n1, nullptr);
        seq = n1->forwarding.handed;
        assert_ptr_equal(node_forwarder(n1), peer_of(n1, n2));
        assert_false(forward_withholds(n1, peer_of(n1, n2), n1->self, seq));
        assert_int_equal(forward_withholds(n1, peer_of(n1, n3), n1->self, seq), is_paid);
    }
}

/* A forwarder that leaves that peer out would not check it either. */
GUARD(peer_after_the_forwarder_is_its_monitor_although_another_is_nearer)
{
    halt_with_office();
    n1->forwarding.state = FORWARDING_IDLE;
    for (size_t i = 0; i < n1->peers.count; i++) {
        struct peer *peer = n1->peers.items[i];

        n1->forwarding.forwarder = peers_before(&n1->peers, peer->certificate.key);
        peer->near_ms = 2 * FAR_MS;
        assert_ptr_equal(candidates_find_monitor(n1), peer);
        peer->near_ms = FAR_MS;
    }
}

/* n2 forwards for n1, and n3 has answered one of its pushes with a prune. */
GUARD(forwarder_heeds_the_prune_of_a_peer_behind_the_writers_router)
{
    static const struct {
        const char *writer;
        const char *peer;
        bool has_pruned;
        bool is_left_out;
    } cases[] = {
        {"::ffff:192.0.2.1", "::ffff:192.0.2.1", true, true},
        {"::ffff:192.0.2.1", "::ffff:192.0.2.1", false, false},
        {"::ffff:192.0.2.1", "::ffff:192.0.2.3", true, false},
        {"2001:db8:0:1::1", "2001:db8:0:1:8000::3", true, true},
        {"2001:db8:0:1::1", "2001:db8:0:2::3", true, false},
        {"fd00::1", "fd00::3", true, false},
    };

    for (int i = 0; is_case(i, sizeof(cases) / sizeof(*cases)); i++) {
        const uint8_t *author;
        uint64_t boxes;

        halt(4);
        author = author_of(n2, n1)->stored.id;
        forwarder_note_pass(n2, peer_of(n2, n1), author, UINT32_MAX);
        if (cases[i].has_pruned) {
            OK(neighbours_send(n3, peer_of(n3, n2)->number,
                               &(struct wire_spread){.prune = author}));
            assert_int_equal(carry(n3, n2, MESSAGE_SPREAD), GOSSIP_DATAGRAM_ACCEPTED);
        }
        put(n1, nullptr);
        assert_int_equal(carry(n1, n2, MESSAGE_PART), GOSSIP_DATAGRAM_ACCEPTED);
        assert_int_equal(inet_pton(AF_INET6, cases[i].writer, peer_of(n2, n1)->address.ip), 1);
        assert_int_equal(inet_pton(AF_INET6, cases[i].peer, peer_of(n2, n3)->address.ip), 1);
        boxes = peer_of(n2, n3)->counter;
        OK(spread_push(n2));
        assert_int_equal(count_sent(n2, n4, MESSAGE_PART), 1);
        assert_int_equal(peer_of(n2, n3)->counter - boxes, !cases[i].is_left_out);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        GUARD_TEST(narrow_writer_sends_one_copy_to_the_wide_peer),
        GUARD_TEST(node_without_peers_tells_of_no_limit_on_its_pushes),
        GUARD_TEST(peer_with_the_same_line_is_no_forwarder),
        GUARD_TEST(forwarder_that_keeps_an_event_is_left_within_five_seconds),
        GUARD_TEST(peer_that_fails_is_passed_over_for_ever_longer_times),
        GUARD_TEST(only_two_peers_that_have_just_been_left_out_end_the_forwarding),
        GUARD_TEST(good_work_on_single_events_ends_a_row_of_failures),
        GUARD_TEST(paid_line_does_not_serve_what_the_forwarder_is_passing_on),
        GUARD_TEST(peer_after_the_forwarder_is_its_monitor_although_another_is_nearer),
        GUARD_TEST(forwarder_heeds_the_prune_of_a_peer_behind_the_writers_router),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
