/*
 * A cluster that is written for ever: what pruning writes, when it begins, and what it gives back
 * to the budgets.
 */
#include "gossip/library/host.h"
#include "tests/support/by_hand.h"

enum { WRITER, PEER, KEYS = 300, AT_ONCE = 100, MIB = 1 << 20 };

static struct world *world;
static uint64_t written;

static void begin_steady(struct story *story, const char *config)
{
    world = story_begin_with(story, 2,
                             &(struct world_options){.has_reserve = true, .examine_every = 100000});
    written = 0;
    for (unsigned i = 0; i < 2; i++) {
        world_stop(world, i);
        world_configure(world, i, config);
        world_start(world, i);
    }
    world_run(world, 2 * (uint64_t)STORY_MINUTE_MS);
}

static struct gossip_node *node_of(unsigned number)
{
    return world_gossip(world, number)->node;
}

/* Puts the keys in turn, some at once and then a pause. */
static void write_some(uint64_t count, uint64_t keys, size_t size, uint64_t pause_ms)
{
    static const char value[4000];

    for (uint64_t end = written + count; written < end;) {
        char key[24];

        snprintf(key, sizeof(key), "k%u", (unsigned)(written * 7 % keys));
        assert_true(world_publish_with(
            world, WRITER,
            &(struct gossip_publication){.size = sizeof(struct gossip_publication),
                                         .key = key,
                                         .data = value,
                                         .data_size = size}));
        if (++written % AT_ONCE == 0)
            world_run(world, pause_ms);
    }
}

static uint64_t count_stored(unsigned number)
{
    return node_of(number)->delivery - node_of(number)->floor.marks.passed;
}

static void keep_waits_until_a_compaction_pays(struct story *story)
{
    begin_steady(story, "keep = 100\n");
    write_some(1000, KEYS, 20, 500);
    for (int round = 0; round < 50; round++) {
        write_some(AT_ONCE, KEYS, 20, 500);
        assert_in_range(count_stored(PEER), 100, 100 + 6 * KEYS);
    }
    /* Slices would have kept each put, and removed it again. */
    assert_in_range(node_of(PEER)->floor.replaced, 0, written / 5);
    world_run(world, 10 * (uint64_t)STORY_SECOND_MS);
    assert_int_equal(count_stored(PEER), 100);
    story_end(story);
}

static void budget_counts_what_the_store_keeps(struct story *story)
{
    enum { OVERWRITES, NEW_KEYS, LARGER_VALUES, DOES_NOT_PRUNE, SET_BY_USER, CASES };

    for (int why = 0; why < CASES; why++) {
        enum gossip_budget budget =
            why == LARGER_VALUES ? GOSSIP_BUDGET_BYTES : GOSSIP_BUDGET_EVENTS;

        begin_steady(story, why == DOES_NOT_PRUNE ? ""
                            : why == SET_BY_USER  ? "keep = 10\nbudget = events=100\n"
                                                  : "keep = 10\n");
        if (why == LARGER_VALUES)
            write_some(1500, 1500, 1, 500);
        /* A default that a short story can use up. */
        node_of(PEER)->budgets.limits[budget] = why == LARGER_VALUES ? 200000 : 100;
        if (why == LARGER_VALUES)
            write_some(1500, 1500, 2000, 1000);
        else
            write_some(2000, why == NEW_KEYS ? UINT32_MAX : 20, 20, 1000);
        if ((node_of(PEER)->lasting.above[budget] > 0) != (why != OVERWRITES))
            fail_msg("case %d is throttled wrongly", why);
        story_end(story);
    }
}

static void limit_prunes_early_only_in_a_hurry_and_only_what_is_read(struct story *story)
{
    enum { QUICK, SLOW, UNREAD, KEPT, CASES };

    for (int why = 0; why < CASES; why++) {
        const struct quota *quota;
        struct gossip_room room = {.size = sizeof(room)};
        uint64_t level = 0;

        begin_steady(story,
                     why == KEPT ? "store-max = 16MiB\nkeep = 100000\n" : "store-max = 16MiB\n");
        quota = &world_gossip(world, PEER)->room.quota;
        host_note_streams(world_gossip(world, PEER), why == UNREAD ? 1 : UINT64_MAX);
        while (quota->pruned == 0) {
            assert_int_equal(gossip_room(world_gossip(world, PEER), &room), GOSSIP_OK);
            level = room.used;
            write_some(AT_ONCE, KEYS, 3000, why == SLOW ? 3 * STORY_MINUTE_MS : STORY_SECOND_MS);
        }
        /* Forced pruning begins two sixteenths below what is usable. */
        if ((level + MIB < world_gossip(world, PEER)->room.usable - 2 * (uint64_t)MIB) !=
            (why == QUICK))
            fail_msg("case %d prunes at %llu", why, (unsigned long long)level);
        story_end(story);
    }
}

/* A bulk load fills a small store between two periods. Once it is past the early level, only slices
 * are left, and they are slow to make room for a compaction. */
static void limit_sees_a_hurry_within_one_period(struct story *story)
{
    begin_steady(story, "store-max = 16MiB\nperiod = 1m\n");
    host_note_streams(world_gossip(world, WRITER), UINT64_MAX);
    write_some(4000, KEYS, 3000, 200);
    assert_true(world_gossip(world, WRITER)->room.quota.pruned > 1000);
    assert_in_range(node_of(WRITER)->floor.replaced, 0, KEYS);
    story_end(story);
}

static void limit_frees_room_for_the_next_compaction(struct story *story)
{
    enum { MANY_KEYS = 600 };

    begin_steady(story, "store-max = 8MiB\n");
    host_note_streams(world_gossip(world, WRITER), UINT64_MAX);
    while (world_gossip(world, WRITER)->room.quota.pruned < MANY_KEYS)
        write_some(AT_ONCE, MANY_KEYS, 250, 200);
    assert_true(world_gossip(world, WRITER)->room.quota.pruned >= 8 * (uint64_t)MANY_KEYS);
    story_end(story);
}

static void small_write_starts_no_count_of_all_keys(struct story *story)
{
    const struct live_size *live_size;
    uint64_t due_ms;

    begin_steady(story, "store-max = 32MiB\n");
    write_some(1500, 1500, 3000, STORY_SECOND_MS);
    world_run(world, STORY_MINUTE_MS);
    write_some(AT_ONCE, 1500, 3000, STORY_MINUTE_MS);
    live_size = &world_gossip(world, WRITER)->room.quota.live_size;
    due_ms = live_size->due_ms;
    assert_true(live_size->last.reads >= 1500);
    write_some(10, 1500, 1, 0);
    world_run(world, STORY_MINUTE_MS);
    assert_int_equal(live_size->due_ms, due_ms);
    write_some(190, 1500, 1, STORY_MINUTE_MS);
    assert_true(live_size->last.bytes < 1320 * UINT64_C(4200));
    story_end(story);
}

GUARD(keep_waits_until_a_compaction_pays, WORLD_SQLITE)
GUARD(budget_counts_what_the_store_keeps, WORLD_SQLITE)
GUARD(limit_prunes_early_only_in_a_hurry_and_only_what_is_read, WORLD_SQLITE)
GUARD(limit_sees_a_hurry_within_one_period, WORLD_SQLITE)
GUARD(limit_frees_room_for_the_next_compaction, WORLD_SQLITE)
GUARD(small_write_starts_no_count_of_all_keys, WORLD_SQLITE)

int main(void)
{
    const struct CMUnitTest tests[] = {
        STORY_TEST(keep_waits_until_a_compaction_pays),
        STORY_TEST(budget_counts_what_the_store_keeps),
        STORY_TEST(limit_prunes_early_only_in_a_hurry_and_only_what_is_read),
        STORY_TEST(limit_sees_a_hurry_within_one_period),
        STORY_TEST(limit_frees_room_for_the_next_compaction),
        STORY_TEST(small_write_starts_no_count_of_all_keys),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
