/*
 * The work of one slice of pruning is bounded, whatever the store holds. No time is judged: the
 * tests count the bytes that the store shows, the rows that change, and the writes to the disk.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <cmocka.h>

#include "gossip/floors/proving.h"
#include "gossip/floors/raise.h"
#include "gossip/library/service.h"
#include "gossip/values.h"
#include "store/sqlite/sqlite.h"
#include "tests/support/story.h"

constexpr int KIB = 1024;
constexpr int MIB = 1024 * KIB;
constexpr int NO_KEY = -1;

struct work {
    uint64_t bytes;
    uint64_t rows;
    uint64_t writes; /* Two for a page of the log, and one for a page of the database. */
};

/* The store computes the checksum of each row that it reads or writes. */
static uint64_t summed_bytes;

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker chooses these names. */
uint64_t __real_gossip_short_hash(const uint8_t *key, const void *data, size_t size);
uint64_t __wrap_gossip_short_hash(const uint8_t *key, const void *data, size_t size);
/* NOLINTEND(bugprone-reserved-identifier) */

uint64_t __wrap_gossip_short_hash(const uint8_t *key, const void *data, size_t size)
{
    summed_bytes += size;
    return __real_gossip_short_hash(key, data, size);
}

static struct world *begin(struct story *story, unsigned nodes)
{
    struct world *world = story_begin_with(
        story, nodes,
        &(struct world_options){.unchecked = true, .payload_max = GOSSIP_PAYLOAD_MAX});

    world_run(world, 20 * STORY_SECOND_MS);
    return world;
}

/* Events share a seal until time passes. */
static void publish(struct world *world, unsigned node, int key, size_t size)
{
    static const uint8_t payload[GOSSIP_PAYLOAD_MAX];
    char name[16];

    snprintf(name, sizeof(name), "%d", key);
    assert_true(world_publish_with(world, node,
                                   &(struct gossip_publication){
                                       .size = sizeof(struct gossip_publication),
                                       .key = key == NO_KEY ? nullptr : name,
                                       .data = payload,
                                       .data_size = size,
                                   }));
}

static struct work work_so_far(struct world *world)
{
    struct virtual_disk_stats disk;

    virtual_disk_stats(world_disk(world, 0), &disk);
    return (struct work){summed_bytes, sqlite_store_total_changes(world_store(world, 0)),
                         disk.operations[VIRTUAL_WRITE]};
}

static uint64_t greater(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

/* Prunes all events of n1, which must be so many. Returns the most that a slice did. */
static struct work prune_now(struct world *world, uint64_t events)
{
    const struct gossip_retention all = {.size = sizeof(all), .prunes_unread = true};
    struct gossip_pruned pruned = {.size = sizeof(pruned), .kept = GOSSIP_KEPT_FOR_NOW};
    struct work most = {};

    while (pruned.kept == GOSSIP_KEPT_FOR_NOW) {
        struct work before = work_so_far(world);
        struct work after;

        assert_int_equal(gossip_prune(world_gossip(world, 0), &all, &pruned), GOSSIP_OK);
        after = work_so_far(world);
        most = (struct work){greater(most.bytes, after.bytes - before.bytes),
                             greater(most.rows, after.rows - before.rows),
                             greater(most.writes, after.writes - before.writes)};
        events -= pruned.events;
    }
    assert_int_equal(pruned.kept, GOSSIP_KEPT_NOTHING);
    assert_int_equal(events, 0);
    return most;
}

/* The same after a restart, which empties the log: earlier commits do not count. */
static struct work prune(struct world *world, uint64_t events)
{
    world_run(world, 20 * STORY_SECOND_MS);
    world_stop(world, 0);
    world_start(world, 0);
    world_run(world, 20 * STORY_SECOND_MS);
    world_ask_members(world, 0);
    world_run(world, 20 * STORY_SECOND_MS);
    return prune_now(world, events);
}

static void fill(struct world *world, int count)
{
    for (int i = 1; i <= count; i++) {
        publish(world, 0, i % 10 == 0 ? i * 7919 % 997 : NO_KEY, 200);
        if (i % 250 == 0)
            world_run(world, 1);
    }
}

static void assert_kept_values_prove_themselves(struct world *world)
{
    const struct gossip_node *node = world_gossip(world, 0)->node;
    const struct gossip_author_record *author = &node->authors.items[0]->stored;
    struct kept_event kept = {};

    assert_true(node->floor.marks.kept > 0);
    for (uint64_t i = 0; i < node->floor.marks.kept; i++) {
        assert_int_equal(kept_next(kept_of(node), nullptr, &kept), 1);
        assert_int_equal(kept_get_links(kept_of(node), &kept), GOSSIP_OK);
        assert_true(proving_check(node, author->key, author->epoch, &kept.excerpt));
    }
    kept_event_clear(&kept);
}

STORY(ten_times_the_events, .stores = ON_SQLITE, .seeds = 1, .is_dear = true)
{
    for (int count = 2000; count <= 20000; count *= 10) {
        struct world *world = begin(story, 1);
        struct work most;

        fill(world, count);
        most = prune(world, (uint64_t)count);
        assert_in_range(most.bytes, 1, 550 * KIB);
        assert_in_range(most.rows, 1, 300);
        assert_in_range(most.writes, 1, 400);
        assert_kept_values_prove_themselves(world);
        story_end(story);
    }
}

/* The excerpt of each put needs the hash of the large event. */
STORY(small_puts_under_a_far_seal, .stores = ON_SQLITE, .seeds = 1)
{
    struct world *world = begin(story, 1);

    for (int key = 0; key < 20; key++)
        publish(world, 0, key, 1);
    publish(world, 0, NO_KEY, 200 * KIB);
    assert_in_range(prune(world, 21).bytes, 1, 2 * MIB);
    story_end(story);
}

STORY(small_puts_replace_large_values, .stores = ON_SQLITE, .seeds = 1)
{
    struct world *world = begin(story, 1);

    for (int key = 0; key < 10; key++)
        publish(world, 0, key, 300 * KIB);
    publish(world, 0, NO_KEY, 1);
    prune(world, 11);
    for (int i = 0; i < 100; i++)
        publish(world, 0, i / 10, 1);
    assert_in_range(prune(world, 100).bytes, 1, 2 * MIB);
    story_end(story);
}

/* The store has each author's event at the floor, and a slice replaces it. */
STORY(authors_with_large_events_at_the_floor, .stores = ON_SQLITE, .seeds = 1)
{
    constexpr int NODES = 6;
    struct world *world = begin(story, NODES);

    for (unsigned node = 0; node < NODES; node++)
        publish(world, node, NO_KEY, 250 * KIB);
    prune(world, NODES);
    for (unsigned node = 0; node < NODES; node++)
        publish(world, node, NO_KEY, 1);
    assert_in_range(prune(world, NODES).bytes, 1, 2 * MIB);
    story_end(story);
}

/* Causes can deliver the first events of several runs before the rest of any. */
STORY(authors_with_far_seals, .stores = ON_SQLITE, .seeds = 1)
{
    struct world *world = begin(story, 2);
    struct gossip_node *node = world_gossip(world, 0)->node;
    struct raise raise;

    for (unsigned i = 0; i < 2; i++) {
        publish(world, i, NO_KEY, 1);
        publish(world, i, NO_KEY, 600 * KIB);
    }
    world_run(world, STORY_MINUTE_MS);
    raise_begin(node, &raise);
    for (unsigned i = 0; i < 2; i++) {
        const struct gossip_event_record first = {.author = story_author(world, 0, i), .seq = 1};

        assert_false(raise_is_full(&raise));
        assert_int_equal(raise_over(node, &raise, &first, &(struct frame){}), GOSSIP_OK);
    }
    assert_true(raise_is_full(&raise));
    raise_clear(&raise);
    story_end(story);
}

/* A node that has just taken a floor still stores the events below it. */
STORY(events_below_a_taken_floor, .stores = ON_SQLITE, .seeds = 1)
{
    struct world *world = begin(story, 1);
    struct gossip_node *node = world_gossip(world, 0)->node;
    struct floor_commit commit;

    fill(world, 5000);
    floor_commit_begin(node, kept_of(node), &commit);
    commit.marks = (struct floor_marks){.taken = 1, .has_leftovers = 1, .last_gone = 4990};
    assert_true(floor_commit_raise(node, &commit, (struct gossip_dot){0, 4990}) >= 0);
    assert_int_equal(floor_commit_save(node, &commit), GOSSIP_OK);
    assert_int_equal(floor_commit_apply(node, &commit), GOSSIP_OK);
    floor_commit_clear(&commit);
    assert_in_range(prune_now(world, 10).rows, 1, 700);
    story_end(story);
}

int main(void)
{
    return STORIES_RUN();
}
