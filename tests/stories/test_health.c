/*
 * The judgement of members, and catching up with busy ones.
 */
#include "gossip/library/admin/health.h"
#include "gossip/state/keepalive.h"
#include "tests/support/story.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "gossip/library/service.h"
#include "gossip/membership.h"

constexpr int NODES = 4;
constexpr int LAST = NODES - 1;

static struct gossip_health health_at(struct world *world, unsigned node, size_t index)
{
    struct gossip_health health = {.size = sizeof(health)};

    assert_int_equal(gossip_health(world_gossip(world, node), index, &health), GOSSIP_OK);
    return health;
}

static struct gossip_health own_health(struct world *world, unsigned node)
{
    return health_at(world, node, gossip_peer_count(world_gossip(world, node)));
}

static enum gossip_progress worst_member(struct world *world, unsigned node)
{
    enum gossip_progress worst = GOSSIP_PROGRESS_CAUGHT_UP;

    for (size_t i = 0; i < gossip_peer_count(world_gossip(world, node)); i++) {
        if (health_at(world, node, i).progress > worst)
            worst = health_at(world, node, i).progress;
    }
    return worst;
}

/* The first so many nodes write ten events a second each. */
static void be_busy(struct world *world, unsigned writers, uint64_t ms)
{
    for (uint64_t end_ms = world_now(world) + ms; world_now(world) < end_ms;
         world_run(world, 100)) {
        for (unsigned node = 0; node < writers; node++)
            assert_true(world_publish(world, node, "x", 1));
    }
}

STORY(busy_is_sound, .seeds = 2, .is_dear = true)
{
    struct world *world = story_begin(story, NODES);

    if (story->seed % 2 == 0)
        story_unlink(world, 1, 2);
    virtual_network_set_default(world_network(world),
                                &(struct virtual_link){.latency_ms = 20, .jitter_ms = 50});
    be_busy(world, NODES, 30 * STORY_SECOND_MS);
    for (unsigned i = 0; i < 60; i++) {
        be_busy(world, NODES, STORY_SECOND_MS);
        for (unsigned node = 0; node < NODES; node++) {
            assert_in_range(own_health(world, node).progress, 0, GOSSIP_PROGRESS_FOLLOWING);
            assert_in_range(worst_member(world, node), 0, GOSSIP_PROGRESS_FOLLOWING);
        }
    }
    story_end(story);
}

static bool both_say_stuck(struct world *world)
{
    return own_health(world, LAST).progress == GOSSIP_PROGRESS_STUCK &&
           worst_member(world, 0) == GOSSIP_PROGRESS_STUCK;
}

/* Digests pass, and no piece of a large event. */
STORY(stuck_says_so, .seeds = 4)
{
    static const uint8_t large[3000];
    struct world *world = story_begin(story, NODES);

    for (unsigned node = 0; node < LAST; node++)
        virtual_network_set_link(world_network(world), node, LAST,
                                 &(struct virtual_link){.latency_ms = 10, .size_max = 400});
    assert_true(world_publish(world, 0, large, sizeof(large)));
    /* The event's last part is small, and counts as progress at whatever time it comes. */
    assert_true(world_run_until(world, both_say_stuck, 2 * (uint64_t)STORY_MINUTE_MS));
    assert_int_equal(own_health(world, LAST).seq, 1);
    for (unsigned node = 0; node < LAST; node++)
        world_mend(world, node, LAST);
    story_meet(world);
    assert_int_equal(own_health(world, LAST).progress, GOSSIP_PROGRESS_CAUGHT_UP);
    world_run(world, STORY_MINUTE_MS);
    assert_int_equal(worst_member(world, 0), GOSSIP_PROGRESS_CAUGHT_UP);
    story_end(story);
}

STORY(budget_is_told, .seeds = 2)
{
    struct world *world = story_begin_with(
        story, 2, &(struct world_options){.budgets = {[GOSSIP_BUDGET_EVENTS] = 20}});
    unsigned told[2] = {};

    story_meet(world);
    be_busy(world, 1, STORY_MINUTE_MS);
    for (unsigned i = 0; i < 20; i++) {
        be_busy(world, 1, STORY_SECOND_MS);
        told[0] += worst_member(world, 0) == GOSSIP_PROGRESS_BUDGET;
        told[1] += own_health(world, 1).progress == GOSSIP_PROGRESS_BUDGET;
        assert_int_not_equal(own_health(world, 1).progress, GOSSIP_PROGRESS_STUCK);
    }
    assert_true(told[0] > 10 && told[1] > 10);
    story_end(story);
}

/* With even seeds the authors need several lists. */
STORY(catches_up_with_the_busy, .seeds = 2)
{
    unsigned writers = story->seed % 2 == 0 ? 45 : 2;
    struct world *world =
        story_begin_with(story, writers, &(struct world_options){.unchecked = true});
    uint64_t had[45];
    uint64_t mark;
    unsigned late;

    for (unsigned node = 0; node < writers; node++)
        story_tells(world, node, "x");
    assert_true(world_run_until(world, story_agrees, STORY_MINUTE_MS));
    for (unsigned node = 2; node < writers; node++)
        world_stop(world, node);
    virtual_network_set_default(world_network(world), &(struct virtual_link){.latency_ms = 80});
    be_busy(world, 2, 20 * STORY_SECOND_MS);
    late = world_add(world);
    while (gossip_peer_count(world_gossip(world, late)) == 0)
        be_busy(world, 2, 100);
    assert_true(own_health(world, late).lacks_values);
    for (unsigned node = 0; node < writers; node++)
        had[node] = story_have(world, 0, node) - (node < 2 ? 3 : 0); /* The peer may be n2. */
    mark = gossip_catch_up(world_gossip(world, late));
    for (unsigned i = 0; !gossip_has_caught_up(world_gossip(world, late), 0, mark); i++) {
        assert_true(i < 100);
        be_busy(world, 2, 100);
    }
    for (unsigned node = 0; node < writers; node++)
        assert_true(story_have(world, late, node) >= had[node]);
    assert_false(own_health(world, late).lacks_values);
    story_end(story);
}

static bool is_long_quiet(struct world *world, unsigned other)
{
    const struct gossip_node *node = world_gossip(world, 0)->node;
    uint32_t peer = peers_find_key(&node->peers, world_identity(world, other)->key);

    return node->now_ms - node->peers.items[peer]->presence.heard_ms >= KEEP_LEAST_MS;
}

/* A way of n1 closes while it is unused. The others hear both ends. */
STORY(closed_way_is_no_alarm, .seeds = 4)
{
    struct world *world = story_begin(story, NODES);
    unsigned turn = 0;

    story_meet(world);
    world_run(world, 10 * STORY_MINUTE_MS);
    for (; !is_long_quiet(world, 1 + turn % LAST); turn++, world_run(world, 100))
        assert_true(turn < 10000);
    story_unlink(world, 0, 1 + turn % LAST);
    for (unsigned i = 0; i < 30000; i++, world_run(world, 10))
        assert_int_equal(worst_member(world, 0), GOSSIP_PROGRESS_CAUGHT_UP);
    story_end(story);
}

/* After a long partition the usual hellos are rare. */
STORY(call_finds_a_healed_member, .seeds = 4)
{
    struct world *world = story_begin(story, 2);
    struct gossip_peer peer;
    uint64_t until_ms;

    story_meet(world);
    story_unlink(world, 0, 1);
    world_run(world, 10 * STORY_MINUTE_MS);
    story_link(world, 0, 1);
    world_pause(world, 0);
    until_ms = host_call_unheard(world_gossip(world, 0));
    world_resume(world, 0); /* Gives the node a turn. */
    for (unsigned i = 0; host_awaits(world_gossip(world, 0), until_ms); i++, world_run(world, 100))
        assert_true(i < 30);
    assert_int_equal(gossip_peer(world_gossip(world, 0), 0, &peer), GOSSIP_OK);
    assert_int_equal(peer.state, GOSSIP_PEER_ALIVE);
    story_end(story);
}

int main(void)
{
    return STORIES_RUN();
}
