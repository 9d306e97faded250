/*
 * What a node prunes, and what it must keep. Each case tests one condition, in a halted world
 * (halted.h).
 */
#include "gossip/floors/arrivals.h"
#include "gossip/floors/prune.h"
#include "gossip/floors/raise.h"
#include "gossip/floors/revived.h"
#include "gossip/format/archive.h"
#include "gossip/format/proof.h"
#include "gossip/format/roster.h"
#include "gossip/members/holdings.h"
#include "gossip/publish/publish.h"
#include "gossip/sync/fetch/audit.h"
#include "gossip/values/key_index.h"
#include "tests/core/halted.h"
#include "tests/core/halted_floors.h"

static struct gossip_pruned prune(unsigned flags)
{
    struct gossip_pruned pruned = {};

    OK(key_index_prepare(n1));
    OK(prune_slice(n1, &(struct gossip_retention){}, flags, n1->wall_ms, &pruned));
    return pruned;
}

static void confirm(struct gossip_node *member, struct gossip_node *author, uint64_t seq)
{
    OK(gossip_vclock_set(&peer_of(n1, member)->holdings.clock, author_of(n1, author)->stored.number,
                         seq));
}

GUARD(limit_overtakes_members_and_keeps_the_only_copy)
{
    static const struct {
        uint64_t has[2]; /* Of the four events of n1, at n2 and n3. */
        bool is_reported[2];
        unsigned flags;
        uint64_t floor;
        enum gossip_kept kept;
        bool is_forced;
    } cases[] = {
        {{3, 2}, {false, false}, 0, 2, GOSSIP_KEPT_MEMBER, false},
        {{3, 2}, {false, false}, PRUNE_FORCED, 3, GOSSIP_KEPT_ONLY_COPY, true},
        {{2, 3}, {false, false}, PRUNE_FORCED, 3, GOSSIP_KEPT_ONLY_COPY, true},
        {{3, 3}, {false, false}, PRUNE_FORCED, 3, GOSSIP_KEPT_ONLY_COPY, false},
        {{4, 4}, {false, true}, 0, 4, GOSSIP_KEPT_NOTHING, false},
        {{2, 4}, {false, true}, PRUNE_FORCED, 2, GOSSIP_KEPT_ONLY_COPY, false},
        {{4, 4}, {true, true}, 0, 0, GOSSIP_KEPT_ONLY_COPY, false},
    };

    for (int i = 0; is_case(i, sizeof(cases) / sizeof(cases[0])); i++) {
        halt(3);
        for (size_t j = 0; j < 3; j++)
            put(n1, nullptr);
        confirm(n2, n1, cases[i].has[0]);
        confirm(n3, n1, cases[i].has[1]);
        peer_of(n1, n2)->holdings.is_reported = cases[i].is_reported[0];
        peer_of(n1, n3)->holdings.is_reported = cases[i].is_reported[1];
        assert_int_equal(prune(cases[i].flags).kept, cases[i].kept);
        assert_int_equal(author_of(n1, n1)->stored.floor, cases[i].floor);
        assert_int_equal(n1->floor.marks.is_forced, cases[i].is_forced);
    }
}

GUARD(floor_stays_forced_until_the_member_has_caught_up)
{
    halt(3);
    put(n1, nullptr);
    confirm(n2, n1, 2);
    prune(PRUNE_FORCED);
    assert_true(reload(n1)->floor.marks.is_forced);

    halt(3);
    put(n1, nullptr);
    confirm(n2, n1, 2);
    prune(PRUNE_FORCED);
    for (uint64_t seq = 2; seq <= 3; seq++) {
        put(n2, nullptr);
        carry(n2, n1, MESSAGE_PART);
        confirm(n2, n2, seq);
        confirm(n3, n2, seq);
        confirm(n3, n1, seq - 1);
        commit(n1);
        assert_int_equal(prune(0).events, 1);
        assert_int_equal(n1->floor.marks.is_forced, seq == 2);
    }
}

GUARD(lists_are_applied_once_for_each_floor)
{
    const struct applied *applied;

    halt(1);
    put(n1, "a");
    commit(n1);
    prune_all_but(n1, 0);
    applied = &n1->lasting.applied;
    assert_int_equal(raise_apply_lists(n1), 0);
    assert_true(applied->is_done);
    n1->lasting.applied.last.seq = 7;
    assert_int_equal(raise_apply_lists(n1), 0);
    assert_int_equal(applied->last.seq, 7);
    n1->floor.marks.taken++;
    assert_int_equal(raise_apply_lists(n1), 0);
    assert_true(applied->is_done && applied->last.seq == 0 && applied->taken == 1);
}

GUARD(behind_the_only_copy_go_events_whose_causes_are_gone)
{
    enum { FORCED, CAUSE_STAYS, NOBODY_ELSE_HAS_IT, IS_CUT, NOT_FORCED, CASES };

    for (int why = 0; is_case(why, CASES); why++) {
        uint64_t version;

        halt(2);
        prune_all_but(n1, 0);
        put(n1, nullptr);
        put(n2, nullptr);
        if (why == CAUSE_STAYS)
            carry(n1, n2, MESSAGE_PART);
        put(n2, nullptr);
        carry(n2, n1, MESSAGE_PART);
        confirm(n2, n2, why == NOBODY_ELSE_HAS_IT ? 2 : 3);
        if (why == IS_CUT)
            prove_fork(n1, n2, 3);
        commit(n1);
        for (int i = 0; i < 2 && why == IS_CUT; i++)
            assert_int_equal(prune(0).events, 0); /* It sweeps, and looks for copies. */
        if (why == NOT_FORCED)
            peer_of(n1, n2)->state = GOSSIP_PEER_SILENT;
        peer_of(n1, n2)->absence.before_ms = ABSENT_MS;
        version = marks_version(&n1->floor.marks);
        prune(why == NOT_FORCED ? 0 : PRUNE_FORCED);
        assert_int_equal(author_of(n1, n1)->stored.floor, 1);
        assert_int_equal(author_of(n1, n2)->stored.floor, why == FORCED       ? 3
                                                          : why == NOT_FORCED ? 1
                                                                              : 2);
        assert_int_equal(marks_version(&n1->floor.marks) != version, why != NOT_FORCED);
        assert_int_equal(prune(why == NOT_FORCED ? 0 : PRUNE_FORCED).kept, GOSSIP_KEPT_ONLY_COPY);
    }
}

GUARD(nothing_is_pruned_while_a_floor_is_given_or_taken)
{
    halt(2);
    n1->floor.stage = FLOOR_FILLING;
    assert_int_equal(prune(PRUNE_FORCED | PRUNE_IMPATIENT).kept, GOSSIP_KEPT_BUSY);
    n1->floor.stage = FLOOR_RESTING;
    n1->amnesia.start = START_ASKING;
    assert_int_equal(prune(PRUNE_FORCED | PRUNE_IMPATIENT).kept, GOSSIP_KEPT_BUSY);
    n1->amnesia.start = START_OVER;
    n1->floor.still_ms = n1->now_ms + 1;
    assert_int_equal(prune(PRUNE_FORCED).kept, GOSSIP_KEPT_BUSY);
    assert_int_equal(prune(PRUNE_IMPATIENT).events, 2);
    assert_int_equal(n1->floor.marks.last_gone, 2);
}

GUARD(retention_keeps_an_event_in_doubt)
{
    halt(2);
    assert_int_equal(prune_retains(n1, &(struct gossip_retention){.keep_events = 3}, 1, 1), 1);
    assert_int_equal(prune_retains(n1, &(struct gossip_retention){.keep_events = 3}, 1, 2), 0);
    assert_int_equal(prune_retains(n1, &(struct gossip_retention){.keep_bytes = 3 * 72}, 1, 1), 1);
    assert_int_equal(prune_retains(n1, &(struct gossip_retention){.keep_bytes = 3 * 72}, 1, 2), 0);
    assert_int_equal(prune_retains(n1, &(struct gossip_retention){.keep_ms = HOUR_MS}, 1, 0), 1);
    pass(n1, HOUR_MS);
    assert_int_equal(prune_retains(n1, &(struct gossip_retention){.keep_ms = HOUR_MS}, 1, 0), 0);
}

static void prune_with(uint64_t keep_events, unsigned flags)
{
    struct gossip_pruned pruned = {};

    commit(n1);
    OK(key_index_prepare(n1));
    OK(holdings_note_all(n1, peer_of(n1, n2)));
    OK(prune_slice(n1, &(struct gossip_retention){.keep_events = keep_events}, flags, n1->wall_ms,
                   &pruned));
}

/* Writes an event as a copy after a fork is. The floor keeps it under the empty key. */
static void write_copy(void)
{
    OK(publish_fields(n1, &(struct publication_fields){.supersedes = n1->records.hash,
                                                       .payload = n1->records.hash}));
}

GUARD(only_thinning_drops_values_that_a_cut_could_bring_back)
{
    for (int thins = 0; is_case(thins, 2); thins++) {
        const struct author *own;

        halt(2);
        own = author_of(n1, n1);
        put(n1, "replaced");
        put(n1, "present");
        write_copy();
        put(n1, "conflict");
        put(n2, "x");
        put(n2, "x");
        put(n2, "x");
        put(n2, "conflict");
        put(n1, "replaced");
        carry(n2, n1, MESSAGE_PART);
        prune_with(5, thins ? PRUNE_THINNING : 0);
        assert_int_equal(own->stored.floor, 5);
        assert_int_equal(is_kept(kept_of(n1), "replaced", own, 2), !thins);
        assert_true(is_kept(kept_of(n1), "present", own, 3));
        assert_true(is_kept(kept_of(n1), "", own, 4));
        assert_true(is_kept(kept_of(n1), "conflict", own, 5));
        assert_int_equal(audit_is_needed(n1), thins);
        assert_int_equal(audit_is_needed(reload(n1)), thins);
    }
}

GUARD(only_values_of_deleted_keys_are_dropped)
{
    struct place place = {};
    const struct author *own;

    halt(2);
    own = author_of(n1, n1);
    put(n1, "deleted");
    put(n1, "present");
    put(n1, "replaced");
    write_copy();
    put(n2, "cut");
    carry(n2, n1, MESSAGE_PART);
    prune_with(0, 0);
    put(n1, "replaced");
    OK(raise_drop_kept(n1, true, &place));
    assert_false(audit_is_needed(n1));
    erase(n1, "deleted");
    prove_fork(n1, n2, 2);
    commit(n1);
    place = (struct place){};
    OK(key_index_prepare(n1));
    OK(raise_drop_kept(n1, true, &place));
    assert_false(is_kept(kept_of(n1), "deleted", own, 2));
    assert_true(is_kept(kept_of(n1), "present", own, 3));
    assert_true(is_kept(kept_of(n1), "replaced", own, 4));
    assert_true(is_kept(kept_of(n1), "", own, 5));
    assert_true(is_kept(kept_of(n1), "cut", author_of(n1, n2), 2));
    assert_true(n1->floor.marks.is_thinned);
}

static uint64_t look(struct arrivals *arrivals)
{
    uint64_t delivery;

    OK(arrivals_look(n1, arrivals, DAY_MS, n1->wall_ms, 0, &delivery));
    return delivery;
}

GUARD(event_is_old_only_once_it_has_been_here_for_long)
{
    struct arrivals arrivals = {};

    halt(1);
    for (uint64_t half_hours = 0; half_hours < 200; half_hours++) {
        uint64_t old;

        n1->delivery = 1 + half_hours;
        old = look(&arrivals);
        if (half_hours < 48)
            assert_int_equal(old, 0);
        else
            assert_in_range(old, half_hours - 48, half_hours - 47);
        pass(n1, HOUR_MS / 2);
        if (half_hours == 100)
            arrivals = (struct arrivals){}; /* As after a restart. */
    }
    assert_int_equal(arrivals.jumped_ms, 0);
}

GUARD(nothing_is_old_for_a_while_after_the_clock_has_jumped)
{
    enum { SMALL_JUMP, RUNNING, LARGE_JUMP, JUMP_WHILE_DOWN, CASES };

    for (int why = 0; is_case(why, CASES); why++) {
        struct arrivals arrivals = {};

        halt(1);
        look(&arrivals);
        pass(n1, DAY_MS / 2);
        look(&arrivals);
        if (why == RUNNING)
            pass(n1, DAY_MS);
        else
            n1->wall_ms += DAY_MS / 2 + HOUR_MS + (why != SMALL_JUMP);
        if (why == JUMP_WHILE_DOWN)
            arrivals = (struct arrivals){};
        assert_int_equal(look(&arrivals), why < LARGE_JUMP);
        assert_int_equal(arrivals.jumped_ms != 0, why >= LARGE_JUMP);
        pass(n1, DAY_MS / 32 - 1);
        assert_int_equal(look(&arrivals), why < LARGE_JUMP);
        pass(n1, 1);
        assert_int_equal(look(&arrivals), 1);
    }
}

GUARD(events_of_earlier_runs_need_no_sample)
{
    struct arrivals arrivals = {};
    uint64_t old;

    halt(2);
    OK(arrivals_look(n1, &arrivals, ABSENT_MS * 2, n1->wall_ms, 1, &old));
    assert_int_equal(old, 1);
    OK(arrivals_look(n1, &arrivals, ABSENT_MS * 2, n1->wall_ms + 4 * ABSENT_MS, 1, &old));
    assert_int_equal(arrivals.halt_ms, n1->now_ms + HOUR_MS);
}

GUARD(clock_that_is_set_back_makes_nothing_older)
{
    struct arrivals arrivals = {};

    halt(1);
    look(&arrivals);
    n1->wall_ms -= 10 * DAY_MS;
    assert_int_equal(look(&arrivals), 0);
    pass(n1, DAY_MS - 1);
    assert_int_equal(look(&arrivals), 0);
    pass(n1, 1);
    assert_int_equal(look(&arrivals), 1);
}

static enum gossip_need needs[2]; /* The last two that the table was told. */

static void note_need(struct gossip_table *, enum gossip_need need)
{
    needs[0] = needs[1];
    needs[1] = need;
}

static int save_nothing(struct gossip_table *, const struct gossip_entry *, size_t)
{
    return GOSSIP_ERR_FULL;
}

GUARD(only_pruning_may_use_the_reserve)
{
    static struct gossip_table_ops ops;

    for (int keeps = 0; is_case(keeps, 2); keeps++) {
        halt(2);
        ops = *n1->floor.table->ops;
        ops.need = note_need;
        ops.save = save_nothing;
        n1->floor.table->ops = &ops;
        put(n1, keeps ? "a" : nullptr);
        prune_all_but(n1, 0);
        assert_int_equal(needs[0], keeps ? GOSSIP_NEED_KEEP : GOSSIP_NEED_PRUNE);
        assert_int_equal(needs[1], GOSSIP_NEED_WRITE);

        /* A full disk does not keep the node from finding what to prune. */
        look(&(struct arrivals){});
    }
}

GUARD(marks_have_at_least_the_fields_of_the_first_version)
{
    uint8_t bytes[20] = {1};

    halt(1);
    for (int size = 1; is_case(size, sizeof(bytes)); size++) {
        struct table_changes changes = {};
        struct floor_marks marks;

        OK(blob_put(&changes, (struct blob_key){SPACE_MARKS, (const uint8_t *)"floor", 5},
                    &(struct writer){.data = bytes, .size = (size_t)size}, 0));
        OK(n1->floor.table->ops->save(n1->floor.table, changes.entries, changes.count));
        table_changes_clear(&changes);
        assert_int_equal(floor_read_marks(n1->floor.table, SPACE_MARKS, &marks) ==
                             GOSSIP_ERR_DAMAGED,
                         size < 11);
    }
}

GUARD(count_of_kept_values_begins_anew_when_the_floor_moves)
{
    struct recount recount = {};

    halt(2);
    put(n1, "b");
    prune_with(0, 0);
    assert_int_equal(revived_recount(n1, &recount), 1);
    recount.sum++;
    n1->floor.marks.skips++;
    assert_int_equal(revived_recount(n1, &recount), 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        GUARD_TEST(limit_overtakes_members_and_keeps_the_only_copy),
        GUARD_TEST(floor_stays_forced_until_the_member_has_caught_up),
        GUARD_TEST(lists_are_applied_once_for_each_floor),
        GUARD_TEST(behind_the_only_copy_go_events_whose_causes_are_gone),
        GUARD_TEST(nothing_is_pruned_while_a_floor_is_given_or_taken),
        GUARD_TEST(retention_keeps_an_event_in_doubt),
        GUARD_TEST(only_thinning_drops_values_that_a_cut_could_bring_back),
        GUARD_TEST(only_values_of_deleted_keys_are_dropped),
        GUARD_TEST(event_is_old_only_once_it_has_been_here_for_long),
        GUARD_TEST(nothing_is_old_for_a_while_after_the_clock_has_jumped),
        GUARD_TEST(events_of_earlier_runs_need_no_sample),
        GUARD_TEST(clock_that_is_set_back_makes_nothing_older),
        GUARD_TEST(only_pruning_may_use_the_reserve),
        GUARD_TEST(marks_have_at_least_the_fields_of_the_first_version),
        GUARD_TEST(count_of_kept_values_begins_anew_when_the_floor_moves),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
