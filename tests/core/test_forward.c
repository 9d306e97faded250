/* Which forwarder a writer chooses, and when it gives that up. Each case tests one rule, in a
 * halted world (halted.h). */
#include "gossip/sync/candidates.h"
#include "gossip/sync/forward.h"
#include "tests/core/halted_far.h"

GUARD(narrow_writer_sends_one_copy_to_the_wide_peer)
{
    halt_with_office();
    put(n1, NULL);
    assert_ptr_equal(node_forwarder(n1), peer_of(n1, n2));
    assert_int_equal(count_sent(n1, n2, MESSAGE_LIGHT_PASS), 1);
    assert_int_equal(count_sent(n1, NULL, MESSAGE_LIGHT_PUSH), 0);
}

GUARD(peer_with_the_same_line_is_no_forwarder)
{
    halt_with_office();
    tell_rate(n2, NARROW_RATE);
    put(n1, NULL);
    assert_null(node_forwarder(n1));
}

GUARD(forwarder_that_keeps_an_event_is_left_within_five_seconds)
{
    halt_with_office();
    put(n1, NULL);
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

int main(void)
{
    const struct CMUnitTest tests[] = {
        GUARD_TEST(narrow_writer_sends_one_copy_to_the_wide_peer),
        GUARD_TEST(peer_with_the_same_line_is_no_forwarder),
        GUARD_TEST(forwarder_that_keeps_an_event_is_left_within_five_seconds),
        GUARD_TEST(peer_that_fails_is_passed_over_for_ever_longer_times),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
