/*
 * Slow, narrow and lossy links: events get through at about the link's speed, and no peer can make
 * a sender hold much memory.
 */
#include "tests/support/story.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "gossip/library/service.h"
#include "tests/campaign/rogue.h"

static uint8_t payload[60000];

static void write_events(struct world *world, unsigned count, size_t size)
{
    for (unsigned i = 0; i < count; i++) {
        while (!world_publish(world, 0, payload, size))
            world_run(world, 1);
    }
    while (world_asked(world, 0) > 0)
        world_run(world, 1);
}

static struct world *begin(struct story *story, struct world_options options)
{
    struct world *world = story_begin_with(story, 2, &options);

    story_tells(world, 0, "x");
    story_meet(world);
    return world;
}

/* n2 fetches so many events of 1,000 bytes over a link. Returns the time. */
static uint64_t catch_up(struct world *world, const struct virtual_link *link, unsigned count)
{
    uint64_t begun_ms;

    world_stop(world, 1);
    write_events(world, count, 1000);
    world_run(world, 10 * STORY_SECOND_MS);
    virtual_network_set_default(world_network(world), link);
    begun_ms = world_now(world);
    world_start(world, 1);
    story_await(world, 1, 0, 1 + count);
    return world_now(world) - begun_ms;
}

STORY(slow_link_is_filled, .stores = IN_MEMORY, .seeds = 3)
{
    struct world *world = begin(story, (struct world_options){});
    uint64_t before = story_stats(world, 0).bytes_sent;
    struct virtual_link link = {.latency_ms = 40, .bandwidth = 32000, .queue_size = 8000};

    /* With their seals and boxes these are 1.15 MB, or 36 s. */
    assert_in_range(catch_up(world, &link, 1000), 31000, 45000);
    assert_in_range(story_stats(world, 0).bytes_sent - before, 1000000, 1450000);
    story_end(story);
}

/* Nodes that have just met know that their link is short. */
STORY(first_burst_is_pushed, .stores = IN_MEMORY, .seeds = 3)
{
    struct world *world = story_begin_with(story, 2, &(struct world_options){.stopped = true});
    uint64_t pulls;

    virtual_network_set_default(world_network(world), &(struct virtual_link){.latency_ms = 1});
    world_start(world, 0);
    world_start(world, 1);
    story_meet(world);
    story_await(world, 1, 0, story_tells(world, 0, "x")); /* Its first event introduces it. */
    world_run(world, STORY_SECOND_MS);
    pulls = story_stats(world, 1).pulls;
    write_events(world, 50, 1000);
    story_await(world, 1, 0, 51);
    assert_int_equal(story_stats(world, 1).pulls, pulls);
    story_end(story);
}

STORY(heavy_loss, .stores = IN_MEMORY, .seeds = 3)
{
    struct world *world = begin(story, (struct world_options){});
    struct virtual_link link = {.latency_ms = 20, .bandwidth = 1250000, .loss_ppm = 150000};

    assert_in_range(catch_up(world, &link, 2000), 1600, 20000);
    story_end(story);
}

STORY(rate_is_capped, .stores = IN_MEMORY, .seeds = 3)
{
    struct world *world = begin(story, (struct world_options){.rate_max = 50000});

    assert_in_range(catch_up(world, &(struct virtual_link){.latency_ms = 5}, 1000), 20000, 28000);
    story_end(story);
}

/* The writer needs half of the link. Now and then a pull is lost. */
STORY(steady_writer, .stores = IN_MEMORY, .seeds = 10)
{
    struct world *world = begin(story, (struct world_options){});

    virtual_network_set_default(
        world_network(world),
        &(struct virtual_link){.latency_ms = 300, .loss_ppm = 50000, .bandwidth = 8000});
    for (unsigned i = 1; i <= 1200; i++) {
        write_events(world, 1, 200);
        world_run(world, 62);
        assert_true(story_have(world, 1, 0) + 120 > i);
    }
    story_end(story);
}

/* With half of the seeds the nodes have had the time to learn that their link was short. */
STORY(large_datagrams_are_lost, .stores = IN_MEMORY)
{
    struct world *world = story_begin(story, 2);
    uint64_t begun_ms;

    world_run(world, story->seed % 2 * 10 * STORY_MINUTE_MS);
    story_tells(world, 0, "x");
    story_meet(world);
    begun_ms = world_now(world);
    virtual_network_set_default(world_network(world),
                                &(struct virtual_link){.latency_ms = 10, .size_max = 1096});
    write_events(world, 3, 2000);
    write_events(world, 1, sizeof(payload));
    story_await(world, 1, 0, 5);
    assert_in_range(world_now(world) - begun_ms, 1, 15 * STORY_SECOND_MS);
    story_end(story);
}

/* The node has more events than flows may hold. */
STORY(false_acks, .stores = IN_MEMORY, .seeds = 1, .is_dear = true)
{
    struct world *world =
        begin(story, (struct world_options){.rogue = &rogue_ops, .unchecked = true});
    const struct gossip_node *node = world_gossip(world, 0)->node;
    size_t most = 0;

    write_events(world, 400, sizeof(payload));
    world_go_wrong(world, &(struct world_wrongs){.kinds = 1U << WRONG_ACKS, .every_ms = 5});
    for (unsigned i = 0; i < 2000; i++) {
        world_run(world, 5);
        most = node->flows.bytes > most ? node->flows.bytes : most;
    }
    assert_in_range(most, 1, GOSSIP_FLOWS_BYTES / 2);
    story_tells(world, 0, "still heard");
    assert_true(world_run_until(world, story_agrees, STORY_MINUTE_MS));
    story_end(story);
}

/* Hellos have slowed down to one a minute. */
STORY(new_event_wakes, .stores = IN_MEMORY)
{
    struct world *world = begin(story, (struct world_options){});
    uint64_t begun_ms;

    story_unlink(world, 0, 1);
    world_run(world, STORY_HOUR_MS + story->seed * 1000);
    story_link(world, 0, 1);
    begun_ms = world_now(world);
    story_await(world, 1, 0, story_tells(world, 0, "back"));
    assert_in_range(world_now(world) - begun_ms, 0, 3 * STORY_SECOND_MS);
    story_end(story);
}

/* At 16 and 32 kbit/s. Such a line loses nine large datagrams in a row, but their pieces too. */
STORY(policed_line_is_not_narrow, .stores = IN_MEMORY, .seeds = 5)
{
    for (uint64_t bytes_a_ms = 2; bytes_a_ms <= 4; bytes_a_ms *= 2) {
        assert_in_range(story_police(story, bytes_a_ms, 3 * (uint64_t)STORY_MINUTE_MS),
                        64 * (bytes_a_ms - 1), 300);
        story_end(story);
    }
}

int main(void)
{
    return STORIES_RUN();
}
