/*
 * Members that a node does not hear: those that have left, and those that it may have forgotten.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "tests/support/story.h"

struct called_silent {
    unsigned left;
    unsigned stopped;
};

static void count_notices(void *context, uint64_t, const char *line)
{
    struct called_silent *called = context;

    called->left += strstr(line, "notices: peer-silent n3") != nullptr;
    called->stopped += strstr(line, "notices: peer-silent n4") != nullptr;
}

/* n3 leaves and stops. n4 only stops, and both other nodes say so. */
STORY(member_that_has_left_is_not_silent, .seeds = 3)
{
    struct world *world = story_begin(story, 4);
    struct called_silent called = {};

    story_meet(world);
    world_set_narrator(world, count_notices, &called);
    assert_true(world_leave(world, 2));
    world_run(world, STORY_MINUTE_MS);
    assert_true(world_has_left(world, 2));
    world_stop(world, 2);
    world_stop(world, 3);
    world_run(world, 10 * STORY_MINUTE_MS);
    assert_int_equal(called.stopped, 2);
    assert_int_equal(called.left, 0);
    world_stop(world, 0);
    world_start(world, 0);
    world_run(world, 10 * STORY_MINUTE_MS);
    assert_int_equal(called.left, 0);
    story_end(story);
}

STORY(restored_node_waits_before_it_prunes_alone, .stores = ON_SQLITE)
{
    const struct gossip_retention all = {.size = sizeof(all)};
    struct gossip_pruned pruned = {.size = sizeof(pruned)};
    struct world *world = story_begin(story, 1);

    world_stop(world, 0);
    world_backup(world, 0);
    world_start(world, 0);
    story_tells(world, 0, "forgotten");
    world_stop(world, 0);
    assert_true(world_restore_database(world, 0));
    world_start(world, 0);
    world_run(world, STORY_MINUTE_MS);
    story_tells(world, 0, "kept for others");
    assert_int_equal(world_prune(world, 0, &all, &pruned), GOSSIP_OK);
    assert_int_equal(pruned.kept, GOSSIP_KEPT_ONLY_COPY);
    assert_int_equal(pruned.events, 0);
    world_run(world, 5 * STORY_MINUTE_MS);
    assert_int_equal(world_prune(world, 0, &all, &pruned), GOSSIP_OK);
    assert_true(pruned.events > 0);
    story_end(story);
}

STORY(node_alone_waits_if_its_rules_say_so, .stores = ON_SQLITE)
{
    const struct gossip_retention all = {.size = sizeof(all), .alone_ms = GOSSIP_ALONE_MS};
    struct gossip_pruned pruned = {.size = sizeof(pruned)};
    struct world *world = story_begin(story, 1);

    story_tells(world, 0, "kept for others");
    assert_int_equal(world_prune(world, 0, &all, &pruned), GOSSIP_OK);
    assert_int_equal(pruned.kept, GOSSIP_KEPT_BUSY);
    assert_int_equal(pruned.events, 0);
    world_run(world, GOSSIP_ALONE_MS + STORY_MINUTE_MS);
    assert_int_equal(world_prune(world, 0, &all, &pruned), GOSSIP_OK);
    assert_true(pruned.events > 0);
    story_end(story);
}

int main(void)
{
    return STORIES_RUN();
}
