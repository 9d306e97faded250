/* What a writer can ask of its forwarder. Each case tests one rule, in a halted world (halted.h).
 */
#include "gossip/sync/send/forwarder.h"
#include "tests/core/halted.h"

/* n2 asks n1 to take a step for the events of author, from the first one on. */
static void ask(enum forward_step step, const struct gossip_node *author)
{
    OK(forwarder_answer(n1, peer_of(n1, n2),
                        (struct forward_message){step, author_of(n1, author)->stored.id, 1}));
}

static bool is_leased(const struct gossip_node *author)
{
    return forwarder_is_asked(n1, peer_of(n1, n2),
                              authors_find(&n1->authors, author_of(n1, author)->stored.id));
}

static bool takes_request(void)
{
    return forwarder_take_request(n1, &(uint32_t){}, &(uint64_t){});
}

GUARD(lease_ends_by_itself_and_at_another_question)
{
    halt(3);
    ask(FORWARD_PASS, n2);
    assert_true(is_leased(n2));
    pass(n1, STORY_MINUTE_MS);
    assert_false(is_leased(n2));
    ask(FORWARD_PASS, n2);
    ask(FORWARD_OFFER, n2);
    assert_false(is_leased(n2));
}

GUARD(peer_can_ask_only_for_its_own_events)
{
    halt(3);
    ask(FORWARD_PASS, n3);
    assert_false(is_leased(n3));
    assert_false(takes_request());
}

GUARD(new_leases_push_no_event_twice)
{
    halt(3);
    ask(FORWARD_PASS, n2);
    assert_true(takes_request());
    ask(FORWARD_OFFER, n2);
    ask(FORWARD_PASS, n2);
    assert_false(takes_request());
}

GUARD(train_ends_no_lease)
{
    static const uint8_t name[GOSSIP_ID_SIZE] = {1};

    halt(3);
    ask(FORWARD_PASS, n2);
    OK(forwarder_answer(n1, peer_of(n1, n2), (struct forward_message){FORWARD_OFFER, name}));
    assert_true(is_leased(n2));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        GUARD_TEST(lease_ends_by_itself_and_at_another_question),
        GUARD_TEST(peer_can_ask_only_for_its_own_events),
        GUARD_TEST(new_leases_push_no_event_twice),
        GUARD_TEST(train_ends_no_lease),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
