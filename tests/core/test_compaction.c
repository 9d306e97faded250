/*
 * Pruning compactions over puts that replace each other, and loses nothing if it is interrupted.
 * The world is halted (halted.h).
 */
#include <stdio.h>

#include "gossip/floors/compaction.h"
#include "gossip/floors/prune.h"
#include "tests/core/counted_reads.h"

constexpr int KEYS = 12;
constexpr int ROUNDS = 8;
constexpr int PUTS = KEYS * ROUNDS;
constexpr int BEFORE = 2;

static struct gossip_retention rules;

static const char *key_of(uint64_t number)
{
    static char key[8];

    snprintf(key, sizeof(key), "k%u", (unsigned)(number % KEYS));
    return key;
}

static void confirm_all(void)
{
    struct holdings *holdings = &peer_of(n1, n2)->holdings;

    OK(gossip_vclock_copy(&holdings->clock, &n1->have));
}

/* After BEFORE other events, n1 writes all keys in turn. The last round is to stay. */
static void begin(void)
{
    halt(2);
    put(n1, "old");
    for (unsigned i = 0; i < PUTS; i++) {
        put(n1, key_of(i));
        lose_mail();
    }
    confirm_all();
    rules = (struct gossip_retention){.keep_events = KEYS, .values_max = 4};
}

static struct gossip_pruned slice(void)
{
    struct gossip_pruned pruned = {};

    if (n1->floor.marks.has_leftovers && n1->floor.compaction == nullptr)
        OK(floor_sweep(n1)); /* As gossip_run() does. */
    OK(prune_slice(n1, &rules, PRUNE_COMPACTING, n1->wall_ms, &pruned));
    return pruned;
}

static uint64_t floor_now(void)
{
    return author_of(n1, n1)->stored.floor;
}

static void report(void *, const char *line)
{
    fail_msg("%s", line);
}

/* Exactly the last put of each key below the floor is kept, although later ones replace it. */
static void assert_values_of_floor(void)
{
    struct kept_event kept = {};
    uint64_t count = 0;

    for (; kept_next(kept_of(n1), nullptr, &kept) == 1; count++) {
        assert_true(kept.excerpt.seq <= floor_now());
        assert_true(kept.excerpt.seq == BEFORE || kept.excerpt.seq + KEYS > floor_now());
    }
    kept_event_clear(&kept);
    assert_int_equal(count, floor_now() > BEFORE + KEYS ? KEYS + 1 : floor_now() - 1);
    assert_false(n1->floor.marks.is_thinned);
    OK(gossip_verify(world_gossip(halted_world, 0), report, nullptr, nullptr));
}

GUARD(replaced_puts_are_never_kept)
{
    struct gossip_pruned pruned;
    uint64_t most = 0;

    begin();
    do {
        pruned = slice();
        most = pruned.events > most ? pruned.events : most;
        assert_values_of_floor();
    } while (pruned.kept == GOSSIP_KEPT_FOR_NOW);
    assert_in_range(most, PUTS - 2 * KEYS, PUTS - KEYS);
    assert_int_equal(floor_now(), BEFORE + PUTS - KEYS);
    assert_false(n1->floor.marks.has_leftovers);
}

GUARD(restart_after_any_slice_loses_nothing)
{
    bool has_more = true;

    for (int count = 1; has_more && is_case(count, 100); count++) {
        begin();
        for (int i = 0; i < count; i++)
            has_more = slice().kept == GOSSIP_KEPT_FOR_NOW;
        reload(n1);
        assert_values_of_floor();
        while (n1->floor.marks.has_leftovers)
            OK(floor_sweep(n1));
        assert_values_of_floor();
    }
    assert_false(has_more);
}

GUARD(compaction_finishs_only_if_nothing_has_changed)
{
    enum { SAME, READER, MEMBER, MORE_EVENTS, MORE_BYTES, AGE, SWEEP, CUT, FOUND, CASES };

    for (int why = 0; is_case(why, CASES); why++) {
        begin();
        while (n1->floor.compaction == nullptr || n1->floor.compaction->stage != COMPACTION_READY)
            assert_int_equal(slice().kept, GOSSIP_KEPT_FOR_NOW);
        assert_true(compaction_is_running(n1));
        rules.keep_from = why == READER ? 3 * KEYS : 0;
        rules.keep_events += why == MORE_EVENTS;
        rules.keep_bytes = why == MORE_BYTES ? 4000 : 0;
        rules.keep_ms = why == AGE;
        pass(n1, STORY_SECOND_MS);
        n1->floor.marks.sum += why == FOUND;
        if (why == MEMBER)
            OK(gossip_vclock_set(&peer_of(n1, n2)->holdings.clock, n1->self, KEYS));
        if (why == SWEEP)
            OK(floor_sweep(n1));
        if (why == CUT)
            prove_fork(n1, n2, 1);
        assert_int_equal(slice().events > KEYS, why == SAME);
        assert_null(n1->floor.compaction);
    }
}

/* The last event of a plan need not be its youngest, because writers' clocks differ. */
GUARD(compaction_keeps_what_a_corrected_clock_has_made_young)
{
    enum { STILL_OLD, YOUNG, FROM_THE_FUTURE, FUTURE_HAS_COME, ANY_AGE, CASES };

    for (int why = 0; is_case(why, CASES); why++) {
        bool is_future = why == FROM_THE_FUTURE || why == FUTURE_HAS_COME;
        bool is_young = why == YOUNG || why == FUTURE_HAS_COME;
        uint64_t ahead_ms = is_future ? STORY_HOUR_MS : 10 * STORY_SECOND_MS;
        struct gossip_pruned pruned;

        halt(2);
        put(n1, "old");
        for (unsigned i = 0; i < PUTS; i++) {
            uint64_t skew_ms = i == PUTS / 2 ? ahead_ms : 0;

            n1->wall_ms += skew_ms;
            put(n1, key_of(i));
            n1->wall_ms -= skew_ms;
            lose_mail();
        }
        confirm_all();
        rules = (struct gossip_retention){.keep_events = KEYS, .values_max = 4};
        rules.keep_ms = why == ANY_AGE ? 0 : 15 * STORY_SECOND_MS;
        n1->wall_ms += 30 * STORY_SECOND_MS;
        while (n1->floor.compaction == nullptr || n1->floor.compaction->stage != COMPACTION_READY)
            assert_int_equal(slice().kept, GOSSIP_KEPT_FOR_NOW);
        n1->wall_ms -= why == ANY_AGE ? STORY_MINUTE_MS : 5 * STORY_SECOND_MS + (why == YOUNG);
        n1->wall_ms += why == FUTURE_HAS_COME ? STORY_HOUR_MS - 25 * STORY_SECOND_MS : 0;
        pruned = slice();
        assert_int_equal(pruned.events > KEYS, !is_young);
        while (pruned.kept == GOSSIP_KEPT_FOR_NOW)
            pruned = slice();
        assert_int_equal(floor_now(), BEFORE + (is_young ? PUTS / 2 : PUTS - KEYS));
    }
}

/* A nearer seal may arrive between a value and its links, which the checksum then misses. */
GUARD(compaction_with_other_links_than_planned_leaves_its_work_to_slices)
{
    struct gossip_pruned pruned;

    begin();
    while (n1->floor.compaction == nullptr || n1->floor.compaction->stage != COMPACTION_LINKING)
        assert_int_equal(slice().kept, GOSSIP_KEPT_FOR_NOW);
    n1->floor.compaction->unlinked_sum++;
    do {
        pruned = slice();
        assert_in_range(pruned.events, 0, KEYS);
        assert_values_of_floor();
    } while (pruned.kept == GOSSIP_KEPT_FOR_NOW);
    assert_int_equal(floor_now(), BEFORE + PUTS - KEYS);
}

static size_t count_links(struct kept kept)
{
    uint8_t key[LINKS_KEY_SIZE];
    size_t count = 0;

    while (kept_next_links(kept, count == 0, key) == 1)
        count++;
    return count;
}

/* Publishes the keys under one seal, so that they share links. */
static void put_together(const char *const *keys)
{
    for (; *keys != nullptr; keys++) {
        struct publish_terms terms = {};

        snprintf(terms.key, sizeof(terms.key), "%s", *keys);
        OK(try_publish(n1, &terms, 1));
    }
    commit(n1);
    lose_mail();
}

GUARD(old_links_are_written_after_their_values_and_only_if_used)
{
    for (int has_room = 0; is_case(has_room, 2); has_room++) {
        struct old_links *links;

        halt(2);
        put_together((const char *[]){"a", "b", "c", "d", nullptr});
        put_together((const char *[]){"e", "f", nullptr});
        put_together((const char *[]){"k0", "k1", nullptr});
        prune_all_but(n1, 0);
        assert_int_equal(count_links(kept_of(n1)), 3);
        for (unsigned i = 0; i < PUTS; i++)
            put_together((const char *[]){key_of(i), nullptr});
        confirm_all();
        rules = (struct gossip_retention){.values_max = 1};
        while (n1->floor.compaction == nullptr || n1->floor.compaction->old_links.count == 0)
            assert_int_equal(slice().kept, GOSSIP_KEPT_FOR_NOW);
        links = &n1->floor.compaction->old_links;
        links->count += has_room ? 0 : links->capacity; /* Further seals get no entry. */
        while (n1->floor.compaction->stage == COMPACTION_COPYING)
            assert_int_equal(slice().kept, GOSSIP_KEPT_FOR_NOW);
        links->count -= has_room ? 0 : links->capacity;
        assert_int_equal(count_links(kept_spare(n1)), !has_room);
        while (slice().events == 0)
            assert_non_null(n1->floor.compaction);
        assert_int_equal(count_links(kept_of(n1)), 2);
        OK(gossip_verify(world_gossip(halted_world, 0), report, nullptr, nullptr));
    }
}

GUARD(limited_member_gets_no_budget_back)
{
    for (int is_limited = 0; is_case(is_limited, 2); is_limited++) {
        struct refund refund = {};
        struct peer *peer;

        halt(2);
        peer = peer_of(n1, n2);
        peer->certificate.limit.is_set = is_limited;
        peer->has_unlimited = !is_limited;
        peer->budget.written[GOSSIP_BUDGET_EVENTS].full_ms = (double)n1->now_ms + 1000;
        OK(refund_count(&refund.pruned, author_of(n1, n2)->stored.number, 100));
        refund_pay(n1, &refund, 0, 0);
        assert_int_equal(peer->budget.written[GOSSIP_BUDGET_EVENTS].full_ms ==
                             (double)n1->now_ms + 1000,
                         is_limited);
        refund_clear(&refund);
    }
}

GUARD(compaction_that_nobody_goes_on_with_may_be_swept)
{
    begin();
    while (!compaction_is_running(n1))
        assert_int_equal(slice().kept, GOSSIP_KEPT_FOR_NOW);
    pass(n1, STORY_MINUTE_MS);
    assert_false(compaction_is_running(n1));
}

/* A compaction can leave a million events to the sweep, and to pass them would be one long turn. */
GUARD(log_does_not_read_what_a_compaction_has_left)
{
    struct gossip_event event;

    begin();
    while (floor_now() < BEFORE + PUTS - KEYS)
        assert_int_equal(slice().kept, GOSSIP_KEPT_FOR_NOW);
    assert_true(n1->floor.marks.has_leftovers);
    count_reads(n1);
    assert_int_equal(gossip_event_after(world_gossip(halted_world, 0), 0, &event), 1);
    assert_int_equal(event.dot.seq, floor_now() + 1);
    assert_in_range(events_shown, 1, KEYS);
}

GUARD(log_shows_events_behind_a_cut_that_pruning_has_passed)
{
    struct gossip_event event;

    halt(2);
    put(n2, "cut");
    carry(n2, n1, MESSAGE_PART);
    prove_fork(n1, n2, 2);
    commit(n1);
    put(n1, "a");
    put(n1, "b");
    confirm_all();
    rules = (struct gossip_retention){.keep_events = 1};
    assert_true(slice().events > 0);
    assert_true(n1->floor.marks.has_leftovers);
    assert_int_equal(gossip_event_after(world_gossip(halted_world, 0), 0, &event), 1);
    assert_true(event.contested);
    assert_true(event.delivery < n1->floor.marks.passed);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        GUARD_TEST(replaced_puts_are_never_kept),
        GUARD_TEST(restart_after_any_slice_loses_nothing),
        GUARD_TEST(compaction_finishs_only_if_nothing_has_changed),
        GUARD_TEST(compaction_keeps_what_a_corrected_clock_has_made_young),
        GUARD_TEST(compaction_with_other_links_than_planned_leaves_its_work_to_slices),
        GUARD_TEST(old_links_are_written_after_their_values_and_only_if_used),
        GUARD_TEST(limited_member_gets_no_budget_back),
        GUARD_TEST(compaction_that_nobody_goes_on_with_may_be_swept),
        GUARD_TEST(log_does_not_read_what_a_compaction_has_left),
        GUARD_TEST(log_shows_events_behind_a_cut_that_pruning_has_passed),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
