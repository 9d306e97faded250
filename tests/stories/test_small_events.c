/*
 * Small events between an office and its shops. They cause no exchanges, and yet no single node can
 * hold one back, and a program can still see that its peers are in step.
 */
#include "tests/support/story.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "cmd/lab/sim/world/world_state.h"
#include "gossip/library/service.h"
#include "gossip/state/state.h"
#include "gossip/sync/send/uplink.h"
#include "tests/campaign/site.h"

constexpr int NODES = 15;
constexpr int MANY = 41;
constexpr int OFFICE = 0;
constexpr int WRITER = NODES - 1;
constexpr int PAYLOAD_SIZE = 200;
/* A datagram with such an event is larger, and a digest is smaller. */
constexpr int CARRIER_SIZE = 400;

static const struct virtual_access adsl = {.down = 2000 * ACCESS_KBIT,
                                           .up = 256 * ACCESS_KBIT,
                                           .queue_ms = ACCESS_QUEUE_MS,
                                           .latency_ms = 20};

/* The writer has written an event, and all have been quiet for some minutes since. With an odd
 * seed the nodes ask for versions, as the command does. Else they know few, and few pushes are
 * light. */
static struct world *begin(struct story *story, const struct virtual_access *line)
{
    struct world *world = story_begin(story, NODES);

    site_connect(world, line, line);
    world_stop(world, OFFICE);
    virtual_network_set_access(world_network(world), OFFICE, &(struct virtual_access){});
    world_start(world, OFFICE);
    for (unsigned i = 0; i < NODES && story->seed % 2 == 1; i++)
        world_gossip(world, i)->node->options.flags |= GOSSIP_ASK_VERSIONS;
    world_run(world, 15 * (uint64_t)STORY_MINUTE_MS);
    uplink_note_gauged(world_gossip(world, WRITER)->node, line->up); /* Jitter can hide a limit. */
    story_tells(world, WRITER, "x");
    world_run(world, 5 * STORY_MINUTE_MS);
    return world;
}

static uint64_t write_small(struct world *world)
{
    static const char payload[PAYLOAD_SIZE];
    uint64_t seq = story_have(world, WRITER, WRITER) + 1;

    assert_true(world_publish(world, WRITER, payload, sizeof(payload)));
    return seq;
}

static unsigned count_lacking(struct world *world, uint64_t seq)
{
    unsigned count = 0;

    for (unsigned i = 0; i < NODES; i++)
        count += world_state(world, i) == WORLD_UP && story_have(world, i, WRITER) < seq;
    return count;
}

/* The node that gets the writer's one copy, and the nodes to which it passes no event. */
struct cheat {
    struct world *world;
    unsigned forwarder;
    enum trick { DIES, SERVES_NOBODY, SERVES_ONLY_MONITOR, LEAVES_ONE_OUT, WAYS } way;
    unsigned other;
    unsigned withheld;
};

static bool withhold(void *context, unsigned from, unsigned to,
                     const struct gossip_datagram *datagram)
{
    struct cheat *cheat = context;
    const struct gossip_node *writer = world_gossip(cheat->world, WRITER)->node;

    if (cheat->forwarder == NODES && node_forwarder(writer) != nullptr) {
        cheat->forwarder = world_find_key(cheat->world, node_forwarder(writer)->certificate.key);
        if (cheat->other == cheat->forwarder)
            cheat->other = OFFICE;
        if (cheat->way == SERVES_ONLY_MONITOR)
            cheat->other =
                world_find_key(cheat->world, writer->forwarding.monitor->certificate.key);
    }
    if (from != cheat->forwarder || datagram->size < CARRIER_SIZE ||
        (cheat->way == SERVES_ONLY_MONITOR && to == cheat->other) ||
        (cheat->way == LEAVES_ONE_OUT && to != cheat->other))
        return false;
    cheat->withheld++;
    return true;
}

static void tell_of_cheats(struct story *story, const struct virtual_access *line,
                           uint64_t limit_ms)
{
    for (enum trick way = 0; way < WAYS; way++) {
        struct world *world = begin(story, line);
        struct cheat cheat = {world, NODES, way, 1 + (unsigned)(story->seed % (WRITER - 1)), 0};
        uint64_t end_ms = world_now(world) + limit_ms;
        uint64_t seq;

        world_set_tap(world, withhold, &cheat);
        seq = write_small(world);
        while (cheat.withheld == 0 && world_now(world) < end_ms)
            world_run(world, 10);
        if (way == DIES && cheat.withheld > 0)
            world_kill(world, cheat.forwarder, VIRTUAL_DAMAGE_NONE);
        world_run(world, end_ms - world_now(world));
        world_set_tap(world, nullptr, nullptr);
        assert_int_not_equal(cheat.withheld, 0);
        if (count_lacking(world, seq) > 0)
            fail_msg("in way %d, %u nodes lack the event", way, count_lacking(world, seq));
        story_end(story);
    }
}

STORY(forwarder_cannot_hold_an_event_back_on_adsl, .stores = IN_MEMORY, .seeds = 4, .is_dear = true)
{
    tell_of_cheats(story, &adsl, 5 * STORY_SECOND_MS);
}

STORY(forwarder_cannot_hold_an_event_back_on_2g, .stores = IN_MEMORY, .seeds = 4, .is_dear = true)
{
    struct virtual_access line = access_profiles[ACCESS_2G];

    line.loss_ppm = 0; /* Each pull that chance loses besides would add five seconds. */
    tell_of_cheats(story, &line, 20 * STORY_SECOND_MS);
}

STORY(writer_dies_after_a_lost_push, .stores = IN_MEMORY, .seeds = 5)
{
    struct world *world = begin(story, &access_profiles[ACCESS_LTE]);
    unsigned unlucky = 1 + (unsigned)(story->seed % (WRITER - 1));
    uint64_t seq;

    virtual_network_set_part(world_network(world), unlucky, 1);
    seq = write_small(world);
    world_run(world, 150);
    world_kill(world, WRITER, VIRTUAL_DAMAGE_NONE);
    world_run(world, 850);
    virtual_network_set_part(world_network(world), unlucky, 0);
    assert_true(story_have(world, unlucky, WRITER) < seq);
    world_run(world, 4 * STORY_SECOND_MS);
    assert_int_equal(count_lacking(world, seq), 0);
    story_end(story);
}

/* One that is neither the forwarder nor the monitor. */
static uint32_t find_other_peer(const struct gossip_node *writer)
{
    uint32_t number = 0;

    while (writer->peers.items[number] == node_forwarder(writer) ||
           writer->peers.items[number] == writer->forwarding.monitor)
        number++;
    return number;
}

/* The writer's check of the ring asks the next peer. If that is the forwarder or the monitor, it
 * shows nothing of the others. */
STORY(writer_checks_one_peer_beside_forwarder_and_monitor, .stores = IN_MEMORY, .seeds = 1)
{
    struct world *world = begin(story, &adsl);
    struct gossip_node *writer = world_gossip(world, WRITER)->node;

    for (int is_monitor_next = 0; is_monitor_next < 2; is_monitor_next++) {
        uint64_t exchanges = 0;

        write_small(world);
        world_run(world, 1);
        assert_int_equal(writer->forwarding.state, FORWARDING_WATCHED);
        while (writer->forwarding.state == FORWARDING_WATCHED) {
            writer->turns.watched =
                is_monitor_next ? writer->forwarding.monitor->number : find_other_peer(writer);
            exchanges = writer->stats.exchanges;
            world_run(world, 1);
        }
        assert_int_equal(writer->stats.exchanges - exchanges, is_monitor_next);
        world_run(world, STORY_MINUTE_MS);
    }
    story_end(story);
}

static unsigned count_in_step(struct world *world, unsigned node)
{
    struct gossip_peer peer;
    unsigned count = 0;

    for (size_t i = 0; gossip_peer(world_gossip(world, node), i, &peer) == GOSSIP_OK; i++)
        count += peer.still_in_step;
    world_set_deadline(&world->nodes[node]); /* As the loop of a program does. */
    return count;
}

static struct story_figure not_in_step;

static void judge_program_sees_its_peers_in_step_again(void)
{
    story_bound(&not_in_step, NODES - 1 - NODES / 3, NODES - 2);
}

/* The program looks for the first time after the event. If all nodes wake, as they do after a usual
 * push, a node has compared its events with about half of its peers within ten seconds. */
STORY(program_sees_its_peers_in_step_again, .stores = IN_MEMORY, .seeds = 9,
      .then = judge_program_sees_its_peers_in_step_again)
{
    struct world *world = begin(story, &adsl);

    write_small(world);
    world_run(world, STORY_SECOND_MS);
    assert_in_range(count_in_step(world, WRITER), 0, NODES / 3);
    world_run(world, 9 * STORY_SECOND_MS);
    story_note(&not_in_step, NODES - 1 - count_in_step(world, WRITER));
    story_end(story);
}

static bool count_large(void *context, unsigned from, unsigned,
                        const struct gossip_datagram *datagram)
{
    *(unsigned *)context += from == MANY - 1 && datagram->size > 1000;
    return false;
}

static struct story_figure large_copies;

/* About one writer in thirty has gauged its line as far wider than it is, and pushes to all. */
static void judge_many_equal_shops_use_relays(void)
{
    story_bound(&large_copies, MANY / 2, MANY - 1);
}

/* The first event names forty authors. Without a forwarder, its copies would take over a second. */
STORY(many_equal_shops_use_relays, .stores = IN_MEMORY, .seeds = 3,
      .then = judge_many_equal_shops_use_relays, .is_dear = true)
{
    static const char payload[PAYLOAD_SIZE];
    struct world *world = story_begin_with(story, MANY, &(struct world_options){});
    struct gossip_node *writer;
    unsigned copies = 0;

    site_connect(world, &adsl, &adsl);
    writer = world_gossip(world, MANY - 1)->node;
    writer->options.flags |= GOSSIP_ASK_VERSIONS; /* As `gossip node` does. */
    world_run(world, 15 * (uint64_t)STORY_MINUTE_MS);
    writer->forwarding.pause_ms = UINT64_MAX;
    world_set_tap(world, count_large, &copies);
    assert_true(world_publish(world, MANY - 1, payload, sizeof(payload)));
    world_run(world, 2 * STORY_SECOND_MS);
    world_set_tap(world, nullptr, nullptr);
    assert_true(copies >= 3);
    story_note(&large_copies, copies);
    story_end(story);
}

int main(void)
{
    return STORIES_RUN();
}
