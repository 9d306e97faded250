/*
 * Faults that only a person can mend: nodes name them, and name nothing in a sound cluster.
 */
#include "tests/support/story.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "cmd/server/node/health/problems.h"
#include "cmd/server/node/health/shortage.h"
#include "gossip/format/datagram.h"
#include "gossip/library/admin/health.h"
#include "gossip/library/admin/member_status.h"
#include "gossip/library/node_status.h"

enum { OFFICE, SHOP, DEPOT, HELLOS_MAX = 32 };

#define DAY_MS (24 * (int64_t)STORY_HOUR_MS)

static size_t index_of(struct world *world, unsigned node, unsigned other)
{
    const uint8_t *key = gossip_identity_key(world_identity(world, other));
    struct gossip_peer peer;

    for (size_t i = 0; gossip_peer(world_gossip(world, node), i, &peer) == GOSSIP_OK; i++)
        if (memcmp(peer.key, key, GOSSIP_KEY_SIZE) == 0)
            return i;
    fail();
    return 0;
}

static struct member_status symptoms_of(struct world *world, unsigned node, unsigned other)
{
    return member_status(world_gossip(world, node), index_of(world, node, other));
}

static enum gossip_progress progress_of(struct world *world, unsigned node, unsigned other)
{
    struct gossip_health health = {.size = sizeof(health)};

    assert_int_equal(
        gossip_health(world_gossip(world, node), index_of(world, node, other), &health), GOSSIP_OK);
    return health.progress;
}

/* Each second, the office must not say that the shop runs twice, or that it is stuck. */
static void run_without_alarm(struct world *world, unsigned seconds)
{
    for (unsigned i = 0; i < seconds; i++) {
        world_run(world, STORY_SECOND_MS);
        assert_null(symptoms_of(world, OFFICE, SHOP).cut_off_at);
        assert_int_not_equal(progress_of(world, OFFICE, SHOP), GOSSIP_PROGRESS_STUCK);
    }
}

STORY(copy_out_of_earshot_is_named, .stores = ON_SQLITE)
{
    struct world *world = story_begin(story, 2);
    unsigned copy;

    world_stop(world, SHOP);
    copy = world_clone(world, SHOP);
    world_start(world, SHOP);
    story_meet(world);
    story_unlink(world, SHOP, copy);
    world_start(world, copy);
    world_run(world, 3 * (uint64_t)STORY_SECOND_MS);
    assert_true(world_publish(world, SHOP, "x", 1)); /* It pushes that after each welcome. */
    world_run(world, 70 * (uint64_t)STORY_SECOND_MS);
    for (unsigned i = 0; i < 300; i++, world_run(world, STORY_SECOND_MS)) {
        struct gossip_address original = world_address(world, SHOP);

        assert_int_equal(progress_of(world, SHOP, OFFICE), GOSSIP_PROGRESS_STUCK);
        assert_non_null(symptoms_of(world, OFFICE, SHOP).cut_off_at);
        assert_true(address_equal(symptoms_of(world, OFFICE, SHOP).cut_off_at, &original));
    }
    world_stop(world, copy);
    world_run(world, STORY_MINUTE_MS);
    assert_int_equal(progress_of(world, SHOP, OFFICE), GOSSIP_PROGRESS_CAUGHT_UP);
    story_await(world, OFFICE, SHOP, 1);
    run_without_alarm(world, 10);
    story_end(story);
}

struct recording {
    uint8_t hellos[HELLOS_MAX][GOSSIP_HELLO_SIZE];
    size_t count;
};

static bool record_hello(void *context, unsigned from, unsigned to,
                         const struct gossip_datagram *datagram)
{
    struct recording *recording = context;
    enum datagram_kind kind;

    if (from == SHOP && to == OFFICE && recording->count < HELLOS_MAX &&
        datagram_kind(datagram->data, datagram->size, &kind) == GOSSIP_DATAGRAM_ACCEPTED &&
        kind == DATAGRAM_HELLO)
        memcpy(recording->hellos[recording->count++], datagram->data, GOSSIP_HELLO_SIZE);
    return false;
}

/* The hellos of earlier boots come again, from the shop's address and from another. */
STORY(restarts_and_replays_are_no_copy, .seeds = 4)
{
    static struct recording recording;
    struct world *world = story_begin(story, 3);

    recording.count = 0;
    virtual_network_set_tap(world_network(world), record_hello, &recording);
    for (unsigned i = 0; i < 20; i++) {
        if (i % 2 == 0)
            world_kill(world, SHOP, VIRTUAL_DAMAGE_NONE);
        else
            world_stop(world, SHOP);
        world_start(world, SHOP);
        world_run(world, 1 + i * i * story->seed % 400);
        assert_null(symptoms_of(world, OFFICE, SHOP).cut_off_at);
    }
    virtual_network_set_tap(world_network(world), nullptr, nullptr);
    assert_true(recording.count > 10);
    for (unsigned i = 0; i < 200; i++) {
        struct gossip_address from = world_address(world, i % 3 == 0 ? DEPOT : SHOP);

        story_inject(world, OFFICE, &from, recording.hellos[i % recording.count],
                     GOSSIP_HELLO_SIZE);
        run_without_alarm(world, 1);
    }
    story_end(story);
}

STORY(closed_shop_and_slow_link_are_not_stuck, .seeds = 8)
{
    struct world *world = story_begin(story, 2);

    for (unsigned night = 0; night < 4; night++) {
        virtual_network_set_default(
            world_network(world),
            &(struct virtual_link){.latency_ms = 10 + night * 1000, .jitter_ms = night * 300});
        run_without_alarm(world, 100);
        if (night % 2 == 0)
            world_pause(world, SHOP);
        else
            world_kill(world, SHOP, VIRTUAL_DAMAGE_NONE);
        run_without_alarm(world, 20 + (unsigned)story->seed * 7 % 200);
        if (night % 2 == 0)
            world_resume(world, SHOP);
        else
            world_start(world, SHOP);
    }
    run_without_alarm(world, 100);
    story_end(story);
}

/* Looks often, since a false alarm may last only for a round trip. */
static void run_without_unanswered(struct world *world, uint64_t ms)
{
    for (uint64_t end_ms = world_now(world) + ms; world_now(world) < end_ms;) {
        world_run(world, STORY_SECOND_MS / 10);
        for (unsigned node = OFFICE; node <= SHOP; node++) {
            struct gossip_health health = {.size = sizeof(health)};
            unsigned other = OFFICE + SHOP - node;

            assert_int_equal(
                gossip_health(world_gossip(world, node), index_of(world, node, other), &health),
                GOSSIP_OK);
            if (health.progress == GOSSIP_PROGRESS_STUCK && health.seq == 0)
                fail_msg("n%u says that n%u has answered no exchange for %u ms", node + 1,
                         other + 1, (unsigned)health.for_ms);
            assert_null(symptoms_of(world, node, other).cut_off_at);
        }
    }
}

static void set_line(struct world *world, uint32_t latency_ms, uint32_t loss_ppm)
{
    virtual_network_set_default(
        world_network(world),
        &(struct virtual_link){.latency_ms = latency_ms, .loss_ppm = loss_ppm});
}

/* On a slow link a peer seems alive for longer than it may leave exchanges unanswered. */
STORY(end_of_an_outage_is_no_alarm, .seeds = 12)
{
    uint32_t latency_ms = 200 * (1 + (uint32_t)story->seed % 6);
    struct world *world = story_begin(story, 2);

    for (uint64_t seconds = 25; seconds < 90; seconds += 4) {
        set_line(world, latency_ms, 0);
        run_without_unanswered(world, STORY_MINUTE_MS);
        set_line(world, latency_ms, 1000000);
        if (story->seed / 6 % 2 == 0)
            assert_true(world_publish(world, SHOP, "x", 1));
        run_without_unanswered(world, seconds * STORY_SECOND_MS);
    }
    story_end(story);
}

/* The shop writes twice what its line carries, and the queue is short or very long. */
STORY(overloaded_line_is_no_copy, .seeds = 8)
{
    static const uint8_t payload[4000];
    struct world *world = story_begin(story, 2 + (unsigned)story->seed % 2 * 3);

    virtual_network_set_access(
        world_network(world), SHOP,
        &(struct virtual_access){.down = 8000,
                                 .up = 2000,
                                 .queue_ms = story->seed / 2 % 2 == 0 ? 700 : 20000,
                                 .latency_ms = 300,
                                 .loss_ppm = story->seed / 4 % 2 == 0 ? 0 : 50000});
    for (unsigned i = 0; i < 300; i++) {
        assert_true(world_publish(world, SHOP, payload, sizeof(payload)));
        run_without_unanswered(world, STORY_SECOND_MS);
    }
    story_end(story);
}

/* The router forgets the shop's port in each pause, and then gives it another. */
STORY(forgetful_nat_is_no_copy, .seeds = 4)
{
    struct world *world = story_begin(story, 2);

    world_set_nat(world, SHOP, 2000 + 5000 * (uint32_t)(story->seed % 4));
    for (unsigned i = 0; i < 8; i++) {
        assert_true(world_publish(world, i % 2, "x", 1));
        run_without_unanswered(world, 100 * (uint64_t)STORY_SECOND_MS);
    }
    story_end(story);
}

STORY(one_way_is_told_from_dead, .seeds = 4)
{
    struct world *world = story_begin(story, 3);

    virtual_network_set_link(world_network(world), OFFICE, SHOP,
                             &(struct virtual_link){.loss_ppm = 1000000});
    world_kill(world, DEPOT, VIRTUAL_DAMAGE_NONE);
    world_run(world, 90 * (uint64_t)STORY_SECOND_MS);
    for (unsigned i = 0; i < 60; i++, world_run(world, 10 * (uint64_t)STORY_SECOND_MS)) {
        assert_non_null(symptoms_of(world, OFFICE, SHOP).greets_from);
        assert_null(symptoms_of(world, OFFICE, DEPOT).greets_from);
    }
    world_kill(world, SHOP, VIRTUAL_DAMAGE_NONE);
    world_run(world, 3 * (uint64_t)STORY_MINUTE_MS);
    assert_null(symptoms_of(world, OFFICE, SHOP).greets_from);
    story_end(story);
}

static struct status_clocks clocks_at(struct world *world, unsigned node)
{
    return node_status(world_gossip(world, node)).clocks;
}

STORY(wrong_clock_is_outvoted, .seeds = 8)
{
    static const int64_t skews_ms[] = {STORY_MINUTE_MS, -STORY_MINUTE_MS, 366 * DAY_MS, -DAY_MS};
    int64_t skew_ms = skews_ms[story->seed % 4];
    struct world *world = story_begin(story, 3);

    world_stop(world, SHOP);
    world_set_skew(world, SHOP, skew_ms);
    world_start(world, SHOP);
    story_meet(world);
    /* It is enough that one side writes. */
    story_tells(world, story->seed / 4 % 2 == 0 ? SHOP : OFFICE, "x");
    for (unsigned hour = 0; hour < 4; hour++) {
        world_run(world, hour == 0 ? 20 * STORY_SECOND_MS : STORY_HOUR_MS);
        assert_int_equal(clocks_at(world, SHOP).outvoting, 2);
        assert_true(clocks_at(world, SHOP).ahead_ms == -skew_ms);
        for (unsigned node = OFFICE; node <= DEPOT; node += 2) {
            assert_int_equal(clocks_at(world, node).outvoting, 0);
            assert_int_equal(clocks_at(world, node).agreeing, 1);
            assert_int_equal(clocks_at(world, node).differing, 1);
            assert_int_equal(clocks_at(world, node).peer, index_of(world, node, SHOP));
        }
    }
    world_set_skew(world, SHOP, 0);
    assert_int_equal(clocks_at(world, SHOP).differing, 0);
    world_run(world, STORY_MINUTE_MS);
    for (unsigned node = OFFICE; node <= DEPOT; node++)
        assert_int_equal(clocks_at(world, node).differing, 0);
    story_end(story);
}

STORY(two_nodes_cannot_tell_who_is_wrong, .seeds = 2)
{
    struct world *world = story_begin(story, 2);

    world_set_skew(world, SHOP, STORY_HOUR_MS);
    world_run(world, STORY_MINUTE_MS);
    for (unsigned node = OFFICE; node <= SHOP; node++) {
        assert_int_equal(clocks_at(world, node).differing, 1);
        assert_int_equal(clocks_at(world, node).outvoting + clocks_at(world, node).agreeing, 0);
    }
    story_end(story);
}

/* A machine sleeps while an answer is on its way, and its monotonic clock stands still. To the
 * nodes that is a jump of all wall clocks at once. */
STORY(answer_from_before_a_sleep_is_no_evidence, .seeds = 1)
{
    for (unsigned tenths = 30; tenths < 50; tenths += 3) {
        struct world *world = story_begin(story, 2);

        set_line(world, 500, 0);
        world_run(world, STORY_MINUTE_MS);
        host_compare_clocks(world_gossip(world, SHOP));
        assert_true(world_publish(world, SHOP, "x", 1)); /* That lets the node run now. */
        world_run(world, tenths * STORY_SECOND_MS / 10);
        world_set_skew(world, OFFICE, STORY_HOUR_MS);
        world_set_skew(world, SHOP, STORY_HOUR_MS);
        for (unsigned i = 0; i < 300; i++, world_run(world, STORY_SECOND_MS / 10))
            assert_int_equal(clocks_at(world, SHOP).differing, 0);
        assert_int_equal(clocks_at(world, SHOP).agreeing, 1);
        story_end(story);
    }
}

/* Old events, a small difference and a slow link are no wrong clock. */
STORY(right_clocks_are_left_alone, .seeds = 4)
{
    struct world *world = story_begin(story, 3);

    world_stop(world, SHOP);
    story_tells(world, OFFICE, "old");
    world_run(world, STORY_HOUR_MS);
    world_start(world, SHOP);
    story_meet(world);
    story_await(world, SHOP, OFFICE, 1);
    world_run(world, STORY_HOUR_MS);
    for (unsigned node = OFFICE; node <= DEPOT; node++) /* Nobody has even asked. */
        assert_int_equal(clocks_at(world, node).agreeing + clocks_at(world, node).differing, 0);
    virtual_network_set_link(world_network(world), OFFICE, SHOP,
                             &(struct virtual_link){.latency_ms = 1900});
    world_run(world, 5 * (uint64_t)STORY_MINUTE_MS);
    world_set_skew(world, SHOP, 58 * (int64_t)STORY_SECOND_MS);
    world_run(world, STORY_MINUTE_MS);
    assert_int_equal(clocks_at(world, SHOP).agreeing, 2);
    for (unsigned node = OFFICE; node <= DEPOT; node++)
        assert_int_equal(clocks_at(world, node).differing, 0);
    story_end(story);
}

STORY(callers_of_another_cluster_must_persist, .seeds = 2)
{
    static struct recording recording;
    struct world *world = story_begin(story, 2);
    struct gossip_address from = world_address(world, SHOP);

    recording.count = 0;
    virtual_network_set_tap(world_network(world), record_hello, &recording);
    world_stop(world, SHOP);
    world_start(world, SHOP);
    story_meet(world);
    virtual_network_set_tap(world_network(world), nullptr, nullptr);
    recording.hellos[0][GOSSIP_HELLO_SIZE - 1] ^= 1; /* Now it fits no secret. */
    from.port++;
    for (unsigned i = 0; i < 12; i++, world_run(world, STORY_SECOND_MS)) {
        story_inject(world, OFFICE, &from, recording.hellos[0], GOSSIP_HELLO_SIZE);
        assert_int_equal(node_status(world_gossip(world, OFFICE)).caller_count, i >= 10);
    }
    assert_true(address_equal(node_status(world_gossip(world, OFFICE)).callers, &from));
    world_run(world, 3 * (uint64_t)STORY_MINUTE_MS);
    assert_int_equal(node_status(world_gossip(world, OFFICE)).caller_count, 0);
    story_end(story);
}

static void test_low_disks(void **)
{
    static const struct {
        uint64_t size, free, limit, files; /* In MB. */
        bool is_low;
    } cases[] = {
        {64, 13, 0, 50, false},       {64, 12, 0, 50, true},       {1000000, 40000, 0, 50, false},
        {1000000, 3000, 0, 50, true}, {16000, 3300, 0, 50, false}, {16000, 3100, 0, 50, true},
        {1000, 100, 900, 900, false}, {1000, 100, 900, 500, true}, {1000, 10, 300, 300, true},
    };

    for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++)
        assert_int_equal(
            cause_is_disk_low(
                (struct shown_volume){cases[i].size * 1000000, cases[i].free * 1000000},
                &(struct gossip_room){.limit = cases[i].limit * 1000000,
                                      .files = cases[i].files * 1000000}),
            cases[i].is_low);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_low_disks),
    };

    return STORIES_RUN_WITH(tests);
}
