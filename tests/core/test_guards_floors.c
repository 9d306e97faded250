/*
 * The guards around floors: what a node prunes, whose floor it takes, and what it believes of one.
 * Each case fails if one condition is missing.
 */
#include "tests/core/halted.h"

#include "gossip/floors/arrivals.h"
#include "gossip/floors/diverged.h"
#include "gossip/floors/give.h"
#include "gossip/floors/proving.h"
#include "gossip/floors/prune.h"
#include "gossip/floors/raise.h"
#include "gossip/floors/revived.h"
#include "gossip/floors/take.h"
#include "gossip/format/archive.h"
#include "gossip/format/proof.h"
#include "gossip/format/roster.h"
#include "gossip/history/branch.h"
#include "gossip/history/issued.h"
#include "gossip/members/cuts.h"
#include "gossip/members/holdings.h"
#include "gossip/members/lacks.h"
#include "gossip/publish/epoch.h"
#include "gossip/publish/lineage.h"
#include "gossip/publish/originals.h"
#include "gossip/publish/publish.h"
#include "gossip/sync/audit.h"
#include "gossip/sync/flow.h"
#include "gossip/sync/gap.h"
#include "gossip/sync/greet.h"
#include "gossip/sync/pages.h"
#include "gossip/sync/serve.h"
#include "gossip/values/key_index.h"
#include "gossip/values/siblings.h"

enum { HOUR_MS = STORY_HOUR_MS, DAY_MS = 24 * HOUR_MS, VOID_AUTHORS = 1000 };

/* ---- Pruning. ---- */

static struct gossip_pruned prune(unsigned flags)
{
    struct gossip_pruned pruned = {0};

    OK(key_index_prepare(n1));
    OK(prune_slice(n1, &(struct gossip_retention){0}, flags, n1->wall_ms, &pruned));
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
            put(n1, NULL);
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
    put(n1, NULL);
    confirm(n2, n1, 2);
    prune(PRUNE_FORCED);
    assert_true(reload(n1)->floor.marks.is_forced);

    halt(3);
    put(n1, NULL);
    confirm(n2, n1, 2);
    prune(PRUNE_FORCED);
    for (uint64_t seq = 2; seq <= 3; seq++) {
        put(n2, NULL);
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
        put(n1, NULL);
        put(n2, NULL);
        if (why == CAUSE_STAYS)
            carry(n1, n2, MESSAGE_PART);
        put(n2, NULL);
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

static bool is_kept(struct kept kept, const char *key, const struct author *author, uint64_t seq)
{
    struct place place;

    place_make(key, author->stored.id, seq, &place);
    return kept_has(kept, &place) == 1;
}

static void prune_with(uint64_t keep_events, unsigned flags)
{
    struct gossip_pruned pruned = {0};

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
    struct place place = {0};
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
    place = (struct place){0};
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
    struct arrivals arrivals = {0};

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
            arrivals = (struct arrivals){0}; /* As after a restart. */
    }
    assert_int_equal(arrivals.jumped_ms, 0);
}

GUARD(nothing_is_old_for_a_while_after_the_clock_has_jumped)
{
    enum { SMALL_JUMP, RUNNING, LARGE_JUMP, JUMP_WHILE_DOWN, CASES };

    for (int why = 0; is_case(why, CASES); why++) {
        struct arrivals arrivals = {0};

        halt(1);
        look(&arrivals);
        pass(n1, DAY_MS / 2);
        look(&arrivals);
        if (why == RUNNING)
            pass(n1, DAY_MS);
        else
            n1->wall_ms += DAY_MS / 2 + HOUR_MS + (why != SMALL_JUMP);
        if (why == JUMP_WHILE_DOWN)
            arrivals = (struct arrivals){0};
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
    struct arrivals arrivals = {0};
    uint64_t old;

    halt(2);
    OK(arrivals_look(n1, &arrivals, ABSENT_MS * 2, n1->wall_ms, 1, &old));
    assert_int_equal(old, 1);
    OK(arrivals_look(n1, &arrivals, ABSENT_MS * 2, n1->wall_ms + 4 * ABSENT_MS, 1, &old));
    assert_int_equal(arrivals.halt_ms, n1->now_ms + HOUR_MS);
}

GUARD(clock_that_is_set_back_makes_nothing_older)
{
    struct arrivals arrivals = {0};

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

static void note_need(struct gossip_table *table, enum gossip_need need)
{
    (void)table;
    needs[0] = needs[1];
    needs[1] = need;
}

static int save_nothing(struct gossip_table *table, const struct gossip_entry *entries,
                        size_t count)
{
    (void)table;
    (void)entries;
    (void)count;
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
        put(n1, keeps ? "a" : NULL);
        prune_all_but(n1, 0);
        assert_int_equal(needs[0], keeps ? GOSSIP_NEED_KEEP : GOSSIP_NEED_PRUNE);
        assert_int_equal(needs[1], GOSSIP_NEED_WRITE);

        /* A full disk does not keep the node from finding what to prune. */
        look(&(struct arrivals){0});
    }
}

GUARD(marks_have_at_least_the_fields_of_the_first_version)
{
    uint8_t bytes[20] = {1};

    halt(1);
    for (int size = 1; is_case(size, sizeof(bytes)); size++) {
        struct table_changes changes = {0};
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
    struct recount recount = {0};

    halt(2);
    put(n1, "b");
    prune_with(0, 0);
    assert_int_equal(revived_recount(n1, &recount), 1);
    recount.sum++;
    n1->floor.marks.skips++;
    assert_int_equal(revived_recount(n1, &recount), 1);
}

/* ---- Whose floor is taken. ---- */

/* n2 has pruned two puts of writer that n1 lacks, and tells it so. Nothing lets n1 take the floor.
 */
static void open_gap(struct gossip_node *writer)
{
    OK(try_publish(writer, &(struct publish_terms){.key = "a"}, 1));
    put(writer, "b");
    carry(writer, n2, MESSAGE_PART);
    prune_all_but(n2, 0);
    lose_mail();
    OK(serve_pruned(n2, peer_of(n2, n1)->number, author_of(n2, writer)->stored.id, 2));
    assert_int_equal(carry(n2, n1, MESSAGE_PRUNED), GOSSIP_DATAGRAM_ACCEPTED);
    n1->lasting.start.was_away = false;
    n1->wall_ms += ABSENT_MS / 2;
    for (size_t i = 0; i < n1->peers.count; i++)
        n1->peers.items[i]->absence.since_wall_ms = n1->wall_ms;
    n1->now_ms += 8 * n1->options.period_ms;
}

/* One round trip for the floor of n2. Returns whether n1 has saved all of it. */
static bool go_on(void)
{
    struct gossip_notice notice;
    int result = 0;

    OK(gap_time(n1));
    carry(n1, n2, MESSAGE_RECEIPT_ASK);
    carry(n1, n2, MESSAGE_PAGE_ASK);
    commit(n2);
    carry(n2, n1, MESSAGE_RECEIPT);
    do {
        carry(n1, n2, MESSAGE_ACK);
        OK(flows_time(n2));
        pass(n2, 1);
    } while (carry(n2, n1, MESSAGE_PAGE) != GOSSIP_DATAGRAM_VERDICTS &&
             flows_time(n1) == GOSSIP_OK);
    while (result == 0 && gap_has_work(n1) && gap_turning(n1) == NULL)
        result = gap_work(n1, &notice);
    assert_true(result >= 0);
    return gap_turning(n1) != NULL;
}

static bool comes_to_last_commit(void)
{
    for (size_t i = 0; i < 30; i++) {
        if (go_on())
            return true;
    }
    return false;
}

static void finish_floor(void)
{
    struct gossip_notice notice;

    assert_true(comes_to_last_commit());
    assert_int_equal(gap_work(n1, &notice), 1);
    reload(n1);
}

GUARD(floor_is_taken_only_for_a_reason)
{
    enum {
        TRUSTED,
        FORCED,
        NEW_NODE,
        RESTORED_NODE,
        YOUNG_STORE,
        GIVER_WAS_AWAY,
        GAP_IS_OLD,
        AUTHOR_WAS_AWAY,
        NEW_TO_AUTHOR,
        TAKEN,
        NO_REASON = TAKEN,
        NEW_BUT_KNOWN,
        OLD_BUT_UNKNOWN,
        GAP_IS_NOT_OLD_YET,
        NO_ROOM,
        READ_ONLY,
        CASES
    };

    for (int why = 0; is_case(why, CASES); why++) {
        struct peer *giver;
        struct peer *author;

        halt(3);
        giver = peer_of(n1, n2);
        author = peer_of(n1, n3);
        open_gap(n3);
        if (why == TRUSTED || why == NO_ROOM || why == READ_ONLY)
            assert_true(gap_trust(n1, giver));
        assert_false(gap_trust(n1, author));
        assert_int_equal(author->holdings.flags & RECEIPT_HAS_FLOOR, 0);
        n2->floor.marks.is_forced = why == FORCED;
        n1->lasting.start.was_away =
            why == NEW_NODE || why == NEW_BUT_KNOWN || why == NEW_TO_AUTHOR;
        n1->lasting.start.was_set_back = why == RESTORED_NODE;
        if (why == YOUNG_STORE)
            n1->wall_ms -= HOUR_MS;
        giver->absence.was_in_step =
            why != NEW_NODE && why != RESTORED_NODE && why != YOUNG_STORE && why != OLD_BUT_UNKNOWN;
        author->absence.was_in_step = why != NEW_TO_AUTHOR && why != OLD_BUT_UNKNOWN;
        giver->absence.was_long = why == GIVER_WAS_AWAY;
        author->absence.was_long = why == AUTHOR_WAS_AWAY;
        if (why == GAP_IS_OLD || why == GAP_IS_NOT_OLD_YET) {
            n1->now_ms = giver->holdings.gap.since_ms + ABSENT_MS / 2 - (why == GAP_IS_NOT_OLD_YET);
            giver->absence.since_ms = author->absence.since_ms = n1->now_ms;
        }
        n1->space.floor_ms = n1->now_ms + (why == NO_ROOM);
        n1->space.is_read_only = why == READ_ONLY;
        assert_int_equal(comes_to_last_commit(), why < TAKEN);
        if (why >= TAKEN) {
            assert_int_equal(lacks_gap(n1, giver),
                             why < NO_ROOM ? GOSSIP_GAP_IGNORED : GOSSIP_GAP_WAITING);
            continue;
        }
        assert_true(gap_trust(n1, giver));
        assert_true((giver->holdings.flags & RECEIPT_HAS_FLOOR) != 0);
        finish_floor();
        assert_int_equal(author_have(author_of(n1, n3)), 3);
        assert_int_equal(n1->floor.marks.kept, 2);
        assert_int_equal(n1->floor.marks.is_forced, why == FORCED);
        assert_int_equal(n1->floor.marks.last_gone, 3);
        assert_true(audit_is_needed(n1));
    }
}

GUARD(trust_is_for_one_gap_and_one_process)
{
    struct peer *giver;

    halt(3);
    giver = peer_of(n1, n2);
    giver->holdings.gap.is_trusted = true;
    open_gap(n3);
    assert_false(comes_to_last_commit());
    assert_true(gap_trust(n1, giver));
    assert_int_equal(lacks_gap(n1, giver), GOSSIP_GAP_WAITING);
    giver->state = GOSSIP_PEER_SILENT;
    assert_int_equal(lacks_gap(n1, giver), GOSSIP_GAP_NONE);
    peer_set_boot(giver, giver->boot_id + 1, 0);
    assert_false(giver->holdings.gap.is_trusted);
}

/* n1 takes the floor of n2, who has pruned all that it has. */
static void take_floor(void)
{
    open_gap(n2);
    assert_true(gap_trust(n1, peer_of(n1, n2)));
    finish_floor();
}

/* Requires that a node could take each value of the floor of n1. */
static void require_proven_values(void)
{
    struct kept_event kept = {0};

    while (kept_next(kept_of(n1), NULL, &kept) > 0) {
        const struct author *author =
            n1->authors.items[authors_find(&n1->authors, kept.excerpt.author)];

        assert_true(kept_get_links(kept_of(n1), &kept) >= 0);
        assert_true(proving_check(n1, author->stored.key, author->stored.epoch, &kept.excerpt));
    }
    kept_event_clear(&kept);
}

GUARD(value_stays_if_each_floor_has_it_or_does_not_cover_it)
{
    uint64_t last_gone;

    halt(2);
    put(n1, "replaced here");
    put(n1, "replaced there");
    carry(n1, n2, MESSAGE_PART);
    put(n2, "replaced there");
    put(n1, "replaced here");
    prune_all_but(n1, 0);
    put(n1, NULL);
    last_gone = n1->floor.marks.last_gone;
    n1->floor.marks.is_forced = 1;
    take_floor();
    assert_false(is_kept(kept_of(n1), "replaced here", author_of(n1, n1), 2));
    assert_false(is_kept(kept_of(n1), "replaced there", author_of(n1, n1), 3));
    assert_true(is_kept(kept_of(n1), "replaced here", author_of(n1, n1), 4));
    assert_int_equal(n1->floor.marks.kept, 4);
    assert_int_equal(author_of(n1, n1)->stored.floor, 4);
    assert_int_equal(n1->floor.marks.last_gone, last_gone);
    assert_true(n1->floor.marks.is_forced);
    require_proven_values();
}

GUARD(floor_of_many_pages_arrives_whole)
{
    enum { LARGE_VALUES, MANY_LINKS, MANY_AUTHORS, CASES };

    for (int why = 0; is_case(why, CASES); why++) {
        size_t values = why == LARGE_VALUES ? 9 : why == MANY_LINKS ? 140 : 20;

        halt(2);
        n2->lasting.without = WITHOUT_PUSH;
        for (size_t i = 0; i < values; i++) {
            n2->amnesia.evidence = why == MANY_AUTHORS ? GOSSIP_EVIDENCE_SIDE : 0;
            OK(try_publish(
                n2,
                &(struct publish_terms){.key = {'k', (char)('0' + i / 10), (char)('0' + i % 10)}},
                why == LARGE_VALUES ? 60000 : 1));
            while (why == MANY_LINKS && author_have(author_of(n2, n2)) % GOSSIP_SEAL_EVERY != 0)
                OK(try_publish(n2, NULL, 1));
            commit(n2);
        }
        peer_of(n1, n2)->acks = why == MANY_AUTHORS;
        take_floor();
        assert_int_equal(n1->floor.marks.kept, values + 2);
        assert_int_equal(author_of(n1, n1)->stored.floor, 1);
        require_proven_values();
    }
}

GUARD(floor_that_has_moved_is_taken_anew)
{
    halt(2);
    open_gap(n2);
    gap_trust(n1, peer_of(n1, n2));
    go_on();
    go_on();
    put(n2, "c");
    prune_all_but(n2, 0);
    assert_false(comes_to_last_commit());
    pass(n1, STORY_MINUTE_MS);
    finish_floor();
    assert_int_equal(n1->floor.marks.kept, 3);
}

GUARD(word_of_pruned_events_is_checked)
{
    static const struct {
        uint64_t seq;
        size_t size;
        enum gossip_verdict verdict;
    } cases[] = {
        {0, 24, GOSSIP_DATAGRAM_MALFORMED}, {GOSSIP_COUNTER_MAX + 1, 24, GOSSIP_DATAGRAM_MALFORMED},
        {2, 16, GOSSIP_DATAGRAM_MALFORMED}, {2, 25, GOSSIP_DATAGRAM_MALFORMED},
        {1, 24, GOSSIP_DATAGRAM_DUPLICATE}, {2, 24, GOSSIP_DATAGRAM_ACCEPTED},
        {3, 24, GOSSIP_DATAGRAM_DUPLICATE},
    };
    uint8_t message[25] = {0};

    halt(2);
    memcpy(message, author_of(n1, n2)->stored.id, GOSSIP_ID_SIZE);
    for (int i = 0; is_case(i, sizeof(cases) / sizeof(cases[0])); i++) {
        put_fixed(message + GOSSIP_ID_SIZE, cases[i].seq, 8);
        assert_int_equal(tell(n2, n1, MESSAGE_PRUNED, message, cases[i].size), cases[i].verdict);
    }

    /* Other peers get some time to bring the events. */
    assert_int_equal(lacks_gap(n1, peer_of(n1, n2)), GOSSIP_GAP_WAITING);
    pass(n1, 2 * n1->options.period_ms);
    OK(gap_time(n1));
    assert_int_equal(count_sent(n1, n2, MESSAGE_PAGE_ASK), 0);
    put(n2, NULL);
    carry(n2, n1, MESSAGE_PART);
    assert_int_equal(lacks_gap(n1, peer_of(n1, n2)), GOSSIP_GAP_NONE);
}

GUARD(floor_that_is_needed_no_more_is_dropped)
{
    for (int is_evicted = 0; is_case(is_evicted, 2); is_evicted++) {
        struct gossip_notice notice;

        halt(3);
        open_gap(n3);
        gap_trust(n1, peer_of(n1, n2));
        assert_true(comes_to_last_commit());
        if (is_evicted) {
            give_removal(n1, by_cluster(), n2->identity->key);
        } else {
            exchange(n1, n3);
            carry(n1, n3, MESSAGE_PULL);
            commit(n3);
            carry(n3, n1, MESSAGE_PART);
        }
        assert_null(gap_turning(n1));
        assert_int_equal(gap_work(n1, &notice), 0);
        assert_int_equal(n1->floor.stage, FLOOR_RESTING);
        assert_int_equal(n1->floor.marks.taken, 0);
    }
}

GUARD(observer_needs_no_reason_to_take_a_floor)
{
    halt_with(&(struct world_options){.nodes = 2, .store = WORLD_SQLITE, .observers = 1});
    put(n2, NULL);
    open_gap(n2);
    assert_true(peer_of(n1, n2)->absence.was_in_step);
    assert_true(comes_to_last_commit());
}

GUARD(floor_whose_export_has_failed_is_not_saved)
{
    halt(2);
    open_gap(n2);
    gap_trust(n1, peer_of(n1, n2));
    assert_true(comes_to_last_commit());
    gap_postpone(n1);
    assert_false(gap_has_work(n1));
    assert_int_equal(lacks_gap(n1, peer_of(n1, n2)), GOSSIP_GAP_UNSAVED);
}

GUARD(new_authors_of_a_floor_count_in_their_budget)
{
    halt(2);
    for (size_t i = 0; i < 15; i++) {
        n2->amnesia.evidence = GOSSIP_EVIDENCE_SIDE;
        put(n2, NULL);
    }
    open_gap(n2);
    n1->budgets.limits[GOSSIP_BUDGET_EPOCHS] = 1;
    gap_trust(n1, peer_of(n1, n2));
    assert_false(comes_to_last_commit());
    assert_in_range(n1->authors.count, 2 + 1, 2 + 11);
}

/* Neither node lacks a number that the other has. n1 has written its branch again, and is about to
 * take the floor that has the other one. */
static void meet_floor_over_own_fork(bool has_value)
{
    struct gossip_effects effects;
    struct peer *giver;

    halt(2);
    OK(try_publish(n1, has_value ? &(struct publish_terms){.key = "forgotten"} : NULL, 2));
    OK(gossip_node_take(n1, &effects));
    carry(n1, n2, MESSAGE_PART);
    prune_all_but(n2, 0);
    reload(n1);
    giver = peer_of(n1, n2);
    peer_set_boot(peer_of(n2, n1), n1->boot.id, 0);
    OK(greet_proven(n1, 0, &giver->address, n2->boot.id, 0));
    giver->records_first.sweeps = 0;
    n1->amnesia.start = START_OVER;
    n1->amnesia.evidence = 0;
    n1->lasting.start.was_away = false;
    put(n1, NULL);
    lose_mail();

    giver->holdings.flags = RECEIPT_HAS_FLOOR;
    holdings_note_difference(n1, giver, (struct gossip_dot){n1->self, 2});
    pass(n1, 30 * n1->options.period_ms);
    exchange(n1, n2);
    pass(n1, 8 * n1->options.period_ms);
    assert_false(comes_to_last_commit());
    assert_int_equal(n1->amnesia.evidence, GOSSIP_EVIDENCE_EVENTS);
    giver->shown = SHOWN_ALL;
    commit(n1);
    assert_int_equal(n1->stats.reissued, 1);
}

GUARD(floor_that_hides_an_own_fork_is_taken)
{
    meet_floor_over_own_fork(false);
    finish_floor();

    /* After a proof, the floor is of use only if it has a value of the other branch. */
    for (int has_value = 0; is_case(has_value, 2); has_value++) {
        struct gossip_notice notice;
        uint32_t self;

        meet_floor_over_own_fork(has_value);
        self = n1->self;
        n1->self = 0;
        prove_fork(n1, n1, 2);
        n1->self = self;
        commit(n1);
        assert_int_equal(gap_work(n1, &notice), has_value);
        assert_int_equal(n1->floor.marks.kept, has_value);
    }
}

GUARD(only_an_own_fork_below_a_floor_opens_a_gap)
{
    enum { OWN_FORK, FORK_OF_ANOTHER, PROOF_MAY_COME, NO_FLOOR, CASES };

    for (int why = 0; is_case(why, CASES); why++) {
        struct peer *peer;

        halt(2);
        peer = peer_of(n1, n2);
        gossip_vclock_clear(&peer->holdings.clock);
        holdings_note_difference(
            n1, peer,
            (struct gossip_dot){author_of(n1, why == FORK_OF_ANOTHER ? n2 : n1)->stored.number, 1});
        pass(n1, 30 * n1->options.period_ms - (why == PROOF_MAY_COME));
        peer->holdings.flags |= why == NO_FLOOR ? 0 : RECEIPT_HAS_FLOOR;
        OK(gap_review(n1, peer->number));
        assert_int_equal(n1->gap != NULL, why == OWN_FORK);
        assert_int_equal(lacks_gap(n1, peer), why == OWN_FORK          ? GOSSIP_GAP_WAITING
                                              : why == FORK_OF_ANOTHER ? GOSSIP_GAP_FORKED
                                                                       : GOSSIP_GAP_NONE);
        peer->holdings.differs.seq = 0;
        assert_int_equal(lacks_gap(n1, peer), GOSSIP_GAP_NONE);
    }
}

/* ---- A giver that lies. ---- */

static struct query asked_query(void)
{
    struct reader ask = last_sent(n1, n2, MESSAGE_PAGE_ASK);
    struct query query;

    assert_true(query_read(ask.data + 18, ask.size - 18, &query));
    return query;
}

/* Answers the last request of n1 with this page, and frees it. */
static void give(struct writer *page)
{
    uint64_t request = get_fixed(last_sent(n1, n2, MESSAGE_PAGE_ASK).data, 8);
    struct gossip_notice notice;

    for (size_t at = 0; at < page->size; at += PAGE_CHUNK) {
        uint8_t bytes[GOSSIP_PLAIN_MAX];
        struct writer chunk = {bytes, sizeof(bytes), 0, false};

        write_fixed(&chunk, request, 8);
        write_fixed(&chunk, 0, PAGE_HASH_SIZE);
        write_fixed(&chunk, page->size, 4);
        write_fixed(&chunk, at / PAGE_CHUNK, 2);
        write_bytes(&chunk, page->data + at,
                    page->size - at < PAGE_CHUNK ? page->size - at : PAGE_CHUNK);
        assert_int_equal(tell(n2, n1, MESSAGE_PAGE, bytes, chunk.size), GOSSIP_DATAGRAM_ACCEPTED);
    }
    free(page->data);
    while (gap_has_work(n1))
        OK(gap_work(n1, &notice));
    lose_mail();
    OK(gap_time(n1));
    OK(audit_time(n1));
}

/* The honest page for a query, without the item that names the next one. */
static struct writer open_page(const struct query *query)
{
    struct writer page = {0};
    struct page_item item;
    struct reader items;
    size_t end = 0;

    OK(give_page(n2, query, &page));
    items = (struct reader){page.data, page.size, 0, false};
    while (page_next(&items, &item) && item.kind != PAGE_NEXT)
        end = items.offset;
    page.size = end;
    return page;
}

static void end_page(struct writer *page, uint8_t next)
{
    if (next != 0)
        page_add(page, PAGE_NEXT, &next, 1);
}

/* n1 asks n2 for the first page of this kind. */
static struct query reach_page(enum query_kind kind)
{
    halt(2);
    open_gap(n2);
    gap_trust(n1, peer_of(n1, n2));
    OK(gap_time(n1));
    while (asked_query().kind != kind) {
        struct query query = asked_query();
        struct writer page = {0};

        OK(give_page(n2, &query, &page));
        give(&page);
    }
    return asked_query();
}

static bool is_given_up(void)
{
    return !floor_is_taking(&n1->floor) && count_sent(n1, n2, MESSAGE_PAGE_ASK) == 0;
}

GUARD(pages_come_in_their_order_and_only_the_last_is_short)
{
    static const uint8_t order[] = {QUERY_AUTHORS, QUERY_LINKS, QUERY_BARE};
    static const uint8_t follows[] = {QUERY_KEPT, QUERY_BARE, 0};

    for (int i = 0; is_case(i, 3 * (QUERY_BARE + 1)); i++) {
        struct query query = reach_page(order[i % 3]);
        struct writer page = open_page(&query);

        end_page(&page, (uint8_t)(i / 3));
        give(&page);
        assert_int_equal(is_given_up(), i / 3 != follows[i % 3]);
    }
}

GUARD(giver_of_an_older_version_is_not_asked_for_links)
{
    struct query query = reach_page(QUERY_AUTHORS);
    struct writer page = open_page(&query);

    peer_of(n1, n2)->holdings.flags &= ~(unsigned)RECEIPT_SHARES_LINKS;
    end_page(&page, QUERY_KEPT);
    give(&page);
    assert_int_equal(asked_query().kind, QUERY_KEPT);
}

GUARD(page_has_only_items_of_its_kind)
{
    enum {
        NEXT_IN_DISGUISE,
        TWO_ROSTERS,
        BROKEN_ROSTER,
        ROSTER_AMONG_VALUES,
        VALUE_AMONG_LINKS,
        CASES
    };
    static const uint8_t packed_next[] = {PAGE_NEXT, 2, QUERY_KEPT};
    static const uint8_t entry[LINKS_KEY_SIZE + PROOF_LINK_SIZE] = {0xff, 0xff,
                                                                    0xff, [GOSSIP_ID_SIZE] = 1};

    for (int why = 0; is_case(why, CASES); why++) {
        struct query query = reach_page(why == VALUE_AMONG_LINKS     ? QUERY_LINKS
                                        : why == ROSTER_AMONG_VALUES ? QUERY_BARE
                                                                     : QUERY_AUTHORS);
        struct writer page = open_page(&query);

        if (why == NEXT_IN_DISGUISE)
            page_add(&page, PAGE_PACKED, packed_next, sizeof(packed_next));
        else if (why == VALUE_AMONG_LINKS)
            page_add(&page, PAGE_VALUE, entry, sizeof(entry));
        else
            page_add(&page, PAGE_ROSTER, entry, GOSSIP_ID_SIZE + (why != BROKEN_ROSTER));
        if (why == TWO_ROSTERS)
            page_add(&page, PAGE_ROSTER, entry, GOSSIP_ID_SIZE + 1);
        end_page(&page, query.kind == QUERY_AUTHORS ? QUERY_KEPT
                        : query.kind == QUERY_LINKS ? QUERY_BARE
                                                    : 0);
        give(&page);
        assert_true(is_given_up());
    }
}

static struct page_item item_of(const struct writer *page, size_t index)
{
    struct reader items = {page->data, page->size, 0, false};
    struct page_item item;

    for (size_t i = 0; i <= index; i++)
        assert_true(page_next(&items, &item));
    return item;
}

GUARD(value_must_be_what_its_author_wrote)
{
    for (int is_bare = 0; is_case(is_bare, 2); is_bare++) {
        struct writer page;
        struct page_item item;
        struct excerpt excerpt;

        reach_page(QUERY_BARE);
        page = open_page(&(struct query){.kind = is_bare ? QUERY_BARE : QUERY_KEPT});
        item = item_of(&page, 1);
        assert_true(excerpt_read(item.bytes, item.size, &excerpt));
        page.data[excerpt.body + excerpt.body_size - 1 - page.data] ^= 1;
        give(&page);
        assert_true(is_given_up());
    }
}

GUARD(giver_pays_for_its_authors)
{
    struct query query = reach_page(QUERY_AUTHORS);
    struct writer page = open_page(&query);
    struct fetch fetch = {.peer = peer_of(n1, n2)->number};

    n1->budgets.limits[GOSSIP_BUDGET_BYTES] = 1;
    assert_int_equal(fetch_charge_giver(n1, &fetch, 1000), 0);
    assert_int_equal(fetch_charge_giver(n1, &fetch, 1000), 1);
    end_page(&page, QUERY_KEPT);
    give(&page);
    assert_true(floor_is_taking(&n1->floor));
    assert_true(gap_deadline(n1) >= n1->now_ms + 1000);
    assert_int_equal(count_sent(n1, n2, MESSAGE_PAGE_ASK), 0);
}

static int compare_ids(const void *a, const void *b)
{
    return memcmp(a, b, GOSSIP_ID_SIZE);
}

static struct {
    uint8_t id[GOSSIP_ID_SIZE];
    uint8_t epoch[GOSSIP_EPOCH_SIZE];
} void_authors[VOID_AUTHORS];

/* Evicts key, and makes up authors of it, as anybody can. They ascend, up to the first real one. */
static void make_void_authors(const uint8_t *key)
{
    const uint8_t *first = n1->authors.items[n1->authors.by_id[0]]->stored.id;
    size_t count = 0;

    give_eviction(n1, by_cluster(), key);
    for (uint64_t epoch = 1; count < VOID_AUTHORS; epoch++) {
        put_fixed(void_authors[count].epoch, epoch, GOSSIP_EPOCH_SIZE);
        author_id(n1->crypto, key, void_authors[count].epoch, void_authors[count].id);
        count += memcmp(void_authors[count].id, first, GOSSIP_ID_SIZE) < 0;
    }
    qsort(void_authors, count, sizeof(void_authors[0]), compare_ids);
}

/* A giver could fill the memory with them. If a later page allows the floor, none may be missing.
 */
GUARD(authors_are_not_kept_before_the_floor_is_allowed)
{
    struct query query = reach_page(QUERY_AUTHORS);
    const uint8_t *key = add_member(n1, 1, 0)->key;
    struct query next = {.kind = QUERY_AUTHORS};

    make_void_authors(key);
    place_make("", n1->records.hash, 0, &next.after);
    for (size_t i = 0; i < 2; i++) {
        struct writer page = open_page(&query);
        size_t start;

        page.size = 5 + PAGE_VERSION_SIZE;
        for (size_t j = 0; j < VOID_AUTHORS; j++)
            page_add_author(&page,
                            &(struct page_author){.key = key, .epoch = void_authors[j].epoch});
        start = page_begin(&page, PAGE_NEXT);
        writer_reserve(&page, 1 + next.after.size);
        query_write(&next, &page);
        page_end(&page, start);
        give(&page);
        assert_int_not_equal(asked_query().after.size, 0);

        page = open_page(&query);
        end_page(&page, QUERY_KEPT);
        give(&page);
        assert_int_equal(floor_is_taking(&n1->floor), i == 1);
        assert_int_equal(count_sent(n1, n2, MESSAGE_PAGE_ASK) > 0 &&
                             asked_query().kind == QUERY_AUTHORS,
                         i == 0);
    }
    assert_int_equal(n1->authors.count, 2);
}

/* Each author names a whole roster, and takes a few bytes when it is packed. */
GUARD(packed_page_does_not_grow_without_bound)
{
    enum { NAMED = 16000, FITTING = 3 * (PAGE_MAX / (NAMED * PAGE_MENTION_SIZE)) };
    static uint8_t mentions[NAMED][PAGE_MENTION_SIZE];

    for (int is_over = 0; is_case(is_over, 2); is_over++) {
        struct query query = reach_page(QUERY_AUTHORS);
        struct writer honest = open_page(&query);
        struct page_item item = item_of(&honest, 1);
        struct writer page = {0};
        struct writer bytes = {0};
        struct writer packed = {0};
        struct roster roster = {0};
        struct page_author author;

        assert_true(page_read_author(&item, &author));
        author.key = add_member(n1, 1, 0)->key;
        author.last.seal = NULL;
        author.mentions = mentions[0];
        author.mention_count = NAMED;
        make_void_authors(author.key);
        for (size_t i = 0; i < NAMED; i++) {
            put_fixed(mentions[i], 0x10000 + i, GOSSIP_ID_SIZE / 2);
            put_fixed(mentions[i] + GOSSIP_ID_SIZE, 1, 8);
            roster_write_entry(&bytes, mentions[i], 1);
        }
        OK(roster_read(bytes.data, bytes.size, &roster));
        page_add(&page, PAGE_VERSION, item_of(&honest, 0).bytes, PAGE_VERSION_SIZE);
        page_add(&page, PAGE_ROSTER, bytes.data, bytes.size);
        for (size_t i = 0; i < FITTING + 3 * (size_t)is_over; i++) {
            author.epoch = void_authors[i].epoch;
            author.last.author = void_authors[i].id;
            bytes.size = 0;
            page_add_author(&bytes, &author);
            item = item_of(&bytes, 0);
            OK(roster_pack(&roster, &item, &packed));
            page_add(&page, item.kind, item.bytes, item.size);
        }
        end_page(&page, QUERY_KEPT);
        give(&page);
        assert_int_equal(lacks_gap(n1, peer_of(n1, n2)),
                         is_over ? GOSSIP_GAP_WAITING : GOSSIP_GAP_IGNORED);
        roster_clear(&roster);
        free(honest.data);
        free(bytes.data);
        free(packed.data);
    }
}

GUARD(packed_item_names_only_entries_of_the_roster)
{
    static const struct {
        uint8_t bytes[12];
        unsigned size;
        int error;
    } cases[] = {
        {{PAGE_AUTHOR, 0, 1, 1, 0, 0, 0}, 7, GOSSIP_OK},
        {{PAGE_AUTHOR, 0, 1, 1, 0, 1, 9, 0, 0}, 9, GOSSIP_OK},
        {{PAGE_AUTHOR, 0, 1, 2, 0, 0, 0}, 7, GOSSIP_ERR_FORGED},       /* Ends past the roster. */
        {{PAGE_AUTHOR, 0, 1, 3, 0, 0, 0}, 7, GOSSIP_ERR_FORGED},       /* Begins past it. */
        {{PAGE_AUTHOR, 0, 2, 0, 1, 0, 0, 0, 0}, 9, GOSSIP_ERR_FORGED}, /* A second stretch does. */
        {{PAGE_AUTHOR, 0, 0, 0, 0}, 5, GOSSIP_ERR_FORGED},             /* An empty list. */
        {{PAGE_AUTHOR, 0, 1, 1, 0, 2, 0}, 7, GOSSIP_ERR_FORGED}, /* An exception past the list. */
        {{PAGE_AUTHOR, 0, 1, 1, 0, 0}, 6, GOSSIP_ERR_FORGED},    /* Nothing follows the list. */
        {{PAGE_AUTHOR, 4, 1}, 3, GOSSIP_ERR_FORGED},             /* Bytes are missing. */
        {{PAGE_AUTHOR}, 1, GOSSIP_ERR_FORGED},
    };
    static const uint8_t entries[2 * (GOSSIP_ID_SIZE + 1)] = {1};
    struct writer buffer = {0};
    struct roster roster = {0};

    OK(roster_read(entries, sizeof(entries), &roster));
    for (int i = 0; is_case(i, sizeof(cases) / sizeof(cases[0])); i++) {
        struct page_item item = {PAGE_PACKED, cases[i].bytes, cases[i].size};

        assert_int_equal(roster_unpack(&roster, &item, &buffer), cases[i].error);
    }
    roster_clear(&roster);
    free(buffer.data);
}

GUARD(packed_item_does_not_grow_past_a_page)
{
    enum { ENTRIES = 100, LIST_SIZE = ENTRIES * (GOSSIP_ID_SIZE + 1) };
    static const uint8_t entries[LIST_SIZE];
    static const uint8_t list[] = {0, ENTRIES, 0, 0, 0};
    static uint8_t bytes[2 + (PAGE_MAX / LIST_SIZE + 1) * sizeof(list)] = {PAGE_AUTHOR};
    struct page_item item = {PAGE_PACKED, bytes, sizeof(bytes)};
    struct writer buffer = {0};
    struct roster roster = {0};

    for (size_t at = 1; at + 1 < sizeof(bytes); at += sizeof(list))
        memcpy(bytes + at, list, sizeof(list));
    OK(roster_read(entries, sizeof(entries), &roster));
    assert_int_equal(roster_unpack(&roster, &item, &buffer), GOSSIP_ERR_FORGED);
    item.size -= sizeof(list);
    OK(roster_unpack(&roster, &item, &buffer));
    roster_clear(&roster);
    free(buffer.data);
}

GUARD(links_have_their_form_order_and_bound)
{
    static uint8_t bytes[LINKS_KEY_SIZE + GOSSIP_SEAL_EVERY * PROOF_LINK_SIZE];
    static const size_t wrong[] = {1, LINKS_KEY_SIZE, LINKS_KEY_SIZE + PROOF_LINK_SIZE + 1,
                                   sizeof(bytes)};
    struct page_item item = {PAGE_LINKS, bytes, sizeof(bytes) - PROOF_LINK_SIZE};
    struct taken_links links = {0};

    for (int i = 0; is_case(i, 4); i++)
        assert_int_equal(taken_links_add(&links, &(struct page_item){PAGE_LINKS, bytes, wrong[i]}),
                         GOSSIP_ERR_FORGED);
    bytes[0] = 1;
    OK(taken_links_add(&links, &item));
    assert_int_equal(taken_links_add(&links, &item), GOSSIP_ERR_FORGED);
    bytes[0] = 0;
    assert_int_equal(taken_links_add(&links, &item), GOSSIP_ERR_FORGED);
    links.bytes = (64 << 20) - 2 * sizeof(bytes);
    bytes[0] = 2;
    OK(taken_links_add(&links, &item));
    bytes[0] = 3;
    assert_int_equal(taken_links_add(&links, &item), GOSSIP_ERR_LIMIT);
    taken_links_clear(&links);
}

/* Three puts share a seal with the event after them. The middle one comes first or not at all. */
GUARD(value_without_its_links_must_lead_to_the_seal)
{
    enum { SOUND, OTHER_BODY, OTHER_HASH, OTHER_BODY_AND_HASH, OTHER_SEAL, MORE_LINKS, CASES };
    struct writer shared = {0};
    struct writer values = {0};
    struct chain_owner owner;

    halt(2);
    owner = (struct chain_owner){n2->identity->cluster, n2->identity->key,
                                 author_of(n2, n2)->stored.epoch};
    for (size_t i = 0; i < 3; i++)
        OK(try_publish(n2, &(struct publish_terms){.key = {"abc"[i]}}, 1));
    put(n2, NULL);
    prune_all_but(n2, 0);
    OK(give_page(n2, &(struct query){.kind = QUERY_LINKS}, &shared));
    OK(give_page(n2, &(struct query){.kind = QUERY_BARE}, &values));
    for (int i = 0; is_case(i, 6 * CASES); i++) {
        struct page_item item = item_of(&shared, 1);
        struct taken_links links = {0};
        struct excerpt excerpt;
        uint8_t inner[GOSSIP_HASH_SIZE];
        uint8_t hash[GOSSIP_HASH_SIZE];
        int why = i / 6;

        OK(taken_links_add(&links, &item));
        item = item_of(&values, 2);
        assert_true(excerpt_read(item.bytes, item.size, &excerpt));
        if (i % 2 == 1)
            assert_true(taken_links_check(&links, n1->crypto, &owner, &excerpt));
        item = item_of(&values, 1 + i / 2 % 3);
        assert_true(excerpt_read(item.bytes, item.size, &excerpt));
        excerpt.body_size -= why == OTHER_BODY || why == OTHER_BODY_AND_HASH;
        event_inner(n1->crypto, excerpt.mentions_hash, excerpt.body, excerpt.body_size, inner);
        event_hash(n1->crypto, &owner, excerpt.seq, excerpt.previous, (uint32_t)excerpt.body_size,
                   inner, hash);
        if (why == OTHER_BODY_AND_HASH)
            excerpt.hash = hash;
        if (why == OTHER_HASH)
            excerpt.hash = n1->records.hash;
        if (why == OTHER_SEAL)
            excerpt.seal = n1->identity->secret;
        if (why == MORE_LINKS)
            excerpt.link_count = 60;
        for (size_t again = 0; again < 2; again++)
            assert_int_equal(taken_links_check(&links, n1->crypto, &owner, &excerpt), why == SOUND);
        taken_links_clear(&links);
    }
    free(shared.data);
    free(values.data);
}

GUARD(pages_go_only_to_members_that_ask_well)
{
    uint8_t ask[19] = {[17] = 1, [18] = QUERY_AUTHORS};
    struct query query = {.kind = QUERY_LINKS};
    struct writer page = {0};
    char key[2 * GOSSIP_SIGNATURE_SIZE + 2] = {0};

    halt(2);
    prune_all_but(n1, 0);
    peer_of(n1, n2)->has_left = true;
    ask[18] = QUERY_KEPT;
    assert_int_equal(tell(n2, n1, MESSAGE_PAGE_ASK, ask, sizeof(ask)), GOSSIP_DATAGRAM_REFUSED);
    ask[18] = QUERY_AUTHORS;
    peer_of(n1, n2)->has_left = false;
    assert_int_equal(tell(n2, n1, MESSAGE_PAGE_ASK, ask, sizeof(ask)), GOSSIP_DATAGRAM_ACCEPTED);
    assert_true(peer_of(n1, n2)->read_bytes > 65536);
    for (unsigned kind = 0; kind < 256; kind++)
        assert_int_equal(query_read((uint8_t[]){(uint8_t)kind}, 1, &query),
                         kind % 128 >= 1 && kind % 128 <= 7);
    assert_false(query_read(ask + 18, 0, &query));

    for (size_t i = 0; i < 2; i++) {
        memset(key, i == 0 ? 'x' : 'a', 2 * GOSSIP_SIGNATURE_SIZE + i);
        query = (struct query){.kind = QUERY_LINKS};
        place_make(key, n1->records.hash, 0, &query.after);
        assert_int_equal(give_page(n1, &query, &page), GOSSIP_ERR_NOT_FOUND);
    }
    free(page.data);
}

/* A taker notices by the version that the floor has moved between two pages. */
GUARD(version_of_a_page_changes_with_the_floor)
{
    struct writer pages[2] = {0};

    halt(2);
    prune_all_but(n1, 0);
    for (size_t i = 0; i < 2; i++) {
        OK(give_page(n1, &(struct query){.kind = QUERY_BARE}, &pages[i]));
        n1->floor.marks.skips++;
    }
    assert_memory_not_equal(item_of(&pages[0], 0).bytes, item_of(&pages[1], 0).bytes,
                            PAGE_VERSION_SIZE);
    free(pages[0].data);
    free(pages[1].data);
}

/* Meanwhile the node may have pruned an event that replaces the value. */
GUARD(value_of_a_peer_is_not_taken_after_the_floor_has_moved)
{
    for (int has_moved = 0; is_case(has_moved, 2); has_moved++) {
        struct kept_event kept = {0};
        struct floor_commit loss;

        halt(2);
        put(n1, "a");
        carry(n1, n2, MESSAGE_PART);
        prune_all_but(n1, 0);
        floor_commit_begin(n1, kept_of(n1), &loss);
        assert_int_equal(kept_next(kept_of(n1), NULL, &kept), 1);
        assert_true(kept_remove(&loss.changes, &kept) >= 0);
        loss.marks.is_thinned = 1;
        OK(floor_commit_save(n1, &loss));
        floor_commit_clear(&loss);
        kept_event_clear(&kept);

        OK(audit_review(n1, 0));
        OK(audit_time(n1));
        for (size_t i = 0; i < 2; i++) {
            struct query query = asked_query();
            struct writer page = open_page(&query);

            n1->floor.marks.skips += has_moved && i == 1;
            give(&page);
            assert_int_equal(audit_has_work(n1), !has_moved && i == 1);
            pass(n1, STORY_SECOND_MS);
            OK(audit_time(n1));
        }
    }
}

static int read_archive(void *context, void *buffer, size_t size)
{
    struct reader *bytes = context;

    if (size > bytes->size - bytes->offset)
        size = bytes->size - bytes->offset;
    memcpy(buffer, read_bytes(bytes, size), size);
    return (int)size;
}

static void append(struct writer *bytes, const struct archive_writer *writer)
{
    writer_reserve(bytes, writer->size);
    write_bytes(bytes, writer->bytes, writer->size);
}

GUARD(end_of_an_archive_must_be_what_its_exporter_signed)
{
    enum {
        WITH_ALL_AUTHORS,
        WITH_SOME,
        SOUND,
        OTHER_SIGNER = SOUND,
        OTHER_COUNT,
        TWO_ROSTERS,
        CASES
    };
    static const uint8_t entry[GOSSIP_ID_SIZE + 1];

    halt(2);
    for (int why = 0; is_case(why, CASES); why++) {
        struct signer signer = identity_signer(n1->identity);
        struct archive_writer writer = {0};
        struct archive_reader reader = {0};
        struct gossip_archive told = {0};
        struct archive_block block;
        struct writer bytes = {0};
        struct reader source;

        OK(archive_write_pruned_header(&writer, n1->crypto, n1->identity->cluster));
        append(&bytes, &writer);
        for (int i = 0; i <= (why == TWO_ROSTERS); i++) {
            OK(archive_write_item(&writer, ARCHIVE_FLOOR,
                                  &(struct page_item){PAGE_ROSTER, entry, sizeof(entry)}));
            append(&bytes, &writer);
        }
        if (why == OTHER_SIGNER)
            signer.issuer = n2->identity->key;
        writer.events += why == OTHER_COUNT;
        OK(archive_write_signed_end(&writer, &signer, why != WITH_SOME));
        append(&bytes, &writer);
        source = (struct reader){bytes.data, bytes.size, 0, false};
        OK(archive_open(&reader, n1->crypto, read_archive, &source, &told));
        assert_int_equal(archive_next(&reader, &block), why < SOUND ? 0 : GOSSIP_ERR_DAMAGED);
        assert_int_equal(reader.is_signed, why < SOUND);
        assert_int_equal(reader.is_signed && reader.has_all_authors, why == WITH_ALL_AUTHORS);
        archive_close(&reader);
        archive_writer_clear(&writer);
        free(bytes.data);
    }
}

/* ---- A floor over another chain. ---- */

/* The take of n2's floor at n1, with its authors. */
static struct take *read_authors(void)
{
    struct writer page = open_page(&(struct query){.kind = QUERY_AUTHORS});
    struct reader items = {page.data, page.size, 0, false};
    struct page_item item;
    struct take *take;

    OK(take_begin(&take));
    assert_true(page_next(&items, &item));
    while (page_next(&items, &item))
        OK(take_author(n1, take, &item));
    free(page.data);
    return take;
}

static struct page_author *shown_of(struct take *take, const struct gossip_node *writer)
{
    size_t i = 0;

    while (memcmp(take->authors[i].key, writer->identity->key, GOSSIP_KEY_SIZE) != 0)
        i++;
    return &take->authors[i];
}

GUARD(longer_chain_yields_only_if_it_is_own_and_unconfirmed)
{
    enum { YIELDS, SAME_CHAIN, REFUSED, CONFIRMED = REFUSED, HAS_LEFT, IS_OUT, OF_ANOTHER, CASES };

    for (int why = 0; is_case(why, CASES); why++) {
        struct gossip_node *writer;
        struct author *author;
        struct take *take;

        halt(3);
        writer = why == OF_ANOTHER ? n3 : n1;
        put(writer, NULL);
        carry(writer, n2, MESSAGE_PART);
        prune_all_but(n2, 0);
        put(writer, "a");
        carry(n3, n1, MESSAGE_PART);
        author = author_of(n1, writer);
        take = read_authors();
        if (why != SAME_CHAIN)
            shown_of(take, writer)->last.hash = n1->records.hash;
        author->in_run.confirmed = why == CONFIRMED ? 2 : 1;
        n1->has_left = why == HAS_LEFT;
        n1->standing.end = why == IS_OUT ? n1->records.items[0] : NULL;
        assert_int_equal(take_has_other_branch(n1, take), why != SAME_CHAIN && why != OF_ANOTHER);
        assert_int_equal(take_accept(n1, take), why >= REFUSED ? GOSSIP_ERR_EXISTS : why == YIELDS);
        assert_int_equal(author->diverged, why == YIELDS ? 2 : 0);
        assert_int_equal(take->has_other_branch, why == YIELDS);
        take_destroy(n1, take);
        assert_int_equal(author->diverged, 0);
        assert_false(n1->reissue.has_diverged);
    }
}

static void work(struct take *take)
{
    while (take_has_work(n1, take) && !take_turns_next(take))
        OK(take_work(n1, take));
}

/* The stamps show nothing: the floor's last event is later than all of ours. */
GUARD(values_and_memory_show_where_an_own_chain_has_diverged)
{
    enum { BY_A_VALUE, BY_MEMORY, CASES };

    for (int why = 0; is_case(why, CASES); why++) {
        struct gossip_effects effects;
        struct page_item item;
        struct writer page;
        struct take *take;

        halt(2);
        OK(try_publish(n1, &(struct publish_terms){.key = "a"}, 2));
        n1->gathered.next_ms = 0;
        pass(n1, STORY_HOUR_MS);
        OK(try_publish(n1, NULL, 1));
        OK(try_publish(n1, NULL, 1));
        OK(gossip_node_take(n1, &effects));
        carry(n1, n2, MESSAGE_PART);
        prune_all_but(n2, 0);
        reload(n1)->amnesia.start = START_OVER;
        put(n1, "b");
        author_of(n1, n1)->in_run.first_written = why == BY_MEMORY ? 2 : 0;

        take = read_authors();
        assert_int_equal(take_accept(n1, take), 1);
        assert_int_equal(author_of(n1, n1)->diverged, 0);
        work(take);
        page = open_page(&(struct query){.kind = QUERY_KEPT});
        item = item_of(&page, 1);
        if (why == BY_A_VALUE)
            OK(take_kept(n1, take, &item));
        take_end(n1, take);
        assert_int_equal(author_of(n1, n1)->diverged, 2);
        free(page.data);
        take_destroy(n1, take);
    }
}

GUARD(only_an_own_seal_shows_another_branch)
{
    struct take *take;
    struct page_author *shown;

    halt(2);
    prune_all_but(n2, 0);
    take = read_authors();
    shown = shown_of(take, n1);
    shown->last.hash = n1->records.hash;
    shown->last.seal = NULL;
    assert_int_equal(take_has_other_branch(n1, take), 0);
    shown->last.seal = n1->identity->secret;
    prove_fork(n1, n1, 1);
    assert_int_equal(take_has_other_branch(n1, take), 0);
    take_destroy(n1, take);

    halt(2);
    put(n1, NULL);
    prune_all_but(n1, 0);
    assert_false(diverged_may_yield(n1, author_of(n1, n1), 2));
    assert_true(diverged_may_yield(n1, author_of(n1, n1), 3));
}

static int take_stamp(void *context, const struct gossip_record *record)
{
    struct frame frame;

    assert_true(frame_read(record->as.event.body, record->as.event.body_size, &frame));
    *(uint64_t *)context = frame.hlc;
    return 1;
}

/* All own events from author->diverged on are written again. One too late is lost, and one too
 * early brings an old value back. */
GUARD(own_chain_diverges_at_the_first_event_that_the_floor_cannot_have)
{
    static const struct {
        uint64_t stamp_of; /* The floor's last event has the stamp of this one of our six. */
        uint64_t kept;     /* The floor keeps an event of this number, */
        bool is_same;      /* which is ours, */
        bool follows_ours; /* or follows ours. */
        uint64_t first_written;
        uint64_t diverged;
    } cases[] = {
        {6, 0, false, false, 0, 0}, {5, 0, false, false, 0, 6}, {3, 0, false, false, 0, 4},
        {6, 5, false, true, 0, 5},  {6, 5, false, false, 0, 4}, {3, 6, false, true, 0, 4},
        {6, 2, false, false, 0, 3}, {6, 0, false, false, 5, 5}, {6, 0, false, false, 1, 3},
        {6, 5, true, true, 4, 6},   {6, 5, true, true, 5, 6},   {6, 6, true, true, 4, 0},
    };

    for (int i = 0; is_case(i, sizeof(cases) / sizeof(cases[0])); i++) {
        uint8_t hashes[2][GOSSIP_HASH_SIZE] = {0};
        struct excerpt event = {.seq = 9, .hash = hashes[0], .previous = hashes[1]};
        struct author *own;

        halt(1);
        own = author_of(n1, n1);
        for (size_t j = 0; j < 5; j++)
            put(n1, NULL);
        prune_all_but(n1, 4);
        own->in_run.first_written = cases[i].first_written;
        n1->reissue.has_issued = true;
        n1->reissue.is_due = false;
        events_read(&n1->contexts, n1->self, cases[i].stamp_of, cases[i].stamp_of, take_stamp,
                    &event.frame.hlc);
        OK(diverged_begin(n1, own, &event));
        event.seq = cases[i].kept;
        if (cases[i].is_same)
            branch_hash(n1, n1->self, event.seq, hashes[0]);
        if (cases[i].follows_ours)
            branch_hash(n1, n1->self, event.seq - 1, hashes[1]);
        if (event.seq > 0)
            OK(diverged_note(n1, own, &event));
        diverged_end(n1, own);
        assert_int_equal(own->diverged, cases[i].diverged);
        assert_int_equal(n1->reissue.has_diverged, own->diverged != 0);
        assert_int_equal(n1->reissue.is_due, own->diverged != 0);
        assert_int_equal(n1->reissue.has_issued, own->diverged == 0);

        OK(issued_find_own(n1));
        OK(originals_find_stored(n1));
        assert_int_equal(n1->reissue.waiting_count, own->diverged == 0 ? 0 : 7 - own->diverged);
        n1->reissue.is_due = false;
        diverged_forget(n1);
        assert_int_equal(n1->reissue.waiting_count, 0);
        assert_int_equal(n1->reissue.is_due, cases[i].diverged != 0);
        assert_int_equal(n1->reissue.has_issued, cases[i].diverged == 0);
    }
}

/* n1 was set back, and has written two puts. n2 has pruned the put that n1 has forgotten. */
GUARD(floor_waits_until_the_own_branch_is_written_again)
{
    struct gossip_effects effects;
    struct page_item item;
    struct writer page;
    struct take *take;
    uint32_t forked;

    halt(2);
    forked = n1->self;
    put(n1, "b");
    OK(try_publish(n1, &(struct publish_terms){.key = "a"}, 2));
    n1->gathered.next_ms = 0;
    OK(gossip_node_take(n1, &effects));
    carry(n1, n2, MESSAGE_PART);
    prune_all_but(n2, 0);
    reload(n1)->amnesia.start = START_OVER;
    author_of(n1, n1)->in_run.first_written = 0;
    put(n1, "a");
    put(n1, "b");

    take = read_authors();
    assert_int_equal(take_accept(n1, take), 1);
    OK(epoch_note_evidence(n1, GOSSIP_EVIDENCE_EVENTS));
    work(take);
    page = open_page(&(struct query){.kind = QUERY_KEPT});
    item = item_of(&page, 1);
    OK(take_kept(n1, take, &item));
    item = item_of(&page, 2);
    OK(take_kept(n1, take, &item));
    free(page.data);
    work(take);
    take_end(n1, take);
    assert_false(take_has_work(n1, take));
    n1->peers.items[0]->state = GOSSIP_PEER_ALIVE;
    n1->peers.items[0]->shown = SHOWN_ALL;
    commit(n1);
    assert_int_equal(n1->stats.reissued, 2);
    OK(take_work(n1, take));
    take_destroy(n1, take);

    reload(n1);
    assert_int_equal(n1->authors.items[forked]->stored.have, 3);
    assert_int_equal(n1->authors.items[forked]->stored.cut, 4);
    assert_int_equal(n1->options.store->ops->has(n1->options.store, forked, 4), 0);
    OK(key_index_prepare(n1));
    assert_int_equal(siblings_count_with(n1, "a", (struct gossip_dot){forked, 3}, 0), 2);
    assert_int_equal(siblings_count_with(n1, "b", (struct gossip_dot){forked, 2}, 0), 0);
}

/* Once the floor is taken, the copy's context names the values of the other branch. */
GUARD(copy_that_cannot_spare_the_other_branch_has_no_key)
{
    for (int is_over = 0; is_case(is_over, 2); is_over++) {
        struct gossip_effects effects;
        struct page_item item;
        struct reader items;
        struct writer page;
        struct beside beside;
        struct take *take;

        halt(2);
        put(n2, "a");
        n1->lasting.without = WITHOUT_PUSH;

        /* The copy also names its original. */
        for (int i = 1; i < GOSSIP_BESIDE_MAX + is_over; i++)
            OK(try_publish(n1, &(struct publish_terms){.key = "a", .has_context = true}, 1));
        OK(gossip_node_take(n1, &effects));
        OK(serve_push(n1, n1->self, 2, SIZE_MAX / 2, &(uint32_t){0}, 1));
        carry(n1, n2, MESSAGE_PART);
        prune_all_but(n2, 0);
        reload(n1)->amnesia.start = START_OVER;
        for (size_t i = 0; i <= GOSSIP_BESIDE_MAX; i++)
            OK(try_publish(n1, NULL, 1));
        put(n1, "a");

        take = read_authors();
        assert_int_equal(take_accept(n1, take), 1);
        work(take);
        for (struct query query = {.kind = QUERY_KEPT}; query.kind != 0; free(page.data)) {
            page = (struct writer){0};
            OK(give_page(n2, &query, &page));
            query.kind = 0;
            for (items = (struct reader){page.data, page.size, 0, false};
                 page_next(&items, &item);) {
                if (item.kind == PAGE_VALUE)
                    OK(take_kept(n1, take, &item));
                if (item.kind == PAGE_NEXT)
                    assert_true(query_read(item.bytes, item.size, &query));
            }
        }
        take_end(n1, take);
        work(take);
        OK(originals_find_stored(n1));
        assert_int_equal(keyed_original_judge(
                             n1, n1->reissue.waiting[n1->reissue.waiting_count - 1].keyed, &beside),
                         is_over ? GOSSIP_REISSUED_KEYLESS : GOSSIP_REISSUED_WHOLE);
        take_destroy(n1, take);
    }
}

GUARD(chain_of_the_same_length_is_replaced)
{
    struct take *take;

    halt(3);
    prune_all_but(n2, 0);
    take = read_authors();
    shown_of(take, n3)->last.hash = n1->records.hash;
    assert_int_equal(take_accept(n1, take), 0);
    take_destroy(n1, take);
}

GUARD(end_of_an_own_chain_has_one_proof)
{
    for (int is_cut_there = 0; is_case(is_cut_there, 2); is_cut_there++) {
        struct gossip_author_record record;
        struct floor_commit commit;

        halt(1);
        put(n1, NULL);
        put(n1, NULL);
        prove_fork(n1, n1, is_cut_there ? 2 : 3);
        record = author_of(n1, n1)->stored;
        floor_commit_begin(n1, kept_spare(n1), &commit);
        OK(diverged_cut(n1, author_of(n1, n1),
                        &(struct excerpt){.seq = 1, .hash = n1->records.hash}, &commit, &record));
        assert_int_equal(record.cut, 2);
        assert_int_equal(commit.records.record_count, is_cut_there ? 0 : 2);
        if (!is_cut_there)
            assert_null(commit.records.records[0].as.signed_record.bytes);
        floor_commit_clear(&commit);
    }
}

GUARD(value_of_an_unknown_author_passes_only_if_authors_were_left_out)
{
    for (int has_dropped = 0; is_case(has_dropped, 2); has_dropped++) {
        struct page_item item;
        struct writer page;
        struct take *take;

        halt(2);
        prune_all_but(n2, 0);
        take = read_authors();
        n2->amnesia.evidence = GOSSIP_EVIDENCE_SIDE;
        put(n2, "a");
        prune_all_but(n2, 0);
        OK(take_accept(n1, take));
        work(take);
        take->has_dropped = has_dropped;
        page = open_page(&(struct query){.kind = QUERY_KEPT});
        item = item_of(&page, 1);
        assert_int_equal(take_kept(n1, take, &item), has_dropped ? GOSSIP_OK : GOSSIP_ERR_FORGED);
        assert_int_equal(take->commit.changes.growth, 0);
        OK(fetch_charge(n1, &(struct fetch){0}, &item));
        free(page.data);
        take_destroy(n1, take);
    }
}

GUARD(authors_without_a_seal_need_somebody_who_names_them)
{
    enum { MADE_UP, NAMED, NAMED_BY_EVICTION, CASES };

    for (int why = 0; is_case(why, CASES); why++) {
        static const uint8_t epoch[GOSSIP_EPOCH_SIZE] = {1};
        struct eviction_last last = {.epoch = {why == NAMED_BY_EVICTION}, .seq = 1};
        uint8_t mention[PAGE_MENTION_SIZE] = {[PAGE_MENTION_SIZE - 1] = 1};
        struct page_author authors[2];
        struct take take = {.authors = authors, .count = 2};
        const struct gossip_identity *member;
        struct eviction eviction;
        struct signer signer;
        size_t place;

        halt(2);
        signer = by_cluster();
        member = add_member(n1, 1, 0);
        eviction_make(n1->crypto, &signer, member->key, &last, 1, &eviction);
        give_record(n1, eviction.bytes, eviction.size);
        author_id(n1->crypto, member->key, epoch, mention);
        place = memcmp(mention, author_of(n1, n2)->stored.id, GOSSIP_ID_SIZE) > 0;
        authors[place] =
            (struct page_author){.key = member->key, .epoch = epoch, .last.author = mention};
        authors[!place] = (struct page_author){.key = n2->identity->key,
                                               .epoch = author_of(n1, n2)->stored.epoch,
                                               .last.author = author_of(n1, n2)->stored.id,
                                               .mention_count = why == NAMED,
                                               .mentions = mention};
        n1->budgets.limits[GOSSIP_BUDGET_EPOCHS] = 1;
        OK(take_admit(n1, &take, peer_of(n1, n2)->number));
        assert_int_equal(take.count, why == MADE_UP ? 1 : 2);
        assert_int_equal(take.has_dropped, why == MADE_UP);
        assert_int_equal(n1->authors.count, why == NAMED ? 3 : 2);

        /* It counts in the budget now, whatever stamp the giver claims. */
        if (why == NAMED)
            assert_true(n1->peers.items[1]->budget.written[GOSSIP_BUDGET_EPOCHS].full_ms >
                        (double)n1->now_ms);
    }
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
        GUARD_TEST(floor_is_taken_only_for_a_reason),
        GUARD_TEST(trust_is_for_one_gap_and_one_process),
        GUARD_TEST(value_stays_if_each_floor_has_it_or_does_not_cover_it),
        GUARD_TEST(floor_of_many_pages_arrives_whole),
        GUARD_TEST(floor_that_has_moved_is_taken_anew),
        GUARD_TEST(word_of_pruned_events_is_checked),
        GUARD_TEST(floor_that_is_needed_no_more_is_dropped),
        GUARD_TEST(observer_needs_no_reason_to_take_a_floor),
        GUARD_TEST(floor_whose_export_has_failed_is_not_saved),
        GUARD_TEST(new_authors_of_a_floor_count_in_their_budget),
        GUARD_TEST(floor_that_hides_an_own_fork_is_taken),
        GUARD_TEST(only_an_own_fork_below_a_floor_opens_a_gap),
        GUARD_TEST(pages_come_in_their_order_and_only_the_last_is_short),
        GUARD_TEST(giver_of_an_older_version_is_not_asked_for_links),
        GUARD_TEST(page_has_only_items_of_its_kind),
        GUARD_TEST(value_must_be_what_its_author_wrote),
        GUARD_TEST(giver_pays_for_its_authors),
        GUARD_TEST(authors_are_not_kept_before_the_floor_is_allowed),
        GUARD_TEST(packed_page_does_not_grow_without_bound),
        GUARD_TEST(packed_item_names_only_entries_of_the_roster),
        GUARD_TEST(packed_item_does_not_grow_past_a_page),
        GUARD_TEST(links_have_their_form_order_and_bound),
        GUARD_TEST(value_without_its_links_must_lead_to_the_seal),
        GUARD_TEST(pages_go_only_to_members_that_ask_well),
        GUARD_TEST(version_of_a_page_changes_with_the_floor),
        GUARD_TEST(value_of_a_peer_is_not_taken_after_the_floor_has_moved),
        GUARD_TEST(end_of_an_archive_must_be_what_its_exporter_signed),
        GUARD_TEST(longer_chain_yields_only_if_it_is_own_and_unconfirmed),
        GUARD_TEST(values_and_memory_show_where_an_own_chain_has_diverged),
        GUARD_TEST(only_an_own_seal_shows_another_branch),
        GUARD_TEST(own_chain_diverges_at_the_first_event_that_the_floor_cannot_have),
        GUARD_TEST(floor_waits_until_the_own_branch_is_written_again),
        GUARD_TEST(copy_that_cannot_spare_the_other_branch_has_no_key),
        GUARD_TEST(chain_of_the_same_length_is_replaced),
        GUARD_TEST(end_of_an_own_chain_has_one_proof),
        GUARD_TEST(value_of_an_unknown_author_passes_only_if_authors_were_left_out),
        GUARD_TEST(authors_without_a_seal_need_somebody_who_names_them),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
