/*
 * Members behind others, and members that go by themselves.
 */
#include "tests/support/story.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "gossip/library/admin/member_expiry.h"
#include "gossip/membership.h"
#include "gossip/renewal.h"
#include "gossip/retention.h"

constexpr int NODES = 6;
constexpr int LAST = NODES - 1;
constexpr int LASTING = 5;
enum layout { STAR, LINE, SITES, LAYOUTS };

static bool are_neighbours(enum layout layout, unsigned a, unsigned b)
{
    return layout == LINE ? a + 1 == b : a == 0 || (layout == SITES && a % 2 == b % 2);
}

/* Each seed has the next layout. With half of them the nodes have met before. */
static struct world *begin(struct story *story)
{
    struct world *world = story_begin_with(
        story, NODES, &(struct world_options){.stopped = true, .absent_ms = STORY_HOUR_MS});

    for (unsigned a = 0; a < NODES; a++) {
        if (a > 0)
            world_introduce(world, a, a - 1);
        world_start(world, a);
    }
    if (story->seed % 2 == 0)
        story_meet(world);
    for (unsigned a = 0; a < NODES; a++) {
        for (unsigned b = a + 1; b < NODES; b++) {
            if (!are_neighbours((enum layout)(story->seed % LAYOUTS), a, b))
                story_unlink(world, a, b);
        }
    }
    for (unsigned a = 0; a < NODES; a++)
        story_tells(world, a, "x");
    world_run(world, 10 * (uint64_t)STORY_MINUTE_MS);
    return world;
}

static struct gossip_member member_at(struct world *world, unsigned node, unsigned other)
{
    struct gossip_member member = {.size = sizeof(member)};

    for (size_t i = 0; gossip_member_get(world_gossip(world, node), i, &member) == GOSSIP_OK; i++) {
        if (memcmp(member.key, gossip_identity_key(world_identity(world, other)),
                   GOSSIP_KEY_SIZE) == 0)
            return member;
    }
    fail();
    return member;
}

/* Publishes at the last node, and returns how many have the event after some seconds. */
static int count_receipts(struct world *world,
                          int (*count)(const struct gossip *, struct gossip_dot))
{
    struct gossip *gossip = world_gossip(world, LAST);
    struct gossip_dot dot = {gossip_self(gossip), story_tells(world, LAST, "y")};

    /* Each question brings the news one hop nearer, so a program that waits asks again. */
    for (unsigned i = 0; i < 2; i++) {
        world_ask_members(world, LAST);
        world_run(world, 5 * STORY_SECOND_MS);
    }
    return count(gossip, dot);
}

/* Returns how many members the last node finds silent for so long. */
static size_t count_silent(struct world *world, uint64_t ms)
{
    struct writer keys = {};

    for (unsigned i = 0;
         member_expiry_find_silent(world_gossip(world, LAST), ms, &keys) != GOSSIP_OK; i++) {
        assert_true(i < 100);
        keys.size = 0;
        world_ask_members(world, LAST); /* The world lets it run. */
        world_run(world, 100);
    }
    free(keys.data);
    return keys.size / GOSSIP_KEY_SIZE;
}

STORY(as_in_a_mesh, .seeds = 6)
{
    struct world *world = begin(story);
    struct gossip_pruned pruned;

    world_run(world, 2 * (uint64_t)STORY_HOUR_MS);
    for (unsigned a = 0; a < NODES; a++) {
        for (unsigned b = 0; b < NODES; b++)
            assert_false(member_at(world, a, b).is_absent);
    }
    assert_true(member_at(world, LAST, 2).is_indirect);
    assert_int_equal(count_silent(world, 10 * (uint64_t)STORY_MINUTE_MS), 0);
    assert_in_range(count_receipts(world, gossip_received_directly_by), 1, 3);
    assert_int_equal(count_receipts(world, gossip_received_by), NODES - 1);
    assert_int_equal(world_prune(world, LAST,
                                 &(struct gossip_retention){.size = sizeof(struct gossip_retention),
                                                            .keep_events = 1},
                                 &pruned),
                     GOSSIP_OK);
    assert_int_equal(pruned.events, NODES + 1);
    assert_true(world_renew(world, LAST));
    world_run(world, STORY_MINUTE_MS);
    for (unsigned a = 0; a < NODES; a++)
        assert_int_equal(gossip_generation(world_gossip(world, a)), 1);
    story_end(story);
}

/* The member that stops is an end of the line, and no gateway. */
STORY(one_is_gone, .seeds = 6)
{
    struct world *world = begin(story);
    unsigned gone = story->seed % LAYOUTS == LINE ? 0 : 2;

    world_stop(world, gone);
    assert_int_equal(count_receipts(world, gossip_received_by), NODES - 2);
    world_run(world, 20 * (uint64_t)STORY_MINUTE_MS);
    assert_false(member_at(world, LAST, gone).is_indirect);
    assert_int_equal(count_silent(world, 10 * (uint64_t)STORY_MINUTE_MS), 1);
    assert_int_equal(count_silent(world, 30 * (uint64_t)STORY_MINUTE_MS), 0);
    assert_true(world_remove(world, gone, LAST, false));
    assert_true(world_leave(world, LAST));
    world_run(world, STORY_MINUTE_MS);
    for (unsigned a = 0; a < LAST; a++) {
        assert_true(a == gone || member_at(world, a, gone).state == GOSSIP_MEMBER_EVICTED);
        assert_true(a == gone || member_at(world, a, LAST).state == GOSSIP_MEMBER_LEFT);
    }
    story_end(story);
}

/* A node is back that the others have given up, and with it those behind it. */
STORY(absent_are_found_again, .seeds = 18)
{
    struct world *world = begin(story);
    unsigned gone = (unsigned)(story->seed / 6 % 3);

    world_stop(world, gone);
    world_run(world, STORY_HOUR_MS + (5 + story->seed % 30) * STORY_MINUTE_MS);
    assert_true(member_at(world, LAST, gone).is_absent);
    world_start(world, gone);
    world_run(world, 5 * (uint64_t)STORY_MINUTE_MS);
    for (unsigned a = 0; a < NODES; a++) {
        for (unsigned b = 0; b < NODES; b++)
            assert_false(member_at(world, a, b).is_absent);
    }
    story_end(story);
}

static struct world *begin_with_guests(struct story *story, unsigned guests)
{
    struct world *world =
        story_begin_with(story, LASTING,
                         &(struct world_options){
                             .nodes_max = LASTING + guests + 4, .expiry_s = 60, .unchecked = true});

    virtual_network_set_default(world_network(world), &(struct virtual_link){.latency_ms = 20});
    for (unsigned a = 0; a < LASTING; a++) {
        story_tells(world, a, "x");
        world_keep(
            world, a,
            &(struct gossip_retention){.size = sizeof(struct gossip_retention), .keep_events = 1},
            STORY_SECOND_MS);
    }
    return world;
}

static uint64_t count_events(struct world *world, unsigned node)
{
    const struct gossip_vclock *clock = gossip_clock(world_gossip(world, node));
    uint64_t count = 0;

    for (size_t i = 0; i < clock->count; i++)
        count += clock->counters[i];
    return count;
}

static void write_as(struct world *world, unsigned guest)
{
    story_await(world, 0, guest, story_tells(world, guest, "guest"));
}

/* Adds a guest that writes once it has everything. Returns how long that takes. */
static uint64_t visit(struct world *world)
{
    uint64_t begun_ms = world_now(world);
    uint64_t events = count_events(world, 0);
    unsigned guest = world_add(world);
    uint64_t ms;

    while (count_events(world, guest) < events) {
        assert_true(world_now(world) - begun_ms < STORY_MINUTE_MS);
        world_run(world, 20);
    }
    ms = world_now(world) - begun_ms;
    write_as(world, guest);
    return ms;
}

STORY(cut_off_removes_nobody, .seeds = 3)
{
    struct world *world = begin_with_guests(story, 1);

    visit(world);
    world_run(world, STORY_MINUTE_MS);
    world_isolate(world, 4);
    world_run(world, STORY_HOUR_MS);
    world_rejoin(world, 4);
    world_run(world, 10 * (uint64_t)STORY_MINUTE_MS);
    assert_int_equal(member_at(world, 0, LASTING).state, GOSSIP_MEMBER_ACTIVE);
    world_kill(world, LASTING, VIRTUAL_DAMAGE_NONE);
    world_run(world, 5 * (uint64_t)STORY_MINUTE_MS);
    for (unsigned a = 0; a < LASTING; a++)
        assert_int_equal(member_at(world, a, LASTING).state, GOSSIP_MEMBER_EVICTED);
    assert_int_equal(story_have(world, 4, LASTING), 1);
    story_end(story);
}

struct cost {
    uint64_t idle_bytes; /* That all lasting nodes send in an hour. */
    uint64_t join_ms;
    uint64_t join_bytes;
};

static uint64_t count_sent(struct world *world)
{
    uint64_t bytes = 0;

    for (unsigned a = 0; a < LASTING; a++)
        bytes += story_stats(world, a).bytes_sent;
    return bytes;
}

static struct cost cost_after(struct world *world, unsigned guests)
{
    struct cost cost;
    uint64_t before;

    while (world_nodes(world) < LASTING + guests) {
        /* To take a large floor costs much time and memory, so most late guests write at once. */
        if (world_nodes(world) < 200 || world_nodes(world) % 20 == 0)
            visit(world);
        else
            write_as(world, world_add(world));
        world_kill(world, world_nodes(world) - 1, VIRTUAL_DAMAGE_NONE);
        world_run(world, 10 * STORY_SECOND_MS);
    }
    world_run(world, STORY_HOUR_MS);
    for (unsigned guest = LASTING; guest < world_nodes(world); guest++)
        assert_int_equal(member_at(world, guest % LASTING, guest).state, GOSSIP_MEMBER_EVICTED);
    before = count_sent(world);
    world_run(world, STORY_HOUR_MS);
    cost.idle_bytes = count_sent(world) - before;
    cost.join_ms = visit(world);
    cost.join_bytes = story_stats(world, world_nodes(world) - 1).bytes_received;
    world_kill(world, world_nodes(world) - 1, VIRTUAL_DAMAGE_NONE);
    print_message("after %u guests: %llu bytes an idle hour; a join takes %llu ms and %llu bytes\n",
                  guests, (unsigned long long)cost.idle_bytes, (unsigned long long)cost.join_ms,
                  (unsigned long long)cost.join_bytes);
    return cost;
}

/* GOSSIP_TEST_GUESTS=1000 takes minutes. */
STORY(guests_go_by_themselves, .stores = IN_MEMORY, .seeds = 1, .is_dear = true)
{
    const char *asked = getenv("GOSSIP_TEST_GUESTS");
    unsigned guests = asked != nullptr   ? (unsigned)strtoul(asked, nullptr, 10)
                      : story_is_short() ? 24
                                         : 100;
    struct world *world = begin_with_guests(story, guests);
    struct cost none = cost_after(world, 0);
    struct cost half = cost_after(world, guests / 2);
    struct cost all = cost_after(world, guests);

    assert_true(all.idle_bytes < 2 * none.idle_bytes);
    assert_true(all.join_ms < 2 * none.join_ms);
    assert_true(all.join_bytes < half.join_bytes * 5 / 2);
    story_end(story);
}

int main(void)
{
    return STORIES_RUN();
}
