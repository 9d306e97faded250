/*
 * How the owner of a fork fetches branches from its peers. Each case tests one condition, in a
 * halted world (halted.h).
 */
#include "cmd/lab/sim/world/world_state.h"
#include "gossip/clocks/hlc.h"
#include "gossip/library/reads/reader.h"
#include "gossip/members/route.h"
#include "gossip/publish/branch_fetch.h"
#include "gossip/publish/originals.h"
#include "gossip/renewal.h"
#include "tests/core/halted.h"
#include "tests/core/halted_branches.h"
#include "tests/core/halted_talk.h"

/* n1 has forked, and asks n3 through n2. */
GUARD(question_for_a_branch_goes_only_forward)
{
    enum {
        PASSED_ON,
        NO_FORK,
        OTHER_CUT,
        LAST_HOP,
        TOO_MANY_HOPS,
        BACK,
        NO_WAY,
        HAS_LEFT,
        NO_RATE,
        CASES
    };

    for (int why = 0; is_case(why, CASES); why++) {
        struct route route = {.hops = why == LAST_HOP ? 0 : ROUTE_HOPS + (why == TOO_MANY_HOPS),
                              .request = REQUEST,
                              .seq = why == OTHER_CUT ? 2 : 1};

        halt(3);
        route.holder = (why == BACK ? n1 : n3)->identity->node;
        route.author = author_of(n1, n1)->stored.id;
        if (why != NO_FORK)
            prove_fork(n2, n1, 1);
        if (why == NO_WAY)
            peer_of(n2, n3)->state = GOSSIP_PEER_SILENT;
        peer_of(n2, n1)->has_left = why == HAS_LEFT;
        n2->options.rate_max = GOSSIP_RATE_LEAST;
        n2->flows.burst_us = why == NO_RATE ? (n2->now_ms + STORY_MINUTE_MS) * 1000 : 0;
        OK(route_send(n1, peer_of(n1, n2)->number, MESSAGE_BRANCH_ASK, &route,
                      (struct wire_bytes){}));
        carry(n1, n2, MESSAGE_BRANCH_ASK);
        assert_int_equal(count_sent(n2, nullptr, MESSAGE_BRANCH_ASK), why == PASSED_ON);
        if (why != PASSED_ON)
            continue;
        assert_int_equal(last_sent(n2, n3, MESSAGE_BRANCH_ASK).data[0], ROUTE_HOPS - 1);
        prove_fork(n3, n1, 1);
        prove_fork(n1, n1, 1);
        commit(n1);
        assert_int_equal(carry(n2, n3, MESSAGE_BRANCH_ASK), GOSSIP_DATAGRAM_ACCEPTED);
        assert_int_equal(carry(n3, n2, MESSAGE_BRANCH), GOSSIP_DATAGRAM_ACCEPTED);
        /* n1 waits for an answer of n3, but not for one with this number. */
        assert_int_equal(carry(n2, n1, MESSAGE_BRANCH), GOSSIP_DATAGRAM_UNASKED);
    }
}

GUARD(peer_cannot_make_up_a_branch)
{
    enum {
        SOUND,
        OTHER_PREVIOUS,
        TOO_EARLY,
        FORGED,
        BAD_SEAL = FORGED,
        NO_SEAL,
        BYTES_BEHIND,
        CUT_SHORT,
        NO_EVENT,
        CASES
    };

    for (int why = 0; is_case(why, CASES); why++) {
        struct chain chain = begin_fetch(3);
        struct run run = make_put(author_of(n1, n1), &chain, n1->hlc);
        enum gossip_verdict verdict;

        assert_true(reissue_wants(n1, n1->self, 0, 2));
        assert_false(reissue_wants(n1, n1->self, 0, 1));
        assert_false(reissue_wants(n1, n1->self, 1, 2));
        assert_false(reissue_wants(n1, author_of(n1, n2)->stored.number, 0, 2));
        run.previous[0] ^= why == OTHER_PREVIOUS;
        run.first = run.last += why == TOO_EARLY;
        run.seal[0] ^= why == BAD_SEAL;
        run.has_seal = why != NO_SEAL;
        run.size += (why == BYTES_BEHIND) - (why == CUT_SHORT);
        if (why == NO_EVENT)
            memset(run.data + 1, 0xff, run.size - 1);
        OK(reissue_take_run(n1, n1->self, &run, &verdict));
        assert_int_equal(verdict, why == SOUND   ? GOSSIP_DATAGRAM_ACCEPTED
                                  : why < FORGED ? GOSSIP_DATAGRAM_DUPLICATE
                                                 : GOSSIP_DATAGRAM_FORGED);
        assert_int_equal(n1->reissue.waiting_count, why == SOUND);
        assert_int_equal(n1->reissue.has_forgotten_put, why == SOUND);
        assert_int_equal(n1->reissue.fetching, 1);
    }
}

/* An event whose number requires a seal must end its run. */
GUARD(branch_cannot_skip_a_seal)
{
    struct chain chain = begin_fetch(100);
    uint8_t stream[128];
    enum gossip_verdict verdict;
    struct run first;
    struct run second;

    n1->reissue.fetches[0].chain.seq = chain.seq = GOSSIP_SEAL_EVERY - 1;
    first = make_put(author_of(n1, n1), &chain, n1->hlc);
    memcpy(stream, first.data, first.size);
    second = make_put(author_of(n1, n1), &chain, n1->hlc);
    memcpy(stream + first.size, second.data, second.size);
    memcpy(first.seal, second.seal, sizeof(first.seal));
    first.data = stream;
    first.size += second.size;
    first.last++;
    OK(reissue_take_run(n1, n1->self, &first, &verdict));
    assert_int_equal(verdict, GOSSIP_DATAGRAM_FORGED);
}

GUARD(branch_is_known_by_its_first_event_and_its_greatest_number)
{
    struct chain start = begin_fetch(3);
    struct chain chain = start;

    fetch_put(&chain, 5);
    fetch_put(&chain, 6);
    originals_forget(n1);
    OK(branch_fetches_begin(n1));
    assert_true(reissue_receive(n1, 0, n1->self, 3));
    fetch_put(&start, 5);
    assert_int_equal(n1->reissue.branch_count, 1);
    assert_int_equal(n1->reissue.branches[0].first_hlc, 5);
    assert_int_equal(n1->reissue.branches[0].last, 3);
}

GUARD(fetch_ends_if_the_peer_has_nothing_or_is_gone)
{
    begin_fetch(1);
    assert_int_equal(n1->reissue.fetching, 0);

    begin_fetch(2);
    peer_of(n1, n2)->state = GOSSIP_PEER_SILENT;
    OK(branch_fetches_go_on(n1));
    OK(branch_fetches_begin(n1));
    assert_int_equal(n1->reissue.fetching, 0);
    peer_of(n1, n2)->state = GOSSIP_PEER_ALIVE;
    OK(branch_fetches_begin(n1));
    assert_int_equal(n1->reissue.fetching, 1);

    /* The events before the cut must be here first. */
    halt(2);
    prove_fork(n1, n1, 3);
    OK(branch_fetches_begin(n1));
    assert_int_equal(n1->reissue.fetching, 0);
    assert_true(n1->reissue.seeks);
}

GUARD(branch_that_may_have_grown_is_fetched_again)
{
    enum {
        LEARNS_OF_CUT_LATER,
        LEARNS_OF_CUT_MEANWHILE,
        SHOWS_MORE,
        FLOOR_IS_GIVEN_UP,
        AGAIN,
        SHOWS_THE_SAME = AGAIN,
        CASES
    };

    for (int why = 0; is_case(why, CASES); why++) {
        struct chain chain = begin_fetch(2);

        if (why == LEARNS_OF_CUT_MEANWHILE)
            reissue_knows(n1, 0, n1->self);
        n1->reissue.seeks = false;
        fetch_put(&chain, n1->hlc);
        assert_int_equal(n1->reissue.fetching, 0);
        assert_false(reissue_wants(n1, n1->self, 0, 3));
        if (why == LEARNS_OF_CUT_LATER)
            reissue_knows_all(n1, 0, &(struct digest_path){});
        if (why == SHOWS_MORE || why == SHOWS_THE_SAME)
            reissue_shown(n1, 0, n1->self, 2 + (why == SHOWS_MORE));
        if (why == FLOOR_IS_GIVEN_UP)
            originals_forget(n1);
        else
            assert_true(n1->reissue.seeks);
        OK(branch_fetches_begin(n1));
        assert_int_equal(n1->reissue.fetching, why < AGAIN);
    }
}

GUARD(peer_that_gives_no_branch_is_asked_again_later)
{
    begin_fetch(2);
    for (size_t i = 0; i < 20 && n1->reissue.fetching > 0; i++) {
        n1->now_ms = n1->reissue.fetches[0].due_ms;
        OK(branch_fetches_go_on(n1));
    }
    assert_int_equal(n1->reissue.fetching, 0);
    assert_int_equal(count_sent(n1, n2, MESSAGE_PULL), 10);
    assert_int_equal(n1->reissue.seek_ms, n1->now_ms + STORY_MINUTE_MS);
}

GUARD(far_members_that_never_answer_hold_nothing_up)
{
    uint64_t began_ms;

    begin_fetch(1);
    for (unsigned i = 1; i <= REISSUE_FETCHES_MAX + 1; i++) {
        add_member(n1, (uint8_t)i, 0);
        n1->peers.items[i]->reported.fresh_ms = UINT64_MAX;
    }
    reissue_met(n1);
    OK(reissue_time(n1));
    assert_int_equal(n1->reissue.fetching, REISSUE_FETCHES_MAX / 2);
    for (began_ms = n1->now_ms; n1->reissue.fetching > 0 || n1->reissue.seeks; lose_mail()) {
        assert_true(n1->now_ms - began_ms < STORY_HOUR_MS);
        pass(n1, STORY_SECOND_MS);
        OK(reissue_time(n1));
    }
    pass(n1, n1->reissue.seek_ms - n1->now_ms);
    OK(reissue_time(n1));
    assert_true(n1->reissue.fetching > 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        GUARD_TEST(question_for_a_branch_goes_only_forward),
        GUARD_TEST(peer_cannot_make_up_a_branch),
        GUARD_TEST(branch_cannot_skip_a_seal),
        GUARD_TEST(branch_is_known_by_its_first_event_and_its_greatest_number),
        GUARD_TEST(fetch_ends_if_the_peer_has_nothing_or_is_gone),
        GUARD_TEST(branch_that_may_have_grown_is_fetched_again),
        GUARD_TEST(peer_that_gives_no_branch_is_asked_again_later),
        GUARD_TEST(far_members_that_never_answer_hold_nothing_up),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
