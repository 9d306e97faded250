/*
 * For each rule of values, the shortest schedule that would go wrong without it.
 */
#include "tests/support/story_values.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdlib.h>
#include <string.h>

#include "gossip/floors/prune.h"
#include "gossip/format/token.h"
#include "gossip/library/handle.h"

constexpr int SEEDS = 4;

static void all_show(struct world *world, const char *values)
{
    for (unsigned i = 0; i < world_nodes(world); i++) {
        if (world_takes_part(world, i))
            assert_string_equal(story_values(world, i), values);
    }
}

/* All four nodes have V. n2 has replaced it by R, which only n4 lacks. */
static struct world *begin_with_replacement(struct story *story)
{
    struct world *world = story_begin(story, 4);

    story_puts(world, 0, "V");
    story_meet(world);
    world_isolate(world, 3);
    story_puts(world, 1, "R");
    story_await(world, 0, 1, 1);
    story_await(world, 2, 1, 1);
    assert_string_equal(story_values(world, 0), "R");
    return world;
}

/* Only the events of node that n4 holds still count. */
static void n4_evicts(struct world *world, unsigned node)
{
    assert_true(world_evict_by(world, node, 3));
    world_rejoin(world, 3);
    story_meet(world);
}

/* R2 replaces all of its context, not only R. So V stays replaced when R is cut. */
STORY(cut_in_the_middle, .seeds = SEEDS)
{
    struct world *world = begin_with_replacement(story);

    story_puts(world, 2, "R2");
    n4_evicts(world, 1);
    all_show(world, "R2");
    story_end(story);
}

STORY(cut_brings_a_value_back, .seeds = SEEDS)
{
    struct world *world = begin_with_replacement(story);

    n4_evicts(world, 1);
    all_show(world, "V");
    story_end(story);
}

STORY(eviction_in_step_cuts_nothing, .seeds = SEEDS)
{
    struct world *world = begin_with_replacement(story);

    world_rejoin(world, 3);
    story_meet(world);
    n4_evicts(world, 1);
    all_show(world, "R");
    story_end(story);
}

/* The writer of R2 was shown R, and never V. */
STORY(cut_between_read_and_write, .seeds = SEEDS)
{
    struct world *world = begin_with_replacement(story);
    char *context = world_context(world, 2, STORY_KEY);

    n4_evicts(world, 1);
    assert_int_equal(story_try_put(world, 2, "R2", context), GOSSIP_OK);
    story_meet(world);
    all_show(world, "R2 V");
    free(context);
    story_end(story);
}

/* The writer of W has seen nothing. W spares V too, although V is replaced when W is written. */
STORY(replaced_value_is_spared, .seeds = SEEDS)
{
    struct world *world = begin_with_replacement(story);
    char *nothing = world_context(world, 2, "never written");

    assert_int_equal(story_try_put(world, 2, "W", nothing), GOSSIP_OK);
    assert_string_equal(story_values(world, 2), "W R");
    n4_evicts(world, 1);
    all_show(world, "W V");
    free(nothing);
    story_end(story);
}

STORY(delete_where_the_value_is_missing, .seeds = SEEDS)
{
    struct world *world = story_begin(story, 3);
    char *context;

    story_part_all(world);
    story_puts(world, 0, "V");
    context = world_context(world, 0, STORY_KEY);
    assert_int_equal(story_try_put(world, 1, nullptr, context), GOSSIP_ERR_NOT_FOUND);
    story_meet(world);
    all_show(world, "V");
    assert_int_equal(story_try_put(world, 1, nullptr, context), GOSSIP_OK);
    story_meet(world);
    all_show(world, "");
    free(context);
    story_end(story);
}

/* a is before b, and b before e. So a is before e, although e's cursor names only b. */
STORY(cursor_leaves_an_author_out, .seeds = SEEDS)
{
    struct world *world = story_begin(story, 3);
    struct gossip_publication put = story_put_of("e", nullptr);
    struct token_entry entry = {.seq = 1};
    struct gossip_author author;
    char *cursor;

    story_puts(world, 0, "a");
    story_meet(world);
    story_tells(world, 1, "b");
    story_tells(world, 0, "not seen");
    story_meet(world);
    assert_int_equal(gossip_author(world_gossip(world, 2), story_author(world, 2, 1), &author),
                     GOSSIP_OK);
    memcpy(entry.id, author.id, TOKEN_ID_SIZE);
    cursor =
        token_encode(TOKEN_CURSOR, gossip_identity_cluster(world_identity(world, 2)), &entry, 1);
    put.seen = cursor;
    assert_int_equal(world_tell_with(world, 2, &put), GOSSIP_OK);
    story_meet(world);
    assert_int_equal(story_relation(world, 0, 0, 1, 2, 1), GOSSIP_BEFORE);
    assert_int_equal(story_relation(world, 0, 0, 2, 2, 1), GOSSIP_CONCURRENT);
    all_show(world, "e");
    free(cursor);
    story_end(story);
}

/* Each of two writers is always one put behind the other. Their values do not pile up. */
STORY(writers_in_turns, .seeds = SEEDS)
{
    struct world *world = story_begin(story, 2);

    world_run(world, STORY_MINUTE_MS); /* Both may write at once now. */
    for (uint64_t seq = 1; seq <= 40; seq++) {
        assert_int_equal(story_try_put(world, 0, "x", nullptr), GOSSIP_OK);
        assert_int_equal(story_try_put(world, 1, "x", nullptr), GOSSIP_OK);
        story_await(world, 0, 1, seq);
        story_await(world, 1, 0, seq);
        all_show(world, "x x");
    }
    story_end(story);
}

/* Each put adds a value, until the next one could not spare them all. */
STORY(one_context_again_and_again, .seeds = SEEDS)
{
    struct world *world = story_begin(story, 2);
    char *context;

    story_puts(world, 0, "old");
    context = world_context(world, 0, STORY_KEY);
    for (size_t count = 1; count <= GOSSIP_BESIDE_MAX + 1; count++) {
        assert_int_equal(story_try_put(world, 0, "x", context), GOSSIP_OK);
        assert_int_equal(strlen(story_values(world, 0)), 2 * count - 1);
    }
    assert_int_equal(story_try_put(world, 0, "x", context), GOSSIP_ERR_STALE);
    story_puts(world, 0, "merged");
    story_meet(world);
    all_show(world, "merged");
    free(context);
    story_end(story);
}

/* All four nodes have the value "trunk", and so has the backup of n1. */
static struct world *begin_at_trunk(struct story *story)
{
    struct world *world = story_begin(story, 4);

    story_puts(world, 0, "trunk");
    story_meet(world);
    story_back_up(world, 0);
    story_meet(world);
    return world;
}

/* The copy of V has W in its context. V had not. */
STORY(copy_spares_what_came_since, .stores = ON_SQLITE)
{
    struct world *world = begin_at_trunk(story);

    story_puts(world, 0, "V");
    story_puts(world, 2, "W");
    story_meet(world);
    story_set_back(world, 0);
    story_tells(world, 0, "fork");
    story_settle(world);
    assert_int_not_equal(story_stats(world, 0).forks_proven, 0);
    all_show(world, "V W");
    story_end(story);
}

/* Both branches have a chain of puts and deletes, and only n2 holds the first branch. That branch
 * has also replaced a value that n1 has lost. Of each chain only the end stays. */
STORY(chains_in_both_branches, .stores = ON_SQLITE)
{
    static const char *const ends[][3] = {{"a3", "b3", "b3 a3"},
                                          {nullptr, "b3", "b3"},
                                          {"a3", nullptr, "a3"},
                                          {nullptr, nullptr, ""}};
    const char *const *end = ends[story->seed % 4];
    struct world *world = begin_at_trunk(story);
    struct checker_stats stats;

    story_puts(world, 2, "lost by n1");
    story_meet(world);
    story_part_all(world);
    story_link(world, 0, 1);
    story_puts(world, 0, "a1");
    story_puts(world, 0, nullptr);
    story_puts(world, 0, "a2");
    story_puts(world, 0, end[0]);
    story_await(world, 1, 0, 5);
    story_set_back(world, 0);
    story_puts(world, 0, nullptr);
    story_puts(world, 0, "b1");
    story_puts(world, 0, "b2");
    story_puts(world, 0, end[1]);
    story_link(world, 0, 2);
    story_link(world, 0, 3);
    story_await(world, 2, 0, 5);
    story_await(world, 3, 0, 5);
    story_settle(world);
    checker_stats(world_checker(world), &stats);
    assert_int_equal(stats.reissued_puts + stats.reissued_deletes, 8);
    /* The branch that n1 gets last has the newer copies. */
    all_show(world, story->seed % 4 == 0 && story_values(world, 0)[0] == 'a' ? "a3 b3" : end[2]);
    story_end(story);
}

/* The copy of V could not spare all values. It is written without its key, and they all stay. */
STORY(copy_among_too_many, .stores = ON_SQLITE)
{
    struct world *world = begin_at_trunk(story);
    char *context = world_context(world, 2, STORY_KEY);

    story_part_all(world);
    story_puts(world, 0, "V");
    for (size_t i = 0; i <= GOSSIP_BESIDE_MAX; i++)
        assert_int_equal(story_try_put(world, 2, "x", context), GOSSIP_OK);
    story_settle(world);
    story_set_back(world, 0);
    story_tells(world, 0, "fork");
    story_settle(world);
    assert_int_equal(story_stats(world, 0).reissued, 2);
    assert_int_equal(strspn(story_values(world, 1), "x "), 2 * GOSSIP_BESIDE_MAX + 1);
    free(context);
    story_end(story);
}

/* The branches' stamps alternate, and so do their copies: a1, b1, a2, b2. The checker sees to it
 * that b2 spares a1 too. */
STORY(branches_in_turns, .stores = ON_SQLITE)
{
    struct world *world = begin_at_trunk(story);
    uint64_t began_ms = world_now(world);

    story_puts(world, 0, "a1");
    world_run(world, STORY_MINUTE_MS);
    story_puts(world, 0, "a2");
    story_meet(world);
    world_set_skew(world, 0, STORY_SECOND_MS - (int64_t)(world_now(world) - began_ms));
    story_set_back(world, 0);
    story_puts(world, 0, "b1");
    world_set_skew(world, 0, 0);
    story_puts(world, 0, "b2");
    story_settle(world);
    all_show(world, "b2 a2");
    story_end(story);
}

static struct gossip_values *open_prefix(struct gossip *gossip, const char *prefix)
{
    const struct gossip_query all = {
        .size = sizeof(all), .key = prefix, .match = GOSSIP_MATCH_PREFIX};
    struct gossip_values *values;

    assert_int_equal(gossip_values_open(gossip, &all, &values), GOSSIP_OK);
    return values;
}

/* A full store drops a value that a later event replaces. A reading from before that event must not
 * take the key for missing. One from after it has lost nothing, nor has one of other keys. */
STORY(reading_notices_a_dropped_value, .stores = ON_SQLITE, .seeds = 1)
{
    const struct gossip_retention rules = {.size = sizeof(rules), .keep_events = 1};
    struct gossip_pruned pruned = {.size = sizeof(pruned)};
    struct world *world = story_begin(story, 1);
    struct gossip *gossip = world_gossip(world, 0);
    struct gossip_time *time = gossip->options.time;
    struct gossip_values *before;
    struct gossip_values *after;
    struct gossip_values *other;
    struct gossip_publication untouched = story_put_of("stays", nullptr);

    untouched.key = "other";
    assert_true(world_publish_with(world, 0, &untouched));
    story_puts(world, 0, "old");
    before = open_prefix(gossip, "");
    other = open_prefix(gossip, "other");
    story_puts(world, 0, "new");
    world_run(world, STORY_MINUTE_MS);
    after = open_prefix(gossip, "");
    checker_set_retention(world_checker(world), &rules);
    gossip->room.quota.is_pruning = true; /* The checker reads this. */
    assert_int_equal(
        prune_slice(gossip->node, &rules, PRUNE_THINNING, time->ops->wall_ms(time), &pruned),
        GOSSIP_OK);
    gossip->room.quota.is_pruning = false;
    checker_set_retention(world_checker(world), nullptr);
    assert_true(gossip->node->floor.marks.is_thinned);
    assert_int_equal(gossip_values_next(before, nullptr), GOSSIP_ERR_PRUNED);
    assert_int_equal(gossip_values_next(after, nullptr), 1);
    assert_int_equal(gossip_values_next(other, nullptr), 1);
    assert_int_equal(gossip_values_next(other, nullptr), 0);
    gossip_values_close(other);
    gossip_values_close(before);
    gossip_values_close(after);
    story_end(story);
}

int main(void)
{
    return STORIES_RUN();
}
