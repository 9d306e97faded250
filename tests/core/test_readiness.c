/*
 * Whether a node has its values: the weight of each peer, and the verdict. Each case tests one
 * condition, in a halted world (halted.h).
 */
#include "cmd/sim/world/world_state.h"
#include "gossip/members/holdings.h"
#include "gossip/sync/readiness.h"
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
        {{TOLD, .is_stuck = true, .differs = true, .has_lossy_link = true}, PEER_STUCK},
        {{TOLD, .is_stuck = true, .differs = true, .awaits_mending = true}, PEER_AHEAD},
    };
#undef TOLD

    for (int i = 0; is_case(i, sizeof(cases) / sizeof(cases[0])); i++)
        assert_int_equal(readiness_weigh(&cases[i].facts), cases[i].weight);
}

GUARD(verdict_names_its_rule)
{
    halt(2);
    assert_int_equal(n1->readiness.reason, SETTLED_ALL_REACHED);
    put(n2, NULL);
    lose_mail();
    peer_of(n1, n2)->goal.reached = 0;
    n1->readiness.supply = SUPPLY_SO_FAR;
    exchange(n1, n2);
    OK(readiness_time(n1));
    assert_int_equal(n1->readiness.reason, LACKING_PEER_AHEAD);
}

/* n1 has started, and is in step with n3. The events of n2 do not come. */
GUARD(fork_is_no_empty_promise)
{
    enum { NO_FORK, SMALLER_SIDE, OLD_OWN_FORK, OWN_FORK, NEW_FORK, CASES };

    for (int why = 0; is_case(why, CASES); why++) {
        struct peer *peer;

        halt(3);
        peer = peer_of(n1, n2);
        put(n2, NULL);
        peer->goal.reached = 0;
        for (unsigned i = 0; i < 5; i++) {
            lose_mail();
            pass(n1, STORY_MINUTE_MS);
            exchange(n1, n2);
        }
        if (why != NO_FORK)
            holdings_note_difference(
                n1, peer,
                (struct gossip_dot){
                    author_of(n1, why == OWN_FORK || why == OLD_OWN_FORK ? n1 : n2)->stored.number,
                    2});
        pass(n1, why == NEW_FORK ? 0 : (why == OLD_OWN_FORK ? 31 : 5) * STORY_MINUTE_MS);
        n1->readiness.supply = SUPPLY_LACKING;
        OK(readiness_time(n1));
        assert_int_equal(n1->readiness.supply, why >= OWN_FORK ? SUPPLY_LACKING : SUPPLY_SETTLED);
    }
}

/* n2 and a member behind it are beyond a fork, n3 is in step, and one more member shows nothing. */
GUARD(only_reached_members_outvote_a_fork)
{
    enum { CONFIRMED_TO_N3, ONLY_HEARD_BY_N3, SHOWS_NOTHING, ONE_MORE_IS_UNSEEN, CASES };

    for (int why = 0; is_case(why, CASES); why++) {
        struct peer *peer;

        halt(3);
        peer = peer_of(n1, n2);
        put(n2, NULL);
        peer->goal.reached = 0;
        for (unsigned i = 0; i < 5; i++) {
            lose_mail();
            pass(n1, STORY_MINUTE_MS);
            exchange(n1, n2);
        }
        holdings_note_difference(n1, peer,
                                 (struct gossip_dot){author_of(n1, n2)->stored.number, 2});
        pass(n1, 5 * STORY_MINUTE_MS);
        for (uint8_t i = 2; i < 4; i++) {
            add_member(n1, i, 0);
            n1->peers.items[i]->reported.fresh_ms = UINT64_MAX;
        }
        if (why == ONE_MORE_IS_UNSEEN)
            add_member(n1, 4, 0);
        n1->peers.items[2]->reported.informant = peer->number;
        n1->peers.items[3]->reported.informant = why == SHOWS_NOTHING ? 2 : peer_of(n1, n3)->number;
        if (why != ONLY_HEARD_BY_N3)
            OK(gossip_vclock_set(&n1->peers.items[3]->holdings.clock,
                                 author_of(n1, n2)->stored.number, 1));
        n1->readiness.supply = SUPPLY_LACKING;
        OK(readiness_time(n1));
        assert_int_equal(n1->readiness.supply,
                         why == CONFIRMED_TO_N3 ? SUPPLY_SETTLED : SUPPLY_LACKING);
    }
}

GUARD(first_node_stops_serving_at_an_answer_with_more)
{
    halt(2);
    put(n2, NULL);
    lose_mail();
    peer_of(n1, n2)->goal.reached = 0;
    peer_of(n1, n2)->stage = FILL_UNKNOWN;
    n1->readiness = (struct readiness){FILL_NEW, FILL_NEW, SUPPLY_SO_FAR};
    exchange(n1, n2);
    OK(readiness_time(n1));
    assert_int_equal(n1->readiness.supply, SUPPLY_LACKING);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        GUARD_TEST(each_fact_has_its_weight),
        GUARD_TEST(verdict_names_its_rule),
        GUARD_TEST(fork_is_no_empty_promise),
        GUARD_TEST(only_reached_members_outvote_a_fork),
        GUARD_TEST(first_node_stops_serving_at_an_answer_with_more),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
