/*
 * What pruning waits for. Each case tests one condition.
 */
#include "gossip/format/archive.h"
#include "gossip/format/token.h"
#include "gossip/library/lifecycle.h"
#include "gossip/reader.h"
#include "gossip/view.h"
#include "tests/stories/mocked_room.h"
#include "tests/support/by_hand.h"

STORY(export_holds_pruning_for_a_minute, .stores = IN_MEMORY, .seed = 1)
{
    struct gossip *gossip = begin_with_values(story, 1);
    struct gossip_export *archive;
    const uint8_t *bytes;
    size_t size;

    assert_int_equal(gossip_export_open(gossip, GOSSIP_ALL_AUTHORS, &archive), GOSSIP_OK);
    for (unsigned i = 0; i < 2; i++) {
        if (i == 1)
            assert_int_equal(gossip_export_next(archive, &bytes, &size), 1);
        pass(story->world, gossip, STORY_MINUTE_MS - 1);
        assert_int_equal(prune_with(gossip, keep_none), 0);
    }
    pass(story->world, gossip, 1);
    assert_int_equal(prune_with(gossip, keep_none), 1);
    assert_int_equal(gossip_export_next(archive, &bytes, &size), GOSSIP_ERR_PRUNED);
    gossip_export_close(archive);
    put(gossip, "b", 0);
    assert_int_equal(gossip_export_open(gossip, GOSSIP_ALL_AUTHORS, &archive), GOSSIP_OK);
    gossip_export_close(archive);
    assert_int_equal(prune_with(gossip, keep_none), 1);
    story_end(story);
}

STORY(unsaved_record_holds_pruning, .stores = IN_MEMORY, .seed = 1)
{
    struct gossip *gossip = begin_with_values(story, 1);
    struct gossip_pruned pruned = {.size = sizeof(pruned)};

    assert_int_equal(gossip_remove(gossip, add_member(story->world, 1, 0)->certificate.key, 1,
                                   world_cluster(story->world)),
                     GOSSIP_OK);
    assert_int_equal(gossip_prune(gossip, &keep_none, &pruned), GOSSIP_OK);
    assert_int_equal(pruned.events, 0);
    assert_int_equal(host_save(gossip), GOSSIP_OK);
    assert_int_equal(prune_with(gossip, keep_none), 1);
    story_end(story);
}

/* The writer's clock is a day behind. */
STORY(age_counts_from_arrival, .stores = IN_MEMORY, .seed = 1)
{
    struct world *world = begin(story, 2);
    struct gossip_retention hour = keep_none;
    struct gossip_retention both;
    struct gossip *gossip = pause_all(world);

    world_set_skew(world, 0, 24 * (int64_t)STORY_HOUR_MS);
    hour.keep_ms = STORY_HOUR_MS;
    hour.flags = GOSSIP_KEEP_AFTER_ARRIVAL;
    put(world_gossip(world, 1), "a", 0);
    put(world_gossip(world, 1), "b", 0);
    settle(world);
    assert_int_equal(prune_with(gossip, hour), 0);
    pass(world, gossip, 2 * STORY_HOUR_MS);
    put(world_gossip(world, 1), "c", 0);
    settle(world);
    both = hour;
    both.keep_events = 2;
    assert_int_equal(prune_with(gossip, both), 1);
    assert_int_equal(prune_with(gossip, hour), 1);
    world_set_skew(world, 0, 48 * (int64_t)STORY_HOUR_MS);
    assert_int_equal(prune_with(gossip, hour), 0);
    assert_int_equal(count_notices(gossip, GOSSIP_NOTICE_CLOCK_JUMPED), 1);
    hour.flags = 0;
    assert_int_equal(prune_with(gossip, hour), 1);
    story_end(story);
}

STORY(slowest_reader_holds_pruning, .stores = IN_MEMORY, .seed = 1)
{
    struct gossip *gossip = begin_with_values(story, 4);
    struct gossip_retention own = keep_none;
    struct gossip_reader *readers[3];
    struct gossip_event event;

    for (size_t i = 0; i < COUNT_OF(readers); i++)
        assert_int_equal(gossip_reader_open(gossip, i == 1 ? nullptr : "now", &readers[i]),
                         GOSSIP_OK);
    for (unsigned i = 0; i < 3; i++)
        assert_int_equal(gossip_reader_next(readers[1], &event), 1);
    assert_int_equal(prune_with(gossip, keep_none), 0);
    assert_int_equal(gossip_run(gossip), GOSSIP_OK);
    assert_int_equal(gossip_reader_next(readers[1], &event), 1);
    own.keep_from = 2;
    assert_int_equal(prune_with(gossip, own), 1);
    own.keep_from = 9;
    assert_int_equal(prune_with(gossip, own), 2);
    for (size_t i = 0; i < COUNT_OF(readers); i++)
        gossip_reader_close(readers[i]);
    story_end(story);
}

int main(void)
{
    return STORIES_RUN();
}
