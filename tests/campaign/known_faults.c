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

#include "cmd/lab/sim/world/world_state.h"
#include "gossip/library/service.h"
#include "gossip/members/absence.h"
#include "gossip/retention.h"
#include "tests/campaign/campaign_state.h"
#include "tests/campaign/rogue.h"
#include "tests/campaign/site.h"
#include "tests/support/story_branches.h"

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

static bool has_cut(struct world *world)
{
    const struct gossip_node *node = world_gossip(world, OTHER)->node;

    return node->authors.items[story_author(world, OTHER, OWNER)]->stored.cut != 0;
}

static bool replaced_put_stays_away_after_two_losses(struct story *story)
{
    struct world *world = story_begin(story, 3);

    story_tells(world, OWNER, "common");
    story_meet(world);
    story_back_up(world, OWNER);
    world_isolate(world, THIRD);
    story_tells(world, OWNER, "forgotten");
    story_puts(world, OWNER, "old");
    story_await(world, OTHER, OWNER, 3);
    story_puts(world, OTHER, "theirs");
    story_set_back(world, OWNER);
    world_rejoin(world, THIRD);
    story_link(world, OWNER, THIRD);
    story_await(world, THIRD, OWNER, story_tells(world, OWNER, "forks"));
    story_set_back(world, OWNER);
    story_link(world, OTHER, THIRD);
    assert_true(world_run_until(world, has_cut, STORY_HOUR_MS));
    world_kill(world, THIRD, VIRTUAL_DAMAGE_NONE);
    world_heal(world);
    assert_true(world_run_until(world, has_copied, STORY_HOUR_MS));
    world_run(world, STORY_MINUTE_MS);
    return strcmp(story_values(world, OWNER), "theirs") == 0;
}

static bool has_false_addresses(struct world *world, unsigned node)
{
    const struct peers *peers = &world_gossip(world, node)->node->peers;

    return peers->target_count > 2 * peers->count;
}

static bool false_addresses_are_soon_forgotten(struct story *story)
{
    struct world *world = story_begin_with(story, 3, &(struct world_options){.rogue = &rogue_ops});

    site_connect(world, &access_profiles[ACCESS_2G], &(struct virtual_access){});
    world_go_wrong(world, &(struct world_wrongs){.kinds = 1 << WRONG_ADDRESSES, .every_ms = 1000});
    world_run(world, 10 * (uint64_t)STORY_MINUTE_MS);
    world_go_wrong(world, &(struct world_wrongs){.every_ms = 1000});
    world_run(world, 5 * (uint64_t)STORY_MINUTE_MS);
    assert_true(world_is_sound(world));
    assert_false(has_false_addresses(world, OTHER));
    return !has_false_addresses(world, site_node(world));
}

/* A line of 8 kbit/s could carry about 250 of these events. */
static bool catch_up_passes_a_policer(struct story *story)
{
    return story_police(story, 1, 5 * (uint64_t)STORY_MINUTE_MS) >= 50;
}

/* The line could carry a copy for each node beyond it in nine minutes. */
static bool burst_passes_a_shared_line(struct story *story)
{
    constexpr int NODES = 24;
    constexpr int SHARING = 8;
    static const char payload[24000];
    struct world *world = story_begin(story, NODES);
    struct virtual_access line = access_profiles[ACCESS_2G];

    line.site = 1;
    for (unsigned i = NODES - SHARING; i < NODES; i++)
        virtual_network_set_access(world_network(world), i, &line);
    for (unsigned i = 0; i < 7; i++)
        assert_true(world_publish(world, NODES - 1, payload, sizeof(payload)));
    world_run(world, 15 * (uint64_t)STORY_MINUTE_MS);
    assert_true(world_is_sound(world));
    return story_have(world, OWNER, NODES - 1) == 7;
}

/* During a partition, each of two nodes gets 2.7 MB of writes at once. Writes that come one by one
 * are refused earlier, and leave room for the events of the peer. */
static bool small_stores_pass_on_their_own_events(struct story *story)
{
    static const char payload[55000];
    const struct gossip_publication event = {
        .size = sizeof(event), .data = payload, .data_size = sizeof(payload)};
    struct world *world = story_begin_with(
        story, 2, &(struct world_options){.store_max = 4 << 20, .store_spare = 8 << 20});

    story_meet(world);
    story_part_all(world);
    for (unsigned i = OWNER; i <= OTHER; i++) {
        int result;

        for (unsigned j = 0; j < 49; j++)
            assert_true(world_publish_with(world, i, &event));
        while ((result = world_tell_with(world, i, &event)) == GOSSIP_OK)
            continue;
        assert_int_equal(result, GOSSIP_ERR_FULL);
    }
    world_heal(world);
    world_run(world, 10 * (uint64_t)STORY_MINUTE_MS);
    assert_true(world_is_sound(world));
    if (world_agrees(world))
        return true;
    for (unsigned i = OWNER; i <= OTHER; i++) {
        struct gossip_room room = {.size = sizeof(room)};

        assert_int_equal(gossip_room(world_gossip(world, i), &room), GOSSIP_OK);
        assert_true(room.is_full && room.kept == GOSSIP_KEPT_ONLY_COPY);
    }
    return false;
}

/* The hub's line could carry the records of all members for all spokes in half a minute. */
static bool spokes_meet_behind_a_narrow_hub(struct story *story)
{
    constexpr int NODES = 64;
    struct world *world = story_begin_with(story, NODES, &(struct world_options){.stopped = true});

    virtual_network_set_access(
        world_network(world), OWNER,
        &(struct virtual_access){.up = 16000, .queue_ms = 200, .latency_ms = 20});
    for (unsigned i = 0; i < NODES; i++) {
        for (unsigned j = OTHER; j < i; j++)
            story_unlink(world, i, j);
        world_configure(world, i, i == OWNER ? "" : "join = n1\n");
        world_start(world, i);
    }
    world_run(world, STORY_MINUTE_MS);
    assert_true(world_publish(world, OTHER, "x", 1));
    world_run(world, 4 * (uint64_t)STORY_MINUTE_MS);
    assert_true(world_is_sound(world));
    return world_agrees(world);
}

static bool moved_nodes_have_met(struct world *world)
{
    const struct peers *peers = &world_gossip(world, OTHER)->node->peers;

    return peers->items[peers_find_key(peers, world_identity(world, THIRD)->key)]->state ==
           GOSSIP_PEER_ALIVE;
}

static bool moved_nodes_meet_among_lapses(struct story *story)
{
    constexpr int NODES = 24;
    constexpr int SWAPS = 5;
    struct world *world = story_begin_with(story, NODES, &(struct world_options){.stopped = true});

    for (unsigned i = 0; i < NODES; i++) {
        world_configure(world, i, i == OWNER ? "" : "join = n1\n");
        world_start(world, i);
    }
    story_meet(world);
    for (unsigned i = THIRD + 1; i < NODES; i++)
        world_gossip(world, i)->node->nat.lapses_end_ms = UINT64_MAX;
    for (unsigned swap = 0; swap < SWAPS; swap++) {
        struct gossip_address address = world->nodes[OTHER].address;

        for (unsigned i = OTHER; i <= THIRD; i++) {
            world_stop(world, i);
            world_configure(world, i, "join = n4\n");
        }
        world->nodes[OTHER].address = world->nodes[THIRD].address;
        world->nodes[THIRD].address = address;
        story_unlink(world, OTHER, THIRD);
        world_start(world, OTHER);
        world_start(world, THIRD);
        world_run(world, 2 * (uint64_t)STORY_MINUTE_MS);
        world_heal(world);
        if (!world_run_until(world, moved_nodes_have_met, 2 * (uint64_t)STORY_MINUTE_MS))
            return false;
    }
    return true;
}

static bool lose_reports(void *context, unsigned from, unsigned to,
                         const struct gossip_datagram *datagram)
{
    return traffic_message_kind(world_checker(context), from, to, datagram) == MESSAGE_REPORT;
}

static bool is_far_member_absent(struct world *world)
{
    const struct gossip_node *node = world_gossip(world, OWNER)->node;
    uint32_t far = peers_find_key(&node->peers, world_identity(world, THIRD)->key);

    return absence_is_over_limit(node, node->peers.items[far]);
}

static bool is_far_member_back(struct world *world)
{
    return !is_far_member_absent(world);
}

static bool far_member_is_back_after_lost_reports(struct story *story)
{
    struct world *world = story_begin_with(story, 3, &(struct world_options){.stopped = true});

    story_unlink(world, OWNER, THIRD);
    for (unsigned i = 0; i < 3; i++) {
        world_configure(world, i,
                        i == OTHER ? "keep = 1\nabsent-after = 1m\n"
                                   : "keep = 1\nabsent-after = 1m\njoin = n2\n");
        world_start(world, i);
    }
    story_await(world, OWNER, THIRD, story_tells(world, THIRD, "far"));
    world_run(world, STORY_HOUR_MS);
    assert_false(is_far_member_absent(world));
    world_set_tap(world, lose_reports, world);
    assert_true(world_run_until(world, is_far_member_absent, STORY_HOUR_MS));
    world_run(world, 20 * (uint64_t)STORY_MINUTE_MS); /* The questions get rare. */
    assert_true(is_far_member_absent(world));
    world_set_tap(world, nullptr, nullptr);
    return world_run_until(world, is_far_member_back, 5 * (uint64_t)STORY_MINUTE_MS);
}

static bool eviction_on_a_new_branch_ends_in_step(struct story *story)
{
    struct world *world = story_begin_with(story, 3, &(struct world_options){.stopped = true});

    for (unsigned i = 0; i < 3; i++) {
        world_configure(world, i, i == THIRD ? "keep = 1\n" : "");
        world_start(world, i);
    }
    story_tells(world, OWNER, "common");
    story_meet(world);
    story_back_up(world, OWNER);
    write_and_await_pruning(world, 6, "forgotten", THIRD);
    story_set_back(world, OWNER);
    story_tells(world, OWNER, "forks");
    assert_true(world_evict_by(world, OWNER, OWNER));
    world_tell_evictions(world);
    world_heal(world);
    world_run(world, STORY_MINUTE_MS);
    return world_run_until(world, world_in_step, STORY_HOUR_MS);
}

static bool pruned_delete_outlasts_an_old_branch(struct story *story)
{
    struct world *world = story_prune_two_branches(story, "other");

    story_puts(world, BRANCHES_WRITER, nullptr);
    story_take_floor_of_shop(world);
    assert_string_equal(story_values(world, BRANCHES_SHOP), "");
    return story_values(world, BRANCHES_OFFICE)[0] == '\0';
}

static bool put_outlasts_a_branch_without_values(struct story *story)
{
    struct world *world = story_prune_two_branches(story, nullptr);

    story_take_floor_of_shop(world);
    assert_string_equal(story_values(world, BRANCHES_SHOP), "on");
    return story_values(world, BRANCHES_OFFICE)[0] != '\0';
}

static bool full_node_keeps_a_lost_branch(struct story *story)
{
    const struct gossip_retention all = {.size = sizeof(all)};
    struct gossip_pruned pruned;
    struct gossip_dot lost;
    struct world *world = story_fill_holder_of_lost_branch(story, &lost);

    world_ask_members(world, LOST_FULL);
    world_run(world, 5 * STORY_SECOND_MS);
    assert_true(world_is_sound(world));
    assert_int_equal(world_prune(world, LOST_FULL, &all, &pruned), GOSSIP_OK);
    return floor_of(world, LOST_FULL).events < lost.seq;
}

int main(int argc, char **argv)
{
    static const struct {
        const char *name;
        bool (*is_right)(struct story *story);
    } stories[] = {
        {"pruned_fork_is_named", pruned_fork_is_named},
        {"put_returns_after_an_eviction", put_returns_after_an_eviction},
        {"replaced_put_stays_away_after_two_losses", replaced_put_stays_away_after_two_losses},
        {"false_addresses_are_soon_forgotten", false_addresses_are_soon_forgotten},
        {"catch_up_passes_a_policer", catch_up_passes_a_policer},
        {"burst_passes_a_shared_line", burst_passes_a_shared_line},
        {"small_stores_pass_on_their_own_events", small_stores_pass_on_their_own_events},
        {"spokes_meet_behind_a_narrow_hub", spokes_meet_behind_a_narrow_hub},
        {"moved_nodes_meet_among_lapses", moved_nodes_meet_among_lapses},
        {"far_member_is_back_after_lost_reports", far_member_is_back_after_lost_reports},
        {"eviction_on_a_new_branch_ends_in_step", eviction_on_a_new_branch_ends_in_step},
        {"pruned_delete_outlasts_an_old_branch", pruned_delete_outlasts_an_old_branch},
        {"put_outlasts_a_branch_without_values", put_outlasts_a_branch_without_values},
        {"full_node_keeps_a_lost_branch", full_node_keeps_a_lost_branch},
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
