/* Which peer is asked for an author. Each case tests one rule, in a halted world (halted.h). */
#include "gossip/sync/fetch/claims.h"
#include "tests/core/halted_far.h"

static bool is_allowed(const struct gossip_node *other)
{
    return claims_allow(n1, peer_of(n1, other), author_of(n1, n2)->stored.id);
}

/* n1 has asked n2 for its new event. */
static struct peer *claim(void)
{
    halt_far();
    put(n2, nullptr);
    lose_mail();
    exchange(n1, n2);
    assert_true(peer_of(n1, n2)->pull.open);
    return peer_of(n1, n2);
}

GUARD(one_peer_is_asked_until_its_promise_ends)
{
    claim();
    assert_false(is_allowed(n3));
    pass(n1, claims_until_ms(author_of(n1, n2)) - n1->now_ms + 1);
    assert_true(is_allowed(n3));
}

GUARD(broken_promise_frees_the_author_at_once)
{
    struct peer *source = claim();

    assert_false(is_allowed(n3));
    source->pull.open = false;
    claims_end(n1, source);
    assert_true(peer_wants_exchange(peer_of(n1, n3)));
    assert_true(is_allowed(n3));
}

/* n2 sends at the rate that it has told, and n3 has told this one. */
static struct peer *claim_narrow(uint64_t rate)
{
    struct peer *source = claim();

    tell_rate(n2, NARROW_RATE);
    tell_rate(n3, rate);
    source->promise.race.rate = NARROW_RATE;
    source->least_ms = FAR_MS; /* The exchange by hand has taken no time. */
    return source;
}

GUARD(only_a_much_faster_peer_may_challenge_a_source)
{
    enum { FASTER, HARDLY_FASTER, BARRED, FAR_AND_UNTOLD, CASES };

    for (int why = 0; is_case(why, CASES); why++) {
        claim_narrow(why == HARDLY_FASTER ? 3 * NARROW_RATE / 2 : 10 * NARROW_RATE);
        peer_of(n1, n3)->promise.challenge.barred_ms = why == BARRED ? n1->now_ms + 1 : 0;
        peer_of(n1, n3)->near_ms = STORY_SECOND_MS;
        if (why == FAR_AND_UNTOLD)
            peer_of(n1, n3)->fitness.rate = 0;
        assert_int_equal(is_allowed(n3), why == FASTER);
    }
}

/* Nodes of 0.6.0 tell no rate. */
GUARD(source_is_judged_by_what_it_sends_if_the_own_line_has_room)
{
    enum { UNTOLD, TOO_HIGH, BOTH_UNTOLD_APART, JUST_BEGUN, OWN_LINE, BOTH_UNTOLD, CASES };

    for (int why = 0; is_case(why, CASES); why++) {
        bool are_untold = why == BOTH_UNTOLD || why == BOTH_UNTOLD_APART;
        struct peer *source = claim_narrow(are_untold ? 0 : 10 * NARROW_RATE);

        source->fitness.rate = why == UNTOLD || are_untold ? 0 : RATE_WIDE;
        peer_of(n1, n3)->least_ms = why == BOTH_UNTOLD_APART ? 2 * FAR_MS : FAR_MS + 10;
        source->near_ms = FAR_MS;
        source->pull.begun_ms -= why == JUST_BEGUN ? 0 : 10 * STORY_SECOND_MS;
        uplink_note_gauged(n1, why == OWN_LINE ? NARROW_RATE : 10 * NARROW_RATE);
        assert_int_equal(is_allowed(n3), why < JUST_BEGUN);
    }
}

/* Lets n3 challenge, so long after its bar has ended. Returns for how long it is barred then. */
static uint64_t challenge_after(uint64_t calm_ms)
{
    struct challenge_entry *challenge = &peer_of(n1, n3)->promise.challenge;

    challenge->barred_ms = n1->now_ms - calm_ms;
    assert_true(is_allowed(n3));
    assert_true(is_allowed(n3)); /* For a further author. */
    challenge->warm_ms = n1->now_ms;
    assert_false(is_allowed(n3));
    return challenge->barred_ms - n1->now_ms;
}

/* It may have lied about its rate. */
GUARD(challenger_that_does_not_win_waits_ever_longer)
{
    const struct peer *source = claim_narrow(100 * NARROW_RATE);
    uint64_t first_ms = challenge_after(0);

    for (int i = 1; i < 5; i++)
        assert_int_equal(challenge_after(0), first_ms << i);
    assert_true(source->pull.open);
    assert_int_equal(challenge_after(STORY_HOUR_MS), first_ms);
}

GUARD(challenger_that_turns_us_away_is_barred)
{
    claim_narrow(100 * NARROW_RATE);
    assert_true(is_allowed(n3));
    claims_end(n1, peer_of(n1, n3));
    assert_false(is_allowed(n3));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        GUARD_TEST(one_peer_is_asked_until_its_promise_ends),
        GUARD_TEST(broken_promise_frees_the_author_at_once),
        GUARD_TEST(only_a_much_faster_peer_may_challenge_a_source),
        GUARD_TEST(source_is_judged_by_what_it_sends_if_the_own_line_has_room),
        GUARD_TEST(challenger_that_does_not_win_waits_ever_longer),
        GUARD_TEST(challenger_that_turns_us_away_is_barred),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
