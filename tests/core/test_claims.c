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
    put(n2, NULL);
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

GUARD(only_a_much_faster_peer_may_challenge_a_source)
{
    enum { FASTER, HARDLY_FASTER, BARRED, BEHIND_A_QUEUE, SPARED, CASES };

    for (int why = 0; is_case(why, CASES); why++) {
        struct peer *source = claim();

        tell_rate(n2, NARROW_RATE);
        tell_rate(n3, why == HARDLY_FASTER ? 3 * NARROW_RATE / 2 : 10 * NARROW_RATE);
        source->promise.race.rate = NARROW_RATE;
        source->least_ms = FAR_MS; /* The exchange by hand has taken no time. */
        memcpy(source->promise.race.author, author_of(n1, n2)->stored.id, GOSSIP_ID_SIZE);
        peer_of(n1, n3)->promise.challenge.barred_ms = why == BARRED ? n1->now_ms + 1 : 0;
        peer_of(n1, n3)->last_ms = why == BEHIND_A_QUEUE ? 3 * FAR_MS : FAR_MS;
        source->promise.challenge.spared_ms = why == SPARED ? n1->now_ms + 1 : 0;
        assert_int_equal(is_allowed(n3), why == FASTER);
    }
}

/* It may have lied about its rate. */
GUARD(challenger_that_does_not_win_waits_ever_longer)
{
    struct peer *source = claim();
    struct peer *challenger = peer_of(n1, n3);
    uint64_t barred_ms = 0;
    uint64_t spared_ms = 1;

    tell_rate(n2, NARROW_RATE);
    tell_rate(n3, 100 * NARROW_RATE);
    source->promise.race.rate = NARROW_RATE;
    source->least_ms = FAR_MS;
    for (int i = 0; i < 5; i++) {
        challenger->promise.challenge.barred_ms = source->promise.challenge.spared_ms = 0;
        assert_true(is_allowed(n3));
        assert_true(source->pull.open);
        assert_false(is_allowed(n3));
        assert_true(challenger->promise.challenge.barred_ms - n1->now_ms >= 2 * barred_ms);
        barred_ms = challenger->promise.challenge.barred_ms - n1->now_ms;
        assert_true(source->promise.challenge.spared_ms >= n1->now_ms + 2 * spared_ms);
        spared_ms = source->promise.challenge.spared_ms - n1->now_ms;
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        GUARD_TEST(one_peer_is_asked_until_its_promise_ends),
        GUARD_TEST(broken_promise_frees_the_author_at_once),
        GUARD_TEST(only_a_much_faster_peer_may_challenge_a_source),
        GUARD_TEST(challenger_that_does_not_win_waits_ever_longer),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
