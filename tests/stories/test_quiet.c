/*
 * Nodes in step say little and write nothing: one datagram each way an exchange, and not a byte to
 * disk. And yet enough that no firewall forgets them.
 */
#include "tests/support/story.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "store/sqlite/sqlite.h"

constexpr int NODES = 5;
constexpr int PERIODS = 60;

static uint64_t sent(struct world *world)
{
    struct virtual_network_stats stats;

    virtual_network_stats(world_network(world), &stats);
    return stats.sent;
}

static struct gossip_stats sum(struct world *world)
{
    struct gossip_stats sum = {};

    for (unsigned i = 0; i < NODES; i++) {
        struct gossip_stats stats = story_stats(world, i);

        sum.exchanges += stats.exchanges;
        sum.in_step += stats.in_step;
        sum.commits += stats.commits;
    }
    return sum;
}

/* A period is what lies between two exchanges of a node: at most half a minute. */
STORY(in_step_for_sixty_periods, .stores = ON_SQLITE)
{
    struct world *world = story_begin(story, NODES);
    uint64_t changes[NODES];
    uint64_t pages[NODES];
    struct gossip_stats before;
    struct gossip_stats after;
    uint64_t sent_before;
    uint64_t exchanges;
    uint64_t datagrams;

    for (unsigned i = 0; i < NODES; i++)
        story_tells(world, i, "x");
    story_meet(world);
    /* For four minutes, a node keeps a possible NAT open. */
    world_run(world, 300 * STORY_SECOND_MS);

    before = sum(world);
    sent_before = sent(world);
    for (unsigned i = 0; i < NODES; i++) {
        changes[i] = sqlite_store_total_changes(world_store(world, i));
        pages[i] = sqlite_store_wal_pages(world_store(world, i));
        assert_true(pages[i] > 0);
    }
    world_run(world, PERIODS * 30 * STORY_SECOND_MS);
    after = sum(world);
    exchanges = after.exchanges - before.exchanges;
    datagrams = sent(world) - sent_before;
    assert_true(exchanges >= NODES * (PERIODS - 6));
    /* One each way, but for what is on its way at either end. */
    assert_in_range(datagrams, 2 * exchanges - 2 * NODES, 2 * exchanges + 2 * NODES);
    assert_in_range(after.in_step - before.in_step, exchanges - NODES, exchanges + NODES);
    assert_int_equal(after.commits, before.commits);
    for (unsigned i = 0; i < NODES; i++) {
        assert_int_equal(sqlite_store_total_changes(world_store(world, i)), changes[i]);
        assert_int_equal(sqlite_store_wal_pages(world_store(world, i)), pages[i]);
    }
    story_end(story);
}

/* ---- Behind a stateful firewall or a NAT. ---- */

/* It lets in only what comes from where something was sent a while ago: idle nodes are forgotten.
 */
constexpr int GUARDED_NODES = 10;
/* As Linux forgets UDP streams (nf_conntrack_udp_timeout_stream). */
constexpr int FORGOTTEN_MS = 120 * STORY_SECOND_MS;

/* The firewall before one node. */
static struct firewall {
    struct world *world;
    unsigned node;
    uint64_t passed_ms[GUARDED_NODES]; /* When something last passed between it and each other. */
    unsigned stopped;
} firewall;

static bool pass(void *, unsigned from, unsigned to, const struct gossip_datagram *)
{
    unsigned other = from == firewall.node ? to : from;
    uint64_t now = world_now(firewall.world);

    if ((from != firewall.node && to != firewall.node) || other >= GUARDED_NODES)
        return false;
    if (from != firewall.node && now - firewall.passed_ms[other] >= FORGOTTEN_MS) {
        firewall.stopped++;
        return true;
    }
    firewall.passed_ms[other] = now;
    return false;
}

static void put_firewall(struct world *world, unsigned node)
{
    firewall = (struct firewall){.world = world, .node = node};
    for (unsigned i = 0; i < GUARDED_NODES; i++)
        firewall.passed_ms[i] = world_now(world);
    world_set_tap(world, pass, nullptr);
}

/* Of how many nodes node is known to be alive. */
static unsigned known_alive(struct world *world, unsigned node, unsigned count)
{
    unsigned known = 0;

    for (unsigned i = 0; i < count; i++) {
        struct gossip *gossip = world_gossip(world, i);
        struct gossip_peer peer;

        for (size_t j = 0;
             i != node && gossip != nullptr && gossip_peer(gossip, j, &peer) == GOSSIP_OK; j++)
            known += memcmp(peer.key, gossip_identity_key(world_identity(world, node)),
                            GOSSIP_KEY_SIZE) == 0 &&
                     peer.state == GOSSIP_PEER_ALIVE;
    }
    return known;
}

/* Of a cluster that idles for hours one node is behind a firewall. Whoever has found that out keeps
 * the way open: it is alive for all, and hears of an event at once. */
STORY(idle_behind_a_firewall, .seeds = 5, .is_dear = true)
{
    struct world *world = story_begin(story, GUARDED_NODES);
    unsigned node = GUARDED_NODES - 1;
    unsigned stopped;

    story_meet(world);
    put_firewall(world, node);
    world_run(world, 2 * (uint64_t)STORY_HOUR_MS);
    stopped = firewall.stopped;
    for (unsigned i = 0; i < 10; i++) {
        world_run(world, 10 * (uint64_t)STORY_MINUTE_MS);
        assert_int_equal(known_alive(world, node, GUARDED_NODES), GUARDED_NODES - 1);
        story_tells(world, i % node, "news");
        world_run(world, STORY_SECOND_MS);
        assert_int_equal(story_have(world, node, i % node), story_have(world, i % node, i % node));
    }
    assert_true(firewall.stopped - stopped <= 3);
    world_set_tap(world, nullptr, nullptr);
    story_end(story);
}

/* A node that reaches one other alone, and is reached by nobody: what others write it hears from
 * that one, at once. */
STORY(one_way_out, .seeds = 5, .is_dear = true)
{
    struct world *world = story_begin(story, GUARDED_NODES);
    unsigned node = GUARDED_NODES - 1;

    story_meet(world);
    for (unsigned i = 1; i < node; i++)
        story_unlink(world, i, node);
    put_firewall(world, node);
    world_run(world, STORY_HOUR_MS);
    for (unsigned i = 0; i < 10; i++) {
        world_run(world, 10 * (uint64_t)STORY_MINUTE_MS);
        assert_int_equal(known_alive(world, node, 1), 1);
        story_tells(world, i % node, "news");
        world_run(world, 2 * STORY_SECOND_MS);
        assert_int_equal(story_have(world, node, i % node), story_have(world, i % node, i % node));
    }
    assert_int_equal(firewall.stopped, 0);
    world_set_tap(world, nullptr, nullptr);
    story_end(story);
}

static uint64_t sent_in_ten_minutes(struct world *world)
{
    struct virtual_network_stats before;
    struct virtual_network_stats after;

    virtual_network_stats(world_network(world), &before);
    world_run(world, 10 * (uint64_t)STORY_MINUTE_MS);
    virtual_network_stats(world_network(world), &after);
    return after.sent - before.sent;
}

/* A network that was down, again and again, is not taken for firewalls: the cluster idles as
 * before. */
STORY(idle_after_outages, .seeds = 5, .is_dear = true)
{
    constexpr int OUTAGES = 3;
    constexpr int MANY = 20;
    struct world_options none = {};
    struct world *world = story_begin_with(story, MANY, &none);
    uint64_t before;

    world_run(world, 10 * (uint64_t)STORY_MINUTE_MS);
    before = sent_in_ten_minutes(world);
    for (unsigned i = 0; i < OUTAGES; i++) {
        story_part_all(world);
        world_run(world, 10 * (uint64_t)STORY_MINUTE_MS);
        world_heal(world);
        assert_true(world_run_until(world, story_in_step, 20 * (uint64_t)STORY_MINUTE_MS));
        world_run(world, STORY_HOUR_MS); /* All tell each other whom they hear, four times. */
    }
    assert_in_range(sent_in_ten_minutes(world), 0, before + before / 8);
    story_end(story);
}

static uint64_t bytes_sent(struct world *world)
{
    uint64_t sum = 0;

    for (unsigned i = 0; i < world_nodes(world); i++)
        sum += story_stats(world, i).bytes_sent;
    return sum;
}

/* In an idle cluster of any size all know after half a minute that a node is gone; and until then
 * each sends no more than 50 bytes a second. */
STORY(gone_while_idle, .seeds = 1, .is_dear = true)
{
    const unsigned counts[] = {3, 10, 30, story_is_short() ? 30 : 100};
    struct world_options none = {.unchecked = true};

    for (unsigned i = 0; i < sizeof(counts) / sizeof(counts[0]); i++) {
        struct world *world = story_begin_with(story, counts[i], &none);
        uint64_t before;

        world_run(world, STORY_HOUR_MS);
        before = bytes_sent(world);
        world_run(world, 10 * (uint64_t)STORY_MINUTE_MS);
        assert_in_range((bytes_sent(world) - before) / counts[i] / 600, 1, 50);
        for (unsigned node = 0; node < 2; node++) {
            world_run(world, STORY_MINUTE_MS * (uint64_t)(1 + story->seed % 7));
            world_kill(world, node, VIRTUAL_DAMAGE_NONE);
            world_run(world, STORY_MINUTE_MS / 2);
            assert_int_equal(known_alive(world, node, counts[i]), 0);
        }
        story_end(story);
    }
}

/* With ten events a second, all of ten nodes know within seconds that one is gone. */
static void test_gone_under_traffic(void **)
{
    constexpr int COUNT = 10;
    constexpr int SEEDS = 11;
    constexpr int EVERY_MS = 100;
    constexpr int KILLED_AT = 100;
    unsigned in_time = 0;

    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        struct world *world =
            world_create(&(struct world_options){.seed = seed, .nodes = COUNT, .unchecked = true});
        unsigned turn = 0;

        world_run(world, STORY_MINUTE_MS + seed * EVERY_MS);
        for (; turn <= KILLED_AT || known_alive(world, 0, COUNT) > 0; turn++) {
            assert_true(turn < KILLED_AT + 15 * STORY_SECOND_MS / EVERY_MS);
            if (turn == KILLED_AT)
                world_kill(world, 0, VIRTUAL_DAMAGE_NONE);
            assert_true(world_publish(world, 1 + turn % (COUNT - 1), "x", 1));
            world_run(world, EVERY_MS);
        }
        print_message("known to all after %u ms\n", (turn - KILLED_AT) * EVERY_MS);
        in_time += (turn - KILLED_AT) * EVERY_MS <= 5 * STORY_SECOND_MS;
        world_destroy(world);
    }
    assert_true(in_time > SEEDS / 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        DEAR(test_gone_under_traffic, nullptr, nullptr),
    };

    return STORIES_RUN_WITH(tests);
}
