/*
 * The stories of known_failures.txt. Each asserts its way to a situation, and returns whether the
 * product does the right thing there.
 *
 *     known_faults NAME    exits with 0 if it does, and with 1 if not
 */
#include "tests/support/story_values.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <string.h>

#include "gossip/base/least.h"
#include "gossip/library/host.h"
#include "gossip/library/service.h"
#include "gossip/retention.h"
#include "tests/campaign/rogue.h"
#include "tests/campaign/site.h"

enum { OWNER, OTHER, THIRD };

static struct gossip_floor floor_of(struct world *world, unsigned node)
{
    struct gossip_floor floor = {.size = sizeof(floor)};

    assert_int_equal(gossip_floor(world_gossip(world, node), &floor), GOSSIP_OK);
    return floor;
}

static void write_and_await_pruning(struct world *world, unsigned count, const char *text,
                                    unsigned pruner)
{
    uint64_t seq = 0;

    while (count-- > 0)
        seq = story_tells(world, OWNER, text);
    while (floor_of(world, pruner).events + 1 < seq) {
        assert_true(world_is_sound(world) && world_now(world) < STORY_HOUR_MS);
        world_run(world, STORY_SECOND_MS);
    }
}

static bool has_judged_gap(struct world *world)
{
    return floor_of(world, OTHER).gap == GOSSIP_GAP_IGNORED ||
           floor_of(world, OTHER).gap == GOSSIP_GAP_FORKED;
}

static bool pruned_fork_is_named(struct story *story)
{
    struct world *world = story_begin_with(story, 3, &(struct world_options){.stopped = true});

    for (unsigned i = 0; i < 3; i++) {
        world_configure(world, i, i == OTHER ? "keep = 1\n" : "keep = 1\nabsent-after = 1m\n");
        world_start(world, i);
    }
    story_tells(world, OWNER, "common");
    story_meet(world);
    story_back_up(world, OWNER);
    story_back_up(world, THIRD);
    write_and_await_pruning(world, 3, "forgotten", OTHER);
    story_set_back(world, OWNER);
    story_set_back(world, THIRD);
    story_part_all(world);
    story_link(world, OWNER, THIRD);
    write_and_await_pruning(world, 8, "anew", OWNER);
    write_and_await_pruning(world, 1, "anew", THIRD);
    world_heal(world);
    assert_true(world_run_until(world, has_judged_gap, STORY_HOUR_MS));
    return floor_of(world, OTHER).gap == GOSSIP_GAP_FORKED;
}

static bool has_copied(struct world *world)
{
    return story_stats(world, OWNER).reissued == 2;
}

static bool has_taken_back(struct world *world)
{
    return strcmp(story_values(world, OWNER), "theirs") != 0 && world_agrees(world);
}

static bool put_returns_after_an_eviction(struct story *story)
{
    struct world *world = story_begin(story, 3);

    story_puts(world, OWNER, "old");
    story_meet(world);
    story_back_up(world, OWNER);
    world_isolate(world, THIRD);
    story_puts(world, OWNER, "new");
    story_await(world, OTHER, OWNER, 2);
    story_puts(world, OTHER, "theirs");
    story_set_back(world, OWNER);
    story_tells(world, OWNER, "forks");
    world_heal(world);
    assert_true(world_run_until(world, has_copied, STORY_HOUR_MS));
    assert_string_equal(story_values(world, OWNER), "theirs");
    assert_true(world_evict_by(world, OTHER, THIRD));
    world_rejoin(world, THIRD);
    assert_true(world_run_until(world, has_taken_back, STORY_HOUR_MS));
    return strcmp(story_values(world, OWNER), "new") == 0;
}

static bool has_false_addresses(struct world *world, unsigned node)
{
    const struct peers *peers = &world_gossip(world, node)->node->peers;

    return peers->target_count > 2 * peers->count;
}

static bool false_addresses_are_soon_forgotten(struct story *story)
{
    struct world *world = story_begin_with(story, 3, &(struct world_options){.rogue = &rogue_ops});

    site_connect(world, &access_profiles[ACCESS_2G], &(struct virtual_access){0});
    world_go_wrong(world, &(struct world_wrongs){.kinds = 1 << WRONG_ADDRESSES, .every_ms = 1000});
    world_run(world, 10 * (uint64_t)STORY_MINUTE_MS);
    world_go_wrong(world, &(struct world_wrongs){.every_ms = 1000});
    world_run(world, 5 * (uint64_t)STORY_MINUTE_MS);
    assert_true(world_is_sound(world));
    assert_false(has_false_addresses(world, OTHER));
    return !has_false_addresses(world, site_node(world));
}

/* A line of 16 kbit/s that queues nothing, from OWNER to OTHER. */
struct policer {
    struct world *world;
    uint64_t empty_ms; /* When its bucket was empty, had nothing been taken out since. */
};

static bool police(void *context, unsigned from, unsigned to,
                   const struct gossip_datagram *datagram)
{
    enum { BYTES_A_MS = 2, BUCKET_MS = 2000 };
    struct policer *policer = context;
    uint64_t now_ms = world_now(policer->world);
    uint64_t empty_ms = most(policer->empty_ms, now_ms - BUCKET_MS) +
                        (datagram->size + VIRTUAL_HEADER_SIZE) / BYTES_A_MS;

    if (from != OWNER || to != OTHER)
        return false;
    if (empty_ms <= now_ms)
        policer->empty_ms = empty_ms;
    return empty_ms > now_ms;
}

static bool catch_up_passes_a_policer(struct story *story)
{
    struct world *world = story_begin(story, 2);
    static struct policer policer;
    char text[1001] = "";

    memset(text, 'x', sizeof(text) - 1);
    virtual_network_set_default(world_network(world), &(struct virtual_link){.latency_ms = 20});
    world_run(world, STORY_MINUTE_MS);
    policer.world = world;
    world_set_tap(world, police, &policer);
    for (unsigned i = 0; i < 300; i++)
        story_tells(world, OWNER, text);
    world_run(world, 5 * (uint64_t)STORY_MINUTE_MS);
    assert_true(world_is_sound(world));
    printf("%llu events of 300 have arrived\n",
           (unsigned long long)story_have(world, OTHER, OWNER));
    return story_have(world, OTHER, OWNER) >= 100;
}

static bool has_floor(struct world *world)
{
    return floor_of(world, THIRD).events > 0;
}

static bool floor_of_a_full_disk_is_whole(struct story *story)
{
    struct world *world = story_begin_with(
        story, 2,
        &(struct world_options){
            .stopped = true, .has_reserve = true, .unchecked = true, .nodes_max = 3});

    for (unsigned i = 0; i < 2; i++) {
        world_configure(world, i, "keep = 1\n");
        world_start(world, i);
    }
    story_puts(world, OWNER, "kept");
    write_and_await_pruning(world, 3, "pruned", OWNER);
    world_stop(world, OTHER);
    story_puts(world, OWNER, NULL);
    world_fill_disk(world, OWNER, 0);
    for (unsigned i = 0; world_tell(world, OWNER, "fills the rest") != 0; i++)
        assert_in_range(i, 0, 1000);
    world_run(world, STORY_MINUTE_MS);
    world_fill_disk(world, OWNER, UINT64_MAX);
    world_add(world);
    assert_true(world_run_until(world, has_floor, STORY_HOUR_MS));
    assert_true(story_have(world, THIRD, OWNER) <= 4); /* The delete has not come yet. */
    return strcmp(story_values(world, THIRD), "kept") == 0;
}

static struct gossip_peer peer_of(struct world *world, size_t index)
{
    struct gossip_peer peer;

    assert_int_equal(host_peer(world_gossip(world, OWNER), index, &peer), GOSSIP_OK);
    return peer;
}

/* Whether the original calls each peer stuck that has answered none of its exchanges for 40 s. */
static bool notices_its_copy(struct story *story)
{
    enum { PEERS = 4, LIMIT_S = 40 };
    struct world *world = story_begin(story, 1 + PEERS);
    struct gossip_peer before[PEERS];
    unsigned waited_s[PEERS] = {0};
    unsigned copy;

    virtual_network_set_default(
        world_network(world),
        &(struct virtual_link){.latency_ms = 200, .jitter_ms = 300, .loss_ppm = 200000});
    world_stop(world, OWNER);
    copy = world_clone(world, OWNER);
    world_start(world, OWNER);
    world_run(world, 30 * (uint64_t)STORY_SECOND_MS);
    story_unlink(world, OWNER, copy);
    world_start(world, copy);
    world_run(world, 2 * (uint64_t)STORY_SECOND_MS);
    for (size_t i = 0; i < PEERS; i++)
        before[i] = peer_of(world, i);
    for (unsigned second = 0; second < 3 * LIMIT_S; second++, world_run(world, STORY_SECOND_MS)) {
        for (size_t i = 0; i < PEERS; i++) {
            struct gossip_health health = {.size = sizeof(health)};

            if (peer_of(world, i).answered != before[i].answered) {
                before[i] = peer_of(world, i); /* The copy has not met this peer yet. */
                waited_s[i] = 0;
            }
            waited_s[i] += peer_of(world, i).exchanges > before[i].exchanges;
            assert_int_equal(host_health(world_gossip(world, OWNER), i, &health), GOSSIP_OK);
            if (waited_s[i] > LIMIT_S && peer_of(world, i).state == GOSSIP_PEER_ALIVE &&
                health.progress != GOSSIP_PROGRESS_STUCK)
                return false;
        }
    }
    return true;
}

/* The fault shows with about one seed in ten. */
static bool hidden_copy_is_soon_noticed(struct story *story)
{
    for (; notices_its_copy(story); story->seed++) {
        if (story->seed == 100)
            return true;
        world_destroy(story->world);
        story->world = NULL;
    }
    return false;
}

int main(int argc, char **argv)
{
    static const struct {
        const char *name;
        bool (*is_right)(struct story *story);
    } stories[] = {
        {"pruned_fork_is_named", pruned_fork_is_named},
        {"put_returns_after_an_eviction", put_returns_after_an_eviction},
        {"false_addresses_are_soon_forgotten", false_addresses_are_soon_forgotten},
        {"hidden_copy_is_soon_noticed", hidden_copy_is_soon_noticed},
        {"catch_up_passes_a_policer", catch_up_passes_a_policer},
        {"floor_of_a_full_disk_is_whole", floor_of_a_full_disk_is_whole},
    };

    for (size_t i = 0; i < sizeof(stories) / sizeof(stories[0]) && argc == 2; i++) {
        struct story story = {.seed = 1, .store = WORLD_SQLITE};
        bool is_right;

        if (strcmp(argv[1], stories[i].name) != 0)
            continue;
        is_right = stories[i].is_right(&story);
        world_destroy(story.world);
        puts(is_right ? "it is right" : "the fault shows");
        return !is_right;
    }
    fputs("usage: known_faults NAME\n", stderr);
    return 2;
}
