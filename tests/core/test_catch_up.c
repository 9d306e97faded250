/*
 * When a node has caught up with a peer. Each case tests one condition, in a halted world
 * (halted.h).
 */
#include "cmd/lab/sim/world/world_state.h"
#include "gossip/sync/exchange.h"
#include "gossip/sync/progress/catch_up.h"
#include "tests/core/halted.h"
#include "tests/core/halted_talk.h"

GUARD(node_has_caught_up_only_with_all_that_was_listed_after_the_mark)
{
    struct peer *peer;
    uint64_t mark;

    halt(2);
    peer = peer_of(n1, n2);
    OK(exchange_begin(n1, peer->number));
    carry(n1, n2, MESSAGE_DIGEST);
    put(n2, nullptr);
    mark = catch_up_mark(n1);
    carry(n2, n1, MESSAGE_DIGEST);
    assert_false(catch_up_pursue(n1, peer, mark));
    assert_true(peer_wants_exchange(peer));
    n1->goals.has_caught_up = false;
    exchange(n1, n2);
    assert_false(catch_up_pursue(n1, peer, mark));
    assert_false(n1->goals.has_caught_up);
    carry(n2, n1, MESSAGE_PART);
    assert_true(catch_up_pursue(n1, peer, mark));
    assert_true(n1->goals.has_caught_up);
    mark = catch_up_mark(n1);
    assert_false(catch_up_pursue(n1, peer, mark));
    exchange(n1, n2);
    assert_true(catch_up_pursue(n1, peer, mark));
}

GUARD(lists_of_a_goal_must_leave_no_hole)
{
    enum { WHOLE, HOLE, NO_LIST, RESTARTED, WITHOUT_END, OLDER_ANSWER, CASES };
    static const uint8_t ids[3][GOSSIP_ID_SIZE] = {{1}, {2}, {3}};

    for (int why = 0; is_case(why, CASES); why++) {
        struct wire_list rest = {.present = why != NO_LIST, .first = ids[why == HOLE ? 2 : 1]};
        struct peer *peer;
        uint64_t mark;

        halt(2);
        peer = peer_of(n1, n2);
        mark = catch_up_mark(n1);
        peer->rings->marks[0] = mark + 1;
        peer->rings->marks[1] = mark + (why != OLDER_ANSWER);
        peer->in_step = false;
        OK(catch_up_note_answer(n1, peer, 0, &(struct wire_list){.present = true, .last = ids[1]}));
        OK(catch_up_note_answer(n1, peer, 0, &(struct wire_list){.present = true, .last = ids[0]}));
        assert_false(catch_up_pursue(n1, peer, mark));
        peer->boot_id += why == RESTARTED;
        if (why == WITHOUT_END) {
            peer->goal.count = GOSSIP_CONTEXT_ENTRIES_MAX + 1;
            peer->goal.events = calloc(peer->goal.count, sizeof(*peer->goal.events));
            assert_non_null(peer->goal.events);
            peer->goal.events[GOSSIP_CONTEXT_ENTRIES_MAX].seq = 1;
        }
        OK(catch_up_note_answer(n1, peer, 1, &rest));
        assert_int_equal(peer->goal.is_listed, why == WHOLE);
        assert_int_equal(catch_up_pursue(n1, peer, mark), why == WHOLE);
    }
}

GUARD(goal_is_reached_over_several_lists)
{
    struct peer *peer;
    uint64_t mark;

    halt(2);
    peer = peer_of(n1, n2);
    n2->lasting.without = WITHOUT_PUSH;
    for (size_t i = 0; i < 70; i++) {
        n2->amnesia.evidence = GOSSIP_EVIDENCE_SIDE;
        put(n2, nullptr);
    }
    lose_mail();
    mark = catch_up_mark(n1);
    assert_false(catch_up_pursue(n1, peer, mark));
    for (size_t i = 0; i < 4 && !(peer->goal.is_listed && peer->goal.mark == mark); i++) {
        peer_of(n2, n1)->list_place = 0;
        exchange(n1, n2);
    }
    assert_true(peer->goal.is_listed);
    assert_in_range(peer->goal.count, 70, 75);

    /* The list may be asked for from past the last author. */
    peer->goal.is_listed = false;
    memset(peer->goal.listed, 0xff, GOSSIP_ID_SIZE);
    exchange(n1, n2);
    assert_true(peer->goal.is_listed);
}

GUARD(broken_list_reaches_no_goal)
{
    uint64_t mark;

    halt(2);
    mark = catch_up_mark(n1);
    assert_int_equal(answer_with((struct wire_list){.present = true, .entries = {zeros, 3}},
                                 (struct wire_list){}),
                     GOSSIP_DATAGRAM_MALFORMED);
    assert_false(catch_up_pursue(n1, peer_of(n1, n2), mark));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        GUARD_TEST(node_has_caught_up_only_with_all_that_was_listed_after_the_mark),
        GUARD_TEST(lists_of_a_goal_must_leave_no_hole),
        GUARD_TEST(goal_is_reached_over_several_lists),
        GUARD_TEST(broken_list_reaches_no_goal),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
