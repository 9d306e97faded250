/*
 * Who lacks what, and when that is called stuck. Each case tests one condition, in a halted world
 * (halted.h).
 */
#include "cmd/lab/sim/world/world_state.h"
#include "gossip/members/lacks.h"
#include "gossip/state/rtt.h"
#include "tests/core/halted.h"

GUARD(exchange_shows_who_lacks_what)
{
    halt(2);
    put(n2, nullptr);
    n1->amnesia.evidence = GOSSIP_EVIDENCE_SIDE;
    put(n1, nullptr);
    exchange(n1, n2);
    assert_int_equal(peer_of(n1, n2)->holdings.ours.seq, 2);
    assert_int_equal(peer_of(n1, n2)->holdings.theirs.seq, 2);
    assert_int_equal(count_sent(n1, n2, MESSAGE_DIGEST), 1);
}

GUARD(own_full_disk_blames_no_peer)
{
    for (int is_full = 0; is_case(is_full, 2); is_full++) {
        halt(2);
        put(n2, nullptr);
        n1->space.is_read_only = is_full;
        for (int i = 0; i < 5; i++) {
            lose_mail();
            exchange(n1, n2);
            pass(n1, STORY_MINUTE_MS);
            pass(n2, STORY_MINUTE_MS);
        }
        assert_int_equal(lacks_judge_ours(n1, peer_of(n1, n2)) == GOSSIP_PROGRESS_STUCK, !is_full);
        n1->space.is_read_only = false;
    }
}

GUARD(events_that_never_come_are_called_stuck)
{
    static const uint8_t unknown[GOSSIP_ID_SIZE] = {1};
    struct wire_run_part part = {.author = unknown, .first = 1, .offset = 1};
    struct peer *peer;

    halt(2);
    peer = peer_of(n1, n2);
    put(n1, nullptr);
    n1->pulls.pulled_ms = peer->holdings.advanced_ms = 0;
    for (uint64_t periods = 0; periods <= 30; periods++) {
        enum gossip_progress expected = periods < 10   ? GOSSIP_PROGRESS_FOLLOWING
                                        : periods < 30 ? GOSSIP_PROGRESS_BEHIND
                                                       : GOSSIP_PROGRESS_STUCK;

        lacks_note(n1, peer, unknown, 1, false);
        lacks_note(n1, peer, author_of(n1, n1)->stored.id, 1, false);
        assert_int_equal(lacks_judge_ours(n1, peer), expected);
        assert_int_equal(lacks_judge_theirs(n1, peer), expected);
        pass(n1, n1->options.period_ms);
    }

    /* Parts that lead nowhere do not hide that. */
    lacks_note_part(n1, peer, &(struct wire_run_part){.author = unknown, .first = 2, .offset = 1});
    lacks_note_part(n1, peer, &(struct wire_run_part){.author = unknown, .first = 1});
    lacks_note_part(n1, peer,
                    &(struct wire_run_part){.author = n1->records.hash, .first = 1, .offset = 1});
    assert_int_equal(lacks_judge_ours(n1, peer), GOSSIP_PROGRESS_STUCK);
    n1->floor.stage = FLOOR_FILLING;
    assert_int_equal(lacks_judge_ours(n1, peer), GOSSIP_PROGRESS_BEHIND);
    n1->floor.stage = FLOOR_RESTING;
    lacks_note_part(n1, peer, &part);
    assert_int_equal(lacks_judge_ours(n1, peer), GOSSIP_PROGRESS_BEHIND);

    pass(n1, STORY_HOUR_MS);
    assert_int_equal(lacks_judge_theirs(n1, peer), GOSSIP_PROGRESS_FOLLOWING);
}

/* An exchange after so many periods shows that n2 has an event that n1 lacks. */
static bool is_stuck_after(uint64_t periods)
{
    static const uint8_t unknown[GOSSIP_ID_SIZE] = {1};

    pass(n1, periods * n1->options.period_ms);
    lacks_note(n1, peer_of(n1, n2), unknown, 1, false);
    return lacks_judge_ours(n1, peer_of(n1, n2)) == GOSSIP_PROGRESS_STUCK;
}

GUARD(pause_is_not_taken_for_stuck)
{
    halt(2);
    for (unsigned i = 0; i < 4; i++)
        assert_false(is_stuck_after(0));
    assert_false(is_stuck_after(3600));
    for (unsigned i = 1; i <= 15; i++)
        assert_int_equal(is_stuck_after(1), i == 15);

    /* Nor if the author has long waited for its turn. */
    lacks_end(peer_of(n1, n2));
    for (unsigned i = 0; i < 100; i++) {
        n1->pulls.pulled_ms = n1->now_ms;
        assert_false(is_stuck_after(1));
    }
    assert_false(is_stuck_after(3600));

    /* In a large cluster all exchanges are far apart. */
    lacks_end(peer_of(n1, n2));
    for (unsigned i = 1; i <= 3; i++)
        assert_int_equal(is_stuck_after(100), i == 3);

    /* Other authors hide it only for so long. */
    lacks_end(peer_of(n1, n2));
    for (unsigned i = 0; i <= 600; i++) {
        n1->pulls.pulled_ms = n1->now_ms;
        assert_int_equal(is_stuck_after(1), i == 600);
    }
}

GUARD(own_pause_makes_no_peer_stuck)
{
    static const uint8_t unknown[GOSSIP_ID_SIZE] = {1};
    struct peer *peer;
    const uint64_t usual_ms = 20;

    halt(2);
    peer = peer_of(n1, n2);
    peer_assume_rtt(peer, usual_ms);
    lacks_note(n1, peer, unknown, 1, false);
    pass(n1, STORY_MINUTE_MS);
    peers_note_answer(&n1->peers, peer, n1->now_ms - STORY_MINUTE_MS, n1->now_ms);
    lacks_note(n1, peer, unknown, 1, false);
    pass(n1, usual_ms);
    peers_note_answer(&n1->peers, peer, n1->now_ms - usual_ms, n1->now_ms);
    assert_in_range(peer->rtt_ms, 1, 2 * usual_ms);
    assert_int_not_equal(lacks_judge_ours(n1, peer), GOSSIP_PROGRESS_STUCK);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        GUARD_TEST(own_pause_makes_no_peer_stuck),
        GUARD_TEST(exchange_shows_who_lacks_what),
        GUARD_TEST(own_full_disk_blames_no_peer),
        GUARD_TEST(events_that_never_come_are_called_stuck),
        GUARD_TEST(pause_is_not_taken_for_stuck),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
