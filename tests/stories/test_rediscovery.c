/*
 * Nodes whose addresses have changed find each other: by the ways to an inviter, and by beacons.
 */
#include "tests/support/story.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "cmd/base/text.h"
#include "cmd/lab/sim/world/world_state.h"
#include "gossip/library/handle.h"

enum { OFFICE, SHOP, MANY = 6 };

static const struct gossip_address nowhere = {{[10] = 0xff, 0xff, 192, 0, 2, 1}, 7001};

/* Counts the hellos to one address. */
static struct hellos {
    struct gossip_address to;
    unsigned count;
} hellos;

static bool count_hellos(void *, unsigned, unsigned, const struct gossip_datagram *datagram)
{
    hellos.count +=
        datagram->data[4] == DATAGRAM_HELLO && address_equal(&datagram->address, &hellos.to);
    return false;
}

static void watch(struct world *world, struct gossip_address to)
{
    hellos = (struct hellos){.to = to};
    world_set_tap(world, count_hellos, nullptr);
}

/* Nodes that know of no other. None runs yet. */
static struct world *begin(struct story *story, unsigned nodes, const char *settings)
{
    struct world *world = story_begin_with(
        story, nodes, &(struct world_options){.stopped = true, .unconnected = true});

    virtual_network_set_default(world_network(world), &(struct virtual_link){.latency_ms = 5});
    for (unsigned i = 0; i < nodes; i++)
        world_configure(world, i, settings);
    return world;
}

static void start_all(struct world *world)
{
    for (unsigned i = 0; i < world_nodes(world); i++)
        world_start(world, i);
}

static void move_all(struct world *world)
{
    for (unsigned i = 0; i < world_nodes(world); i++)
        world_relocate(world, i);
}

/* The shop was admitted at the office's present address. */
static void invite(struct world *world, const char *second, struct gossip_address third)
{
    struct gossip_address first = world_address(world, OFFICE);
    char texts[2][GOSSIP_ADDRESS_TEXT_MAX];

    gossip_address_to_text(&first, texts[0]);
    gossip_address_to_text(&third, texts[1]);
    world_keep_inviter(world, SHOP, OFFICE, (const char *[]){texts[0], second, texts[1]}, 3);
}

static void require_news(struct world *world, uint64_t within_ms)
{
    uint64_t seq = story_tells(world, OFFICE, "news");

    world_run(world, within_ms);
    for (unsigned i = 0; i < world_nodes(world); i++)
        assert_int_equal(story_have(world, i, OFFICE), seq);
}

static void require_health(struct world *world, unsigned node)
{
    struct text reason = {};

    if (!world_is_ready(world, node, &reason) || !world_is_healthy(world, node, &reason))
        fail_msg("%s", reason.data);
    text_clear(&reason);
}

STORY(a_name_follows_the_inviter)
{
    struct world *world = begin(story, 2, "");

    invite(world, world_name(OFFICE).text, nowhere);
    start_all(world);
    require_news(world, STORY_SECOND_MS);
    for (unsigned i = 0; i < 3; i++) {
        move_all(world);
        require_news(world, 30 * STORY_SECOND_MS);
        world_run(world, STORY_MINUTE_MS);
    }
    story_end(story);
}

/* It has moved before its first start, so the address that admitted it never answers. */
STORY(another_address_answers_the_join, .stores = IN_MEMORY)
{
    struct world *world = begin(story, 2, "");
    struct gossip_join join;

    invite(world, "unknown:7001", world_next_address(world, OFFICE));
    move_all(world);
    start_all(world);
    world_run(world, 5 * STORY_SECOND_MS);
    require_news(world, STORY_SECOND_MS);
    assert_int_equal(gossip_join_count(world_gossip(world, SHOP)), 1);
    assert_int_equal(gossip_join(world_gossip(world, SHOP), 0, &join), GOSSIP_OK);
    assert_int_equal(join.state, GOSSIP_JOIN_ANSWERED);
    require_health(world, SHOP);
    story_end(story);
}

STORY(ways_are_tried_only_in_need, .stores = IN_MEMORY, .seeds = 4)
{
    struct world *world = begin(story, 2, "");

    invite(world, "unknown:7001", nowhere);
    watch(world, nowhere);
    start_all(world);
    world_run(world, STORY_HOUR_MS);
    assert_int_equal(hellos.count, 0);
    require_health(world, SHOP);

    world_kill(world, OFFICE, VIRTUAL_DAMAGE_NONE);
    world_run(world, 2 * STORY_MINUTE_MS);
    assert_in_range(hellos.count, 4, 7);
    world_run(world, STORY_HOUR_MS);
    hellos.count = 0;
    world_run(world, STORY_HOUR_MS);
    assert_int_equal(hellos.count, 12);

    world_start(world, OFFICE);
    world_run(world, STORY_SECOND_MS);
    hellos.count = 0;
    world_run(world, STORY_HOUR_MS);
    assert_int_equal(hellos.count, 0);
    story_end(story);
}

/* To hear some member is not enough: it may be cut off from the inviter too. */
STORY(a_neighbour_is_not_the_inviter, .stores = IN_MEMORY)
{
    struct world *world = begin(story, 3, "");

    invite(world, world_name(OFFICE).text, nowhere);
    world_configure(world, 2, "join = n2\n");
    start_all(world);
    world_run(world, STORY_MINUTE_MS);
    move_all(world);
    require_news(world, 20 * STORY_SECOND_MS);
    story_end(story);
}

STORY(own_addresses_are_skipped, .stores = IN_MEMORY, .seeds = 4)
{
    struct world *world = begin(story, 2, "");

    invite(world, world_name(SHOP).text, world_address(world, SHOP));
    watch(world, world_address(world, SHOP));
    world_start(world, SHOP);
    world_run(world, 10 * (uint64_t)STORY_MINUTE_MS);
    assert_int_equal(hellos.count, 0);
    story_end(story);
}

STORY(beacons_bring_all_together, .stores = IN_MEMORY, .seeds = 4)
{
    struct world *world = begin(story, MANY, "lan = true\n");

    start_all(world);
    world_run(world, 5 * STORY_SECOND_MS);
    require_news(world, STORY_SECOND_MS);
    world_run(world, STORY_HOUR_MS);
    move_all(world);
    require_news(world, 20 * STORY_SECOND_MS);

    /* Missing members do not hurry the beacons. */
    world_kill(world, SHOP, VIRTUAL_DAMAGE_NONE);
    world_run(world, 3 * STORY_MINUTE_MS);
    world->stats.beacons = 0;
    world_run(world, STORY_HOUR_MS);
    assert_in_range(world->stats.beacons, (MANY - 1) * 55, (MANY - 1) * 60);
    story_end(story);
}

static void hand_to_all(struct world *world, struct gossip_address from, const uint8_t *data,
                        size_t size)
{
    for (unsigned i = 1; i < MANY; i++) {
        host_receive_beacon(world_gossip(world, i),
                            &(struct gossip_datagram){.address = from, .data = data, .size = size});
        world_wake(world, &world->nodes[i]);
    }
    world_run(world, 100);
}

/* A beacon was recorded, and its sender has gone. */
STORY(a_replay_draws_one_hello_at_most, .stores = IN_MEMORY, .seeds = 4)
{
    struct world *world = begin(story, MANY, "lan = true\n");
    const struct gossip_identity *sender = world_identity(world, OFFICE);
    struct gossip_address elsewhere = nowhere;
    uint8_t data[BEACON_SIZE + 1] = {};

    start_all(world);
    world_run(world, 5 * (uint64_t)STORY_MINUTE_MS);
    assert_true(host_make_beacon(world_gossip(world, OFFICE), &nowhere, 0, data));
    for (size_t i = 0; i + 4 <= GOSSIP_ID_SIZE; i++) {
        assert_null(memmem(data, BEACON_SIZE, sender->node + i, 4));
        assert_null(memmem(data, BEACON_SIZE, sender->key + i, 4));
        assert_null(memmem(data, BEACON_SIZE, sender->cluster + i, 4));
    }
    watch(world, nowhere);
    hand_to_all(world, nowhere, data, BEACON_SIZE);
    assert_int_equal(hellos.count, 0); /* All hear its sender. */
    world_stop(world, OFFICE);
    world_run(world, STORY_SECOND_MS);

    hand_to_all(world, nowhere, data, BEACON_SIZE - 1);
    hand_to_all(world, nowhere, data, BEACON_SIZE + 1);
    for (size_t i = 0; i < BEACON_SIZE; i += i < 64 ? 1 : 64) {
        data[i] ^= 1;
        hand_to_all(world, nowhere, data, BEACON_SIZE);
        data[i] ^= 1;
    }
    assert_int_equal(hellos.count, 0);
    elsewhere.ip[15]++;
    watch(world, elsewhere);
    hand_to_all(world, elsewhere, data, BEACON_SIZE);
    assert_int_equal(hellos.count, 0);

    watch(world, nowhere);
    for (unsigned i = 0; i < 300; i++)
        hand_to_all(world, nowhere, data, BEACON_SIZE);
    assert_int_equal(hellos.count, 1);
    for (unsigned i = 1; i < MANY; i++)
        assert_int_equal(story_stats(world, i).datagrams[GOSSIP_DATAGRAM_FOREIGN], 0);
    story_end(story);
}

int main(void)
{
    return STORIES_RUN();
}
