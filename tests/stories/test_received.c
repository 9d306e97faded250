/*
 * Publications whose results wait for other members.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "gossip/membership.h"
#include "gossip/values.h"
#include "tests/support/story.h"

constexpr int LINK_MS = 10;

static struct world *begin(struct story *story)
{
    struct world *world = story_begin_with(story, 3, &(struct world_options){.unchecked = true});

    virtual_network_set_default(world_network(world),
                                &(struct virtual_link){.latency_ms = LINK_MS});
    world_run(world, 20 * STORY_SECOND_MS);
    story_tells(world, 0, "known to all");
    world_run(world, 20 * STORY_SECOND_MS);
    return world;
}

static void put(struct world *world, size_t size, uint64_t received_by, uint64_t timeout_ms)
{
    static const char data[1000];

    assert_true(
        world_publish_with(world, 0,
                           &(struct gossip_publication){.size = sizeof(struct gossip_publication),
                                                        .key = "k",
                                                        .data = data,
                                                        .data_size = size,
                                                        .received_by = received_by,
                                                        .timeout_ms = timeout_ms}));
}

static bool has_results(struct world *world)
{
    return world_asked(world, 0) == 0;
}

/* Returns how long it takes. */
static uint64_t await_results(struct world *world, int error)
{
    uint64_t began_ms = world_now(world);

    while (!has_results(world) && world_now(world) - began_ms < STORY_MINUTE_MS)
        world_run(world, 1);
    assert_true(has_results(world));
    assert_int_equal(world_last_result(world, 0).error, error);
    return world_now(world) - began_ms;
}

/* No timer stands between the event and its receipt. */
STORY(one_round_trip, .stores = IN_MEMORY)
{
    struct world *world = begin(story);

    for (uint64_t seq = 2; seq < 10; seq++) {
        put(world, 1, 2, 0);
        assert_in_range(await_results(world, GOSSIP_OK), 2 * LINK_MS, 2 * LINK_MS + 1);
        assert_int_equal(world_last_result(world, 0).dot.seq, seq);
        for (unsigned node = 1; node < 3; node++)
            assert_int_equal(story_have(world, node, 0), seq);
    }
    story_end(story);
}

/* What the result has promised is there after a power loss. */
STORY(saved_there, .stores = ON_SQLITE)
{
    struct world *world = begin(story);

    world_isolate(world, 2);
    for (unsigned i = 0; i < 100; i++) /* Too many for one push. */
        put(world, 1000, 1, 0);
    await_results(world, GOSSIP_OK);
    world_isolate(world, 1);
    world_kill(world, 1, VIRTUAL_DAMAGE_LOST);
    world_start(world, 1);
    assert_int_equal(story_have(world, 1, 0), 101);
    story_end(story);
}

STORY(too_few, .stores = IN_MEMORY)
{
    struct world *world = begin(story);
    struct gossip_dot dot;

    world_isolate(world, 2);
    put(world, 1, 2, 300);
    assert_in_range(await_results(world, GOSSIP_ERR_UNCONFIRMED), 300, 301);
    dot = world_last_result(world, 0).dot;
    assert_int_equal(dot.seq, 2);
    assert_int_equal(gossip_received_by(world_gossip(world, 0), dot), 1);
    put(world, 1, 2, 0);
    assert_in_range(await_results(world, GOSSIP_ERR_UNCONFIRMED), 10000, 10001);

    put(world, 1, 2, STORY_HOUR_MS);
    world_run(world, STORY_MINUTE_MS);
    assert_false(has_results(world));
    world_rejoin(world, 2);
    assert_true(world_run_until(world, has_results, 10 * STORY_MINUTE_MS));
    assert_int_equal(world_last_result(world, 0).error, GOSSIP_OK);
    assert_int_equal(story_have(world, 2, 0), 4);
    story_end(story);
}

/* The event and the question are lost, or the receipt. */
STORY(lost, .stores = IN_MEMORY)
{
    struct world *world = begin(story);
    struct story_lost losses[] = {{0, 1, 2}, {1, 0, 1}};

    for (size_t i = 0; i < 2; i++) {
        world_set_tap(world, story_lose, &losses[i]);
        put(world, 1, 2, 0);
        await_results(world, GOSSIP_OK);
        assert_int_equal(losses[i].left, 0);
    }
    world_set_tap(world, nullptr, nullptr);
    story_end(story);
}

int main(void)
{
    return STORIES_RUN();
}
