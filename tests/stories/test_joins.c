/*
 * Addresses to join that a program hands a running node, as names get them late or move.
 */
#include "tests/support/story.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

constexpr int NODES = 3;

static void join_all(struct world *world)
{
    struct gossip_address addresses[NODES];

    for (unsigned i = 0; i < NODES; i++)
        addresses[i] = world_address(world, i);
    for (unsigned i = 0; i < NODES; i++)
        assert_int_equal(gossip_joins_set(world_gossip(world, i), addresses, NODES), GOSSIP_OK);
}

static enum gossip_join_state state_of(struct world *world, unsigned node, unsigned other)
{
    struct gossip_address address = world_address(world, other);
    struct gossip_join join;

    for (size_t i = 0; gossip_join(world_gossip(world, node), i, &join) == GOSSIP_OK; i++)
        if (join.address.port == address.port)
            return join.state;
    fail_msg("n%u was not told to join n%u", node + 1, other + 1);
    return GOSSIP_JOIN_TRIED;
}

/* Nobody knows anybody until the names are there; then all move, with nobody's knowledge. */
STORY(names_come_and_move)
{
    struct world *world =
        story_begin_with(story, NODES, &(struct world_options){.unconnected = true});

    world_run(world, STORY_MINUTE_MS);
    assert_int_equal(gossip_join_count(world_gossip(world, 0)), 0);
    join_all(world);
    assert_int_equal(state_of(world, 0, 1), GOSSIP_JOIN_TRIED);
    assert_true(world_run_until(world, story_in_step, 40 * STORY_SECOND_MS));
    for (unsigned i = 0; i < NODES; i++)
        for (unsigned j = 0; j < NODES; j++)
            assert_int_equal(state_of(world, i, j),
                             i == j ? GOSSIP_JOIN_SELF : GOSSIP_JOIN_ANSWERED);

    world_run(world, 10 * (uint64_t)STORY_MINUTE_MS);
    for (unsigned i = 0; i < NODES; i++)
        world_move(world, i);
    join_all(world);
    for (unsigned i = 0; i < NODES; i++)
        story_tells(world, i, "moved");
    assert_true(world_run_until(world, story_in_step, 10 * STORY_SECOND_MS));
    assert_int_equal(gossip_join_count(world_gossip(world, 0)), NODES);
    for (unsigned i = 1; i < NODES; i++)
        assert_int_equal(state_of(world, 0, i), GOSSIP_JOIN_ANSWERED);
    story_end(story);
}

STORY(what_cannot_be_joined, .stores = IN_MEMORY)
{
    struct world *world = story_begin(story, 2);
    struct gossip *gossip = world_gossip(world, 1);
    struct gossip_address nowhere = {.port = 0};
    struct gossip_join join;

    assert_int_equal(gossip_join_count(gossip), 1);
    assert_int_equal(gossip_joins_set(gossip, &nowhere, 1), GOSSIP_ERR_INVALID);
    assert_int_equal(gossip_joins_set(gossip, nullptr, 1), GOSSIP_ERR_INVALID);
    assert_int_equal(gossip_join(gossip, 1, &join), GOSSIP_ERR_NOT_FOUND);
    assert_int_equal(gossip_join(gossip, 0, &join), GOSSIP_OK);
    assert_int_equal(join.address.port, world_address(world, 0).port);
    assert_int_equal(gossip_joins_set(gossip, nullptr, 0), GOSSIP_OK);
    assert_int_equal(gossip_join_count(gossip), 0);
    assert_true(world_run_until(world, story_in_step, STORY_MINUTE_MS)); /* They know each other. */
    story_end(story);
}

/* A node that crashes and starts again many times in a few seconds is heard each time. */
static void test_many_starts(void **)
{
    struct world_options options = {.seed = 3, .nodes = 2};
    struct world *world = world_create(&options);
    struct gossip_peer peer;

    world_run(world, 1000);
    for (unsigned i = 0; i < 60; i++) {
        world_kill(world, 1, VIRTUAL_DAMAGE_NONE);
        world_start(world, 1);
        world_run(world, 150);
        assert_int_equal(gossip_peer(world_gossip(world, 1), 0, &peer), GOSSIP_OK);
        assert_int_equal(peer.state, GOSSIP_PEER_ALIVE);
    }
    world_destroy(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_many_starts),
    };

    return STORIES_RUN_WITH(tests);
}
