/*
 * A cluster that is written for ever: what pruning writes, when it begins, and what it gives back
 * to the budgets.
 */
#include "gossip/library/disk/quota.h"
#include "gossip/library/disk/room_status.h"
#include "gossip/library/node_status.h"
#include "tests/support/by_hand.h"

enum { WRITER, PEER, KEYS = 300, AT_ONCE = 100, MIB = 1 << 20 };

static struct world *world;
static uint64_t written;

/* The last node gets a configuration of its own. */
static void begin_steady_with(struct story *story, unsigned nodes, const char *config,
                              const char *last)
{
    world = story_begin_with(story, nodes,
                             &(struct world_options){.has_reserve = true, .examine_every = 100000});
    written = 0;
    for (unsigned i = 0; i < nodes; i++) {
        world_stop(world, i);
        world_configure(world, i, i + 1 < nodes ? config : last);
        world_start(world, i);
    }
    world_run(world, 2 * (uint64_t)STORY_MINUTE_MS);
}

static void begin_steady(struct story *story, const char *config)
{
    begin_steady_with(story, 2, config, config);
}

static struct gossip_node *node_of(unsigned number)
{
    return world_gossip(world, number)->node;
}

/* Puts a key. A pause follows after some puts. */
static void write_key(uint64_t number, size_t size, uint64_t pause_ms)
{
    static const char value[60000];
    char key[24];

    snprintf(key, sizeof(key), "k%u", (unsigned)number);
    assert_true(
        world_publish_with(world, WRITER,
                           &(struct gossip_publication){.size = sizeof(struct gossip_publication),
                                                        .key = key,
                                                        .data = value,
                                                        .data_size = size}));
    if (++written % AT_ONCE == 0)
        world_run(world, pause_ms);
}

/* Puts the keys in turn. */
static void write_some(uint64_t count, uint64_t keys, size_t size, uint64_t pause_ms)
{
    for (uint64_t end = written + count; written < end;)
        write_key(written * 7 % keys, size, pause_ms);
}

static struct gossip_room room_of(unsigned number)
{
    struct gossip_room room = {.size = sizeof(room)};

    assert_int_equal(gossip_room(world_gossip(world, number), &room), GOSSIP_OK);
    return room;
}

static uint64_t count_refused(void)
{
    struct world_stats stats;

    world_stats(world, &stats);
    return stats.refused;
}

static uint64_t count_stored(unsigned number)
{
    return node_of(number)->delivery - node_of(number)->floor.marks.passed;
}

STORY(keep_waits_until_a_compaction_pays, .stores = ON_SQLITE, .seed = 1, .is_dear = true)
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

STORY(budget_counts_what_the_store_keeps, .stores = ON_SQLITE, .seed = 1, .is_dear = true)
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

STORY(limit_prunes_early_only_in_a_hurry_and_only_what_is_read, .stores = ON_SQLITE, .seed = 1,
      .is_dear = true)
{
    enum { QUICK, SLOW, UNREAD, KEPT, CASES };

    for (int why = 0; why < CASES; why++) {
        const struct quota *quota;
        uint64_t level = 0;

        begin_steady(story,
                     why == KEPT ? "store-max = 16MiB\nkeep = 100000\n" : "store-max = 16MiB\n");
        quota = &world_gossip(world, PEER)->room.quota;
        host_note_streams(world_gossip(world, PEER), why == UNREAD ? 1 : UINT64_MAX);
        while (quota->pruned == 0) {
            level = room_of(PEER).used;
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
STORY(limit_sees_a_hurry_within_one_period, .stores = ON_SQLITE, .seed = 1, .is_dear = true)
{
    begin_steady(story, "store-max = 16MiB\nperiod = 1m\n");
    host_note_streams(world_gossip(world, WRITER), UINT64_MAX);
    write_some(4000, KEYS, 3000, 200);
    assert_true(world_gossip(world, WRITER)->room.quota.pruned > 1000);
    assert_in_range(node_of(WRITER)->floor.replaced, 0, KEYS);
    story_end(story);
}

STORY(limit_frees_room_for_the_next_compaction, .stores = ON_SQLITE, .seed = 1, .is_dear = true)
{
    constexpr int MANY_KEYS = 600;

    begin_steady(story, "store-max = 8MiB\n");
    host_note_streams(world_gossip(world, WRITER), UINT64_MAX);
    while (world_gossip(world, WRITER)->room.quota.pruned < MANY_KEYS)
        write_some(AT_ONCE, MANY_KEYS, 250, 200);
    assert_true(world_gossip(world, WRITER)->room.quota.pruned >= 8 * (uint64_t)MANY_KEYS);
    story_end(story);
}

STORY(small_write_starts_no_count_of_all_keys, .stores = ON_SQLITE, .seed = 1)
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

/* Each lasting key comes among many puts that are replaced, so it keeps a long chain of links. */
STORY(lasting_values_count_with_their_links, .stores = ON_SQLITE, .seed = 1)
{
    struct gossip_room room;

    begin_steady(story, "store-max = 4MiB\n");
    do {
        for (int i = 0; i < 10 * AT_ONCE; i++)
            write_key(written % 64 == 0 ? written : 1 + written % 50, 100, STORY_SECOND_MS);
        room = room_of(WRITER);
        assert_int_equal(count_refused(), 0);
    } while (room.values <= room.values_most / 5 * 4);
    assert_true(room.values > 1000 * (written / 64));
    assert_true(room.limit_needed > 2 * room.limit);
    story_end(story);
}

/* Slices give all these values their proofs before they free any room. */
STORY(first_slices_keep_pace_and_fill_no_store, .stores = ON_SQLITE, .seed = 1)
{
    constexpr int MANY_KEYS = 2700;

    begin_steady(story, "store-max = 8MiB\n");
    while (node_of(WRITER)->floor.marks.passed < 2 * (uint64_t)MANY_KEYS) {
        uint64_t before = node_of(WRITER)->floor.marks.passed;

        write_some(AT_ONCE, MANY_KEYS, 200, 500);
        assert_in_range(node_of(WRITER)->floor.marks.passed - before, 0, 10 * AT_ONCE);
        assert_int_equal(world_gossip(world, WRITER)->room.full_ms, 0);
    }
    story_end(story);
}

STORY(slices_take_no_history_without_writes, .stores = ON_SQLITE, .seed = 1, .is_dear = true)
{
    constexpr int MANY_KEYS = 2700;
    uint64_t passed;

    begin_steady(story, "store-max = 8MiB\nkeep = 30d\n");
    while (node_of(WRITER)->floor.marks.passed == 0)
        write_some(AT_ONCE, MANY_KEYS, 200, 500);
    world_run(world, STORY_MINUTE_MS);
    passed = node_of(WRITER)->floor.marks.passed;
    assert_in_range(passed, 1, 10 * AT_ONCE);
    for (unsigned i = 0; i < 20; i++) {
        story_tells(world, WRITER, "alone");
        world_run(world, 10 * STORY_SECOND_MS);
    }
    assert_in_range(node_of(WRITER)->floor.marks.passed - passed, 0, 10 * AT_ONCE);
    story_end(story);
}

/* Such keys are the numbers of orders, say. Slices would only enlarge this store. A night in which
 * only one key is written changes nothing about that. */
STORY(ever_new_keys_keep_their_history, .stores = ON_SQLITE, .seed = 1, .is_dear = true)
{
    for (uint64_t writes = 1; writes <= 2; writes++) {
        begin_steady_with(story, 1, "", "store-max = 8MiB\nkeep = 30d\n");
        while (written < 8000 * writes)
            write_key(written / writes, 20, 500);
        write_some(1000, 1, 20, STORY_MINUTE_MS);
        assert_int_equal(node_of(WRITER)->floor.marks.passed, 0);
        story_end(story);
    }
}

/* These values take over half of the room once they are pruned, but no new keys come. */
STORY(slices_begin_early_once_the_keys_are_loaded, .stores = ON_SQLITE, .seed = 1, .is_dear = true)
{
    constexpr int MANY_KEYS = 5200;

    begin_steady_with(story, 1, "", "store-max = 8MiB\n");
    write_some(MANY_KEYS, MANY_KEYS, 20, 500);
    assert_int_equal(node_of(WRITER)->floor.marks.passed, 0);
    while (node_of(WRITER)->floor.marks.passed < 2 * (uint64_t)MANY_KEYS) {
        write_some(AT_ONCE, MANY_KEYS, 20, 500);
        assert_int_equal(world_gossip(world, WRITER)->room.full_ms, 0);
    }
    story_end(story);
}

STORY(large_values_are_counted_at_once, .stores = ON_SQLITE, .seed = 1)
{
    begin_steady(story, "store-max = 4MiB\n");
    for (uint64_t batch = 1; batch <= 2; batch++) {
        for (unsigned i = 0; i < 12; i++)
            write_key(written, 60000, 0);
        world_run(world, 100);
        assert_true(room_of(WRITER).values >= batch * 12 * 60000);
    }
    story_end(story);
}

STORY(events_gather_only_while_the_volume_has_room, .stores = ON_SQLITE, .seed = 1)
{
    enum { ROOMY, SMALL, TINY, CASES, LARGE_KEYS = 800 };

    for (int why = 0; why < CASES; why++) {
        uint64_t most = 0;

        begin_steady(story, "keep = 100\n");
        if (why != ROOMY)
            virtual_disk_set_room(world_disk(world, WRITER), why == SMALL ? 18 * MIB : 13 * MIB);
        while (written < 8 * (uint64_t)LARGE_KEYS) {
            write_some(AT_ONCE, LARGE_KEYS, 3000, STORY_SECOND_MS);
            most = count_stored(WRITER) > most ? count_stored(WRITER) : most;
        }
        assert_int_equal(count_refused(), 0);
        assert_int_equal(most > 3 * (uint64_t)LARGE_KEYS, why == ROOMY);
        story_end(story);
    }
}

static const struct gossip_table_ops *usual_ops;

static int scan_without_volume(struct gossip_table *table, uint32_t space, const uint8_t *from,
                               size_t from_size, gossip_entry_visit *visit, void *context)
{
    return space == SPACE_VOLUME ? 0
                                 : usual_ops->scan(table, space, from, from_size, visit, context);
}

/* Other files fill the volume at once, when many events have gathered. The table is a program's
 * own, so only the failed saves tell. */
STORY(full_volume_ends_the_gathering, .stores = ON_SQLITE, .seed = 1)
{
    static struct gossip_table_ops earlier;
    uint64_t refused;

    begin_steady(story, "keep = 100\n");
    usual_ops = node_of(WRITER)->floor.table->ops;
    earlier = *usual_ops;
    earlier.scan = scan_without_volume;
    node_of(WRITER)->floor.table->ops = &earlier;
    while (written < 5 * (uint64_t)KEYS || count_stored(WRITER) < 3 * (uint64_t)KEYS)
        write_some(AT_ONCE, KEYS, 3000, STORY_SECOND_MS);
    virtual_disk_set_room(world_disk(world, WRITER), room_of(WRITER).files);
    write_some(2000, KEYS, 3000, STORY_SECOND_MS);
    refused = count_refused();
    write_some(3000, KEYS, 3000, STORY_SECOND_MS);
    assert_int_equal(count_refused(), refused);
    story_end(story);
}

static bool writer_has_no_excuse(struct world *told)
{
    return node_status(world_gossip(told, WRITER)).outrun == nullptr;
}

STORY(both_ends_tell_of_a_writer_that_outruns_an_archive, .stores = ON_SQLITE, .seed = 1)
{
    enum { ARCHIVE = 2, ALL_PRUNE = 0, HOLDS_BACK, OTHERS_BUILD_ON_IT, CASES };

    for (int why = 0; why < CASES; why++) {
        begin_steady_with(story, 3, "keep = 10\n", why == ALL_PRUNE ? "keep = 10\n" : "");
        for (unsigned i = 0; i < 3; i++) /* A default that a short story can use up. */
            node_of(i)->budgets.limits[GOSSIP_BUDGET_EVENTS] = 200;
        while (written < 3000) {
            write_some(AT_ONCE, 20, 20, STORY_SECOND_MS);
            if (why == OTHERS_BUILD_ON_IT)
                story_tells(world, PEER, "an order");
        }
        if (why != OTHERS_BUILD_ON_IT)
            assert_int_equal(node_status(world_gossip(world, WRITER)).outruns_budget,
                             why == HOLDS_BACK);
        assert_int_equal(node_status(world_gossip(world, ARCHIVE)).overrun != nullptr,
                         why == OTHERS_BUILD_ON_IT);
        if (why == HOLDS_BACK) {
            /* The archive now takes nothing at all, which no budget explains. */
            world_fail_saves(world, ARCHIVE, GOSSIP_ERR_FULL);
            write_some(AT_ONCE, 20, 20, STORY_SECOND_MS);
            assert_true(
                world_run_until(world, writer_has_no_excuse, 5 * (uint64_t)STORY_MINUTE_MS));
            world_fail_saves(world, ARCHIVE, GOSSIP_OK);
        }
        assert_true(world_run_until(world, story_in_step, STORY_HOUR_MS));
        assert_false(node_status(world_gossip(world, WRITER)).outruns_budget);
        story_end(story);
    }
}

int main(void)
{
    return STORIES_RUN();
}
