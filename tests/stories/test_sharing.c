/*
 * A till leaves a long transfer to its neighbour, which then goes on offering events in its digests
 * and withholds them. lab_lines.py has the neighbours that are honest, but slow or broken.
 */
#include "tests/support/story.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "gossip/base/least.h"
#include "gossip/library/service.h"
#include "gossip/state/state.h"

enum { OFFICE, NEIGHBOUR, TILL, NODES };

constexpr int EVENTS = 1000;
constexpr int PAYLOAD_SIZE = 8000;
/* Above a digest, and below the small datagrams that follow losses. */
constexpr int CARRIER_SIZE = 400;

enum trick { IS_AWAY, NEVER_SERVES, STOPS_AS_LEADER, THINS_AS_LEADER, TRICKS };

struct cheat {
    struct world *world;
    enum trick trick;
    bool has_led;
    unsigned carriers; /* Those that the trick has applied to. */
};

static bool withhold(void *context, unsigned from, unsigned to,
                     const struct gossip_datagram *datagram)
{
    struct cheat *cheat = context;

    cheat->has_led |= world_gossip(cheat->world, TILL)->node->sharing.leader != nullptr;
    if (from != NEIGHBOUR || to != TILL || datagram->size < CARRIER_SIZE ||
        (cheat->trick != NEVER_SERVES && !cheat->has_led))
        return false;
    cheat->carriers++;
    return cheat->trick != THINS_AS_LEADER || cheat->carriers % 3 != 0;
}

static void link_to_office(struct world *world, unsigned node, uint32_t bandwidth)
{
    const struct virtual_link link = {.latency_ms = 20, .bandwidth = bandwidth};

    assert_true(virtual_network_set_link(world_network(world), OFFICE, node, &link));
    assert_true(virtual_network_set_link(world_network(world), node, OFFICE, &link));
}

static uint64_t transfer_ms(struct story *story, enum trick trick)
{
    static const char payload[PAYLOAD_SIZE];
    struct world *world = story_begin(story, NODES);
    struct cheat cheat = {.world = world, .trick = trick};
    uint64_t begun_ms;
    uint64_t took_ms;

    virtual_network_set_default(world_network(world), &(struct virtual_link){});
    link_to_office(world, NEIGHBOUR, 1125000); /* Its line is a little better, so it leads. */
    link_to_office(world, TILL, 1000000);
    if (trick == IS_AWAY)
        story_unlink(world, NEIGHBOUR, TILL);
    for (unsigned i = 0; i < NODES; i++) { /* A new start measures these links. */
        world_stop(world, i);
        world_start(world, i);
    }
    world_run(world, STORY_MINUTE_MS);
    story_tells(world, OFFICE, "open");
    world_run(world, STORY_MINUTE_MS);

    begun_ms = world_now(world);
    world_set_tap(world, withhold, &cheat);
    for (unsigned i = 0; i < EVENTS; i++)
        assert_true(world_publish(world, OFFICE, payload, sizeof(payload)));
    story_await(world, TILL, OFFICE, 1 + EVENTS);
    took_ms = world_now(world) - begun_ms;
    world_set_tap(world, nullptr, nullptr);
    assert_int_equal(cheat.carriers > 0, trick != IS_AWAY);
    story_end(story);
    return took_ms;
}

STORY(lying_neighbour_delays_a_transfer_by_little, .stores = IN_MEMORY, .seeds = 3, .is_dear = true)
{
    uint64_t alone_ms = transfer_ms(story, IS_AWAY);
    uint64_t limit_ms = alone_ms + most(2 * (uint64_t)STORY_SECOND_MS, alone_ms / 5);

    for (enum trick trick = NEVER_SERVES; trick < TRICKS; trick++)
        assert_in_range(transfer_ms(story, trick), 0, limit_ms);
}

int main(void)
{
    return STORIES_RUN();
}
