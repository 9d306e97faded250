/* What nodes believe of each other's lines. Each case tests one rule, in a halted world (halted.h).
 */
#include "tests/core/halted_far.h"

GUARD(rate_is_optional_and_bounded)
{
    constexpr int WITHOUT = 2 + GOSSIP_ID_SIZE + 8;
    uint8_t message[WITHOUT + 4] = {FORWARD_ANSWER + FORWARD_OFFER, FITNESS_WIDE};

    halt_far();
    put_fixed(message + WITHOUT, UINT32_MAX, 4);
    assert_int_equal(tell(n2, n1, MESSAGE_FORWARD, message, sizeof(message)),
                     GOSSIP_DATAGRAM_ACCEPTED);
    assert_int_equal(peer_of(n1, n2)->fitness.rate, RATE_WIDE);
    assert_int_equal(tell(n2, n1, MESSAGE_FORWARD, message, WITHOUT), GOSSIP_DATAGRAM_ACCEPTED);
    assert_int_equal(peer_of(n1, n2)->fitness.rate, 0);
    assert_int_equal(tell(n2, n1, MESSAGE_FORWARD, message, WITHOUT - 1),
                     GOSSIP_DATAGRAM_MALFORMED);
}

GUARD(only_twice_the_rate_outranks)
{
    halt_far();
    tell_rate(n2, 20000);
    tell_rate(n3, 39000);
    tell_rate(n4, 80000);
    assert_false(fitness_outranks(n1, peer_of(n1, n3), peer_of(n1, n2)));
    assert_true(fitness_outranks(n1, peer_of(n1, n4), peer_of(n1, n3)));
    assert_false(fitness_outranks(n1, peer_of(n1, n3), peer_of(n1, n4)));
}

GUARD(peer_that_ignores_questions_is_left_alone)
{
    unsigned asked = 0;

    halt_far();
    for (; asked < 100 && fitness_is_worth_asking(n1, peer_of(n1, n2)); asked++) {
        OK(fitness_ask(n1, peer_of(n1, n2)));
        pass(n1, STORY_SECOND_MS);
    }
    assert_int_equal(asked, 4);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        GUARD_TEST(rate_is_optional_and_bounded),
        GUARD_TEST(only_twice_the_rate_outranks),
        GUARD_TEST(peer_that_ignores_questions_is_left_alone),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
