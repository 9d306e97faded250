/*
 * Whether a node has its values: the weight of each peer, and the verdict. Each case tests one
 * condition, in a halted world (halted.h).
 */
#include "cmd/lab/sim/world/world_state.h"
#include "gossip/members/holdings.h"
#include "gossip/sync/progress/readiness.h"
#include "tests/core/halted.h"

GUARD(each_fact_has_its_weight)
{
#define TOLD .has_answered = true, .told_stage = true
    static const struct {
        struct peer_facts facts;
        enum peer_weight weight;
    } cases[] = {
        {{.told_stage = true}, PEER_AWAITED},
        {{TOLD}, PEER_AHEAD},
        {{TOLD, .is_reached = true}, PEER_REACHED},
        {{.is_limited_and_late = true}, PEER_IGNORED},
        {{TOLD, .is_limited_and_late = true}, PEER_IGNORED},
        {{TOLD, .is_limited_and_late = true, .is_reached = true}, PEER_REACHED},
        {{.has_answered = true, .is_limited_and_late = true, .is_reached = true}, PEER_IGNORED},
        {{.has_answered = true, .is_reached = true}, PEER_REACHED},
        {{.has_answered = true, .owes_stage = true}, PEER_AWAITED},
        {{.has_answered = true, .owes_stage = true, .showed_events = true}, PEER_AHEAD},
        {{.has_answered = true, .owes_stage = true, .showed_events = true, .is_reached = true},
         PEER_AWAITED},
        {{TOLD, .is_stuck = true}, PEER_STUCK},
        {{TOLD, .is_stuck = true, .showed_floor = true}, PEER_AHEAD},
        {{TOLD, .is_stuck = true, .has_lossy_link = true}, PEER_AHEAD},
    };
#undef TOLD

    for (int i = 0; is_case(i, sizeof(cases) / sizeof(cases[0])); i++)
        assert_int_equal(readiness_weigh(&cases[i].facts), cases[i].weight);
}

GUARD(verdict_names_its_rule)
{
    halt(2);
    assert_int_equal(n1->readiness.reason, SETTLED_ALL_REACHED);
    put(n2, nullptr);
    lose_mail();
    peer_of(n1, n2)->goal.reached = 0;
    n1->readiness.supply = SUPPLY_SO_FAR;
    exchange(n1, n2);
    OK(readiness_time(n1));
    assert_int_equal(n1->readiness.reason, LACKING_PEER_AHEAD);
}

/* n1 has started, and lacks an event of its only peer. */
GUARD(peer_on_another_branch_counts_as_not_answering)
{
    enum { OWN_FORK, ITS_FORK, PRUNED_FORK, NO_FORK, NEVER_COMPLETE, CASES };

    for (int why = 0; is_case(why, CASES); why++) {
        struct peer *peer;

        halt(2);
        peer = peer_of(n1, n2);
        put(n2, nullptr);
        lose_mail();
        peer->goal.reached = 0;
        pass(n1, STORY_MINUTE_MS);
        exchange(n1, n2);
        if (why == PRUNED_FORK)
            peer->holdings.gap = (struct peer_gap){.state = GOSSIP_GAP_FORKED, .seq = 2};
        else if (why != NO_FORK)
            holdings_note_difference(
                n1, peer,
                (struct gossip_dot){author_of(n1, why == OWN_FORK ? n1 : n2)->stored.number, 2});
        if (why == NEVER_COMPLETE)
            n1->readiness.stage = n1->readiness.saved = FILL_BEGUN;
        n1->readiness.supply = SUPPLY_LACKING;
        OK(readiness_time(n1));
        assert_int_equal(n1->readiness.supply, why < NO_FORK ? SUPPLY_SO_FAR : SUPPLY_LACKING);
    }
}

GUARD(first_node_stops_serving_at_an_answer_with_more)
{
    halt(2);
    put(n2, nullptr);
    lose_mail();
    peer_of(n1, n2)->goal.reached = 0;
    peer_of(n1, n2)->stage = FILL_UNKNOWN;
    n1->readiness = (struct readiness){FILL_NEW, FILL_NEW, SUPPLY_SO_FAR};
    exchange(n1, n2);
    OK(readiness_time(n1));
    assert_int_equal(n1->readiness.supply, SUPPLY_LACKING);
}

GUARD(narrow_peer_is_awaited_although_nothing_comes)
{
    for (int is_narrow = 0; is_case(is_narrow, 2); is_narrow++) {
        struct peer *peer;

        halt(2);
        peer = peer_of(n1, n2);
        put(n2, nullptr);
        peer->goal.reached = 0;
        for (int i = 0; i < 100; i++) {
            pass(n1, STORY_SECOND_MS);
            pass(n2, STORY_SECOND_MS);
            lose_mail();
            exchange(n1, n2);
        }
        peer->answers = peer->exchanges;
        peer->fitness = (struct fitness){.level = is_narrow ? FITNESS_NARROW : FITNESS_WIDE,
                                         .said_ms = n1->now_ms};
        n1->readiness.supply = SUPPLY_LACKING;
        OK(readiness_time(n1));
        assert_int_equal(n1->readiness.reason == LACKING_PEER_AHEAD, is_narrow);
    }
}

GUARD(store_above_its_limit_judges_a_delete_without_its_values_unless_asked_not_to)
{
    for (int is_complete = 0; is_case(is_complete, 2); is_complete++) {
        const struct publish_terms terms = {.key = "k",
                                            .deletes = true,
                                            .is_conditional = true,
                                            .acts_on_values = true,
                                            .needs_values = is_complete};

        halt(2);
        n1->readiness.supply = SUPPLY_LACKING;
        assert_false(readiness_may_judge(n1, &terms));
        n1->space.soft_limit = 1;
        n1->space.is_at_limit = true;
        assert_int_equal(readiness_may_judge(n1, &terms), !is_complete);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        GUARD_TEST(narrow_peer_is_awaited_although_nothing_comes),
        GUARD_TEST(each_fact_has_its_weight),
        GUARD_TEST(store_above_its_limit_judges_a_delete_without_its_values_unless_asked_not_to),
        GUARD_TEST(verdict_names_its_rule),
        GUARD_TEST(peer_on_another_branch_counts_as_not_answering),
        GUARD_TEST(first_node_stops_serving_at_an_answer_with_more),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
