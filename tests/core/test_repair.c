/* How a node asks for what has not come. Each case tests one rule, in a halted world (halted.h). */
#include "gossip/sync/fetch/repair.h"
#include "tests/core/halted.h"

/* n1 holds an event of n2 back, whose cause was written by n3. */
static void hold_event(void)
{
    halt(3);
    put(n3, nullptr);
    carry(n3, n2, MESSAGE_PART);
    commit(n2);
    lose_mail();
    put(n2, nullptr);
    assert_int_equal(carry(n2, n1, MESSAGE_PART), GOSSIP_DATAGRAM_ACCEPTED);
    lose_mail();
}

/* Returns how long the next repair has waited. Its pull gets no answer. */
static uint64_t repair(void)
{
    uint64_t pause_ms = repair_deadline(n1) - n1->now_ms;

    pass(n1, pause_ms);
    OK(repair_time(n1));
    peer_of(n1, n2)->pull.open = false;
    return pause_ms;
}

GUARD(sender_is_asked_after_some_milliseconds)
{
    hold_event();
    OK(repair_time(n1));
    assert_int_equal(count_sent(n1, nullptr, MESSAGE_PULL), 0);
    assert_in_range(repair(), 1, 100);
    assert_int_equal(count_sent(n1, n2, MESSAGE_PULL), 1);
    assert_int_equal(count_sent(n1, n3, MESSAGE_PULL), 0);
}

GUARD(pause_doubles_up_to_a_bound)
{
    hold_event();
    repair();
    for (uint64_t seconds = 1; seconds <= 64; seconds *= 2)
        assert_int_equal(repair(), (seconds < 16 ? seconds : 16) * STORY_SECOND_MS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        GUARD_TEST(sender_is_asked_after_some_milliseconds),
        GUARD_TEST(pause_doubles_up_to_a_bound),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
