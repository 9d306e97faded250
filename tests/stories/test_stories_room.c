/*
 * Nodes at their limit, or on full disks, get on by themselves. The checker watches.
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
#include "gossip/format/salvaged.h"
#include "gossip/library/admin/membership.h"
#include "gossip/library/service.h"
#include "gossip/members/holdings.h"
#include "gossip/membership.h"
#include "gossip/values/segment.h"
#include "tests/support/checks.h"
#include "tests/support/story_branches.h"

constexpr int MIB = 1 << 20;
constexpr int ABSENT = STORY_HOUR_MS;
constexpr int LARGE = 20000;

static const char filler[LARGE];

static struct world *begin_spare(struct story *story, unsigned nodes, uint64_t limit,
                                 uint64_t spare)
{
    struct world *world = story_begin_with(
        story, nodes,
        &(struct world_options){
            .absent_ms = ABSENT, .store_max = limit, .store_spare = spare, .has_reserve = true});

    story_meet(world);
    return world;
}

static struct world *begin(struct story *story, unsigned nodes, uint64_t limit)
{
    return begin_spare(story, nodes, limit, 0);
}

static int try_write(struct world *world, unsigned node, const char *key, uint64_t ttl_ms)
{
    return world_tell_with(world, node,
                           &(struct gossip_publication){.size = sizeof(struct gossip_publication),
                                                        .key = key,
                                                        .data = filler,
                                                        .data_size = LARGE,
                                                        .ttl_ms = ttl_ms});
}

/* n1 writes as fast as it can, and is never refused. */
static void write_events(struct world *world, unsigned bytes)
{
    for (unsigned i = 0; i < bytes / LARGE; i++)
        assert_int_equal(try_write(world, 0, nullptr, 0), GOSSIP_OK);
}

static void write_values(struct world *world, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        char key[16];

        snprintf(key, sizeof(key), "k%u", i);
        assert_int_equal(try_write(world, 0, key, 0), GOSSIP_OK);
    }
}

static void end_in_step(struct story *story)
{
    assert_true(world_run_until(story->world, story_in_step, 2 * STORY_MINUTE_MS));
    world_run(story->world, 10 * STORY_SECOND_MS);
    assert_true(world_values_agree(story->world));
    for (unsigned i = 0; i < story->nodes; i++)
        story_tells(story->world, i, "writes");
    story_end(story);
}

static struct gossip_room room_of(struct world *world, unsigned node)
{
    struct gossip_room room = {.size = sizeof(room)};

    assert_int_equal(gossip_room(world_gossip(world, node), &room), GOSSIP_OK);
    return room;
}

static void expect_status(struct world *world, unsigned node, const char *part)
{
    struct text reason = {};

    assert_false(world_is_healthy(world, node, &reason));
    if (strstr(reason.data, part) == nullptr)
        fail_msg("%s", reason.data);
    text_clear(&reason);
}

constexpr int CROWDED_LIMIT = 16 * MIB;
constexpr int REPLICA = 1;

/* The replica has a history and some values, and then no room for any write of its own. */
static struct world *begin_crowded(struct story *story, unsigned values, unsigned percent)
{
    struct world *world = begin(story, 2, CROWDED_LIMIT);

    write_events(world, 2 * MIB);
    write_values(world, values);
    story_meet(world);
    world_set_other_files(world, REPLICA, (uint64_t)CROWDED_LIMIT / 100 * percent);
    world_run(world, 2 * STORY_MINUTE_MS);
    assert_int_equal(try_write(world, REPLICA, "own", 0), GOSSIP_ERR_FULL);
    assert_int_equal(room_of(world, REPLICA).pruned, 0);
    return world;
}

static void end_crowded(struct story *story)
{
    world_set_other_files(story->world, REPLICA, 0);
    world_run(story->world, STORY_MINUTE_MS);
    end_in_step(story);
}

/* The end of an overdraft lowers the store's limit in the same way. */
STORY(idle_node_cuts_a_log_that_no_longer_fits, .stores = ON_SQLITE, .seeds = 1)
{
    struct world *world = begin(story, 2, CROWDED_LIMIT);
    uint64_t files;

    for (unsigned i = 0; i < 300; i++)
        story_tells(world, 0, "small");
    world_run(world, STORY_MINUTE_MS);
    files = room_of(world, 0).files;
    assert_true(files > room_of(world, 0).used + 2 * MIB);
    world_set_other_files(world, 0, CROWDED_LIMIT - files);
    world_run(world, STORY_MINUTE_MS);
    assert_in_range(room_of(world, 0).files, CROWDED_LIMIT - MIB / 8, CROWDED_LIMIT);
    world_set_other_files(world, 0, CROWDED_LIMIT - 2 * MIB);
    world_run(world, STORY_MINUTE_MS);
    assert_in_range(room_of(world, 0).files, 0, CROWDED_LIMIT);
    story_end(story);
}

STORY(crowded_replica_follows_its_peer, .stores = ON_SQLITE, .seeds = 1)
{
    constexpr int WRITES = 100;

    for (unsigned restarts = 0; restarts < 2; restarts++) {
        struct world *world = begin_crowded(story, 3, 90);

        if (restarts) {
            world_stop(world, REPLICA);
            world_start(world, REPLICA);
        }
        for (unsigned i = 0; i < WRITES; i++) {
            assert_int_equal(try_write(world, 0, "k0", 0), GOSSIP_OK);
            assert_true(world_run_until(world, world_agrees, STORY_MINUTE_MS));
            world_run(world, 100);
        }
        assert_true(world_values_agree(world));
        /* Each failed save costs a rebuild of the node. */
        assert_in_range(world_gossip(world, REPLICA)->full_saves, 0, WRITES / 10);
        expect_status(world, REPLICA, "prunes only to follow its peers");
        assert_int_equal(try_write(world, REPLICA, "own", 0), GOSSIP_ERR_FULL);
        end_crowded(story);
    }
}

/* The first slices only enlarge the store, which is far above what the files leave of its limit. */
STORY(replica_follows_if_its_oldest_events_are_values, .stores = ON_SQLITE, .seeds = 1,
      .is_dear = true)
{
    for (unsigned percent = 80; percent <= 90; percent += 10) {
        struct world *world = begin(story, 2, CROWDED_LIMIT);

        for (unsigned i = 0; i < 400; i++) {
            char key[16];

            snprintf(key, sizeof(key), "k%u", i);
            assert_int_equal(world_tell_with(world, 0,
                                             &(struct gossip_publication){
                                                 .size = sizeof(struct gossip_publication),
                                                 .key = key,
                                                 .data = filler,
                                                 .data_size = 100}),
                             GOSSIP_OK);
        }
        write_events(world, 5 * MIB);
        story_meet(world);
        world_set_other_files(world, REPLICA, (uint64_t)CROWDED_LIMIT / 100 * percent);
        world_run(world, 2 * STORY_MINUTE_MS);
        assert_int_equal(room_of(world, REPLICA).pruned, 0);
        assert_int_equal(try_write(world, 0, "k0", 0), GOSSIP_OK);
        assert_true(world_run_until(world, world_agrees, STORY_MINUTE_MS));
        end_crowded(story);
    }
}

STORY(crowded_replica_says_when_new_values_have_filled_it, .stores = ON_SQLITE, .seeds = 1)
{
    struct world *world = begin_crowded(story, 3, 90);

    write_values(world, 100);
    world_run(world, 2 * STORY_MINUTE_MS);
    assert_false(world_agrees(world));
    expect_status(world, REPLICA, "pruning would not help");
    end_crowded(story);
}

STORY(own_deletes_cost_a_crowded_node_no_history, .stores = ON_SQLITE, .seeds = 1)
{
    struct world *world = begin_crowded(story, 3, 90);

    assert_int_equal(
        world_tell_with(world, REPLICA,
                        &(struct gossip_publication){.size = sizeof(struct gossip_publication),
                                                     .key = "k0",
                                                     .deletes = true}),
        GOSSIP_OK);
    world_run(world, 2 * STORY_MINUTE_MS);
    assert_true(world_agrees(world));
    assert_int_equal(room_of(world, REPLICA).pruned, 0);
    end_crowded(story);
}

STORY(crowded_replica_keeps_its_history_if_its_values_do_not_fit, .stores = ON_SQLITE, .seeds = 1)
{
    struct world *world = begin_crowded(story, 80, 90);

    assert_int_equal(try_write(world, 0, "k0", 0), GOSSIP_OK);
    for (unsigned seconds = 0; seconds < 120; seconds++) {
        struct gossip_health health = {.size = sizeof(health)};

        world_run(world, STORY_SECOND_MS);
        assert_int_equal(gossip_health(world_gossip(world, REPLICA), 1, &health), GOSSIP_OK);
        assert_int_not_equal(health.progress, GOSSIP_PROGRESS_FOLLOWING);
    }
    assert_int_equal(room_of(world, REPLICA).pruned, 0);
    expect_status(world, REPLICA, "pruning would not help");
    end_crowded(story);
}

/* One run of n1, in which every so many events one is a new value. Each value will need the links
 * of all later events of the run. */
static void write_run(struct world *world, unsigned every)
{
    for (unsigned i = 0; i < 64; i++) {
        char key[32];

        snprintf(key, sizeof(key), "k%u.%u", (unsigned)story_have(world, 0, 0), i);
        assert_true(world_publish_with(
            world, 0,
            &(struct gossip_publication){.size = sizeof(struct gossip_publication),
                                         .key = i % every == 0 ? key : nullptr,
                                         .data = filler,
                                         .data_size = 20}));
    }
    world_run(world, 100);
    assert_int_equal(world_asked(world, 0), 0);
}

STORY(crowded_replica_counts_the_links_before_it_prunes, .stores = ON_SQLITE, .seeds = 1,
      .is_dear = true)
{
    static const struct {
        unsigned runs;
        unsigned every;
        unsigned loaded; /* Later runs that have only values, and so need few links for each. */
        bool fits;
    } cases[] = {{150, 64, 0, false}, {75, 16, 0, false}, {40, 64, 4, true}};

    for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
        struct world *world = begin(story, 2, CROWDED_LIMIT);

        for (unsigned run = 0; run < cases[i].runs + cases[i].loaded; run++)
            write_run(world, run < cases[i].runs ? cases[i].every : 1);
        write_events(world, MIB);
        story_meet(world);
        world_set_other_files(world, REPLICA, (uint64_t)CROWDED_LIMIT / 100 * 93);
        world_run(world, 2 * STORY_MINUTE_MS);
        /* Only a node that cannot follow pays for the count. */
        assert_int_equal(world_gossip(world, REPLICA)->room.quota.links.version, 0);
        assert_int_equal(try_write(world, 0, "k0", 0), GOSSIP_OK);
        assert_int_equal(world_run_until(world, world_agrees, 2 * STORY_MINUTE_MS), cases[i].fits);
        assert_int_equal(room_of(world, REPLICA).pruned > 0, cases[i].fits);
        if (!cases[i].fits)
            expect_status(world, REPLICA, "pruning would not help");
        end_crowded(story);
    }
}

/* A node returns. The writers have pruned an event that theirs have seen, and the only member that
 * still has it is far away. So the node holds their events back, and they are too many for one
 * save. */
STORY(backlog_that_waits_for_one_event_fits_a_limit, .stores = ON_SQLITE, .seeds = 1,
      .is_dear = true)
{
    enum { RETURNING, FAR, FIRST_WRITER };
    static const struct {
        const char *limit;
        unsigned writers;
        unsigned events; /* Of each writer. */
    } cases[] = {{"store-max = 4MiB\n", 1, 75}, {"store-max = 16MiB\n", 4, 90}};

    for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
        unsigned nodes = FIRST_WRITER + cases[i].writers;
        struct world *world =
            story_begin_with(story, nodes, &(struct world_options){.stopped = true});

        for (unsigned node = 0; node < nodes; node++) {
            world_configure(world, node,
                            node == RETURNING ? cases[i].limit
                            : node == FAR     ? ""
                                              : "keep = 1h\nabsent-after = 1m\n");
            world_start(world, node);
        }
        story_meet(world);
        world_stop(world, RETURNING);
        story_tells(world, FAR, "cause");
        world_run(world, 5 * STORY_MINUTE_MS);
        for (unsigned node = FIRST_WRITER; node < nodes; node++)
            story_prune_all(world, node, 15 * STORY_SECOND_MS);
        for (unsigned event = 0; event < cases[i].writers * cases[i].events; event++)
            assert_int_equal(try_write(world, FIRST_WRITER + event / cases[i].events, nullptr, 0),
                             GOSSIP_OK);
        virtual_network_set_access(world_network(world), FAR,
                                   &(struct virtual_access){.latency_ms = 600});
        world_start(world, RETURNING);
        assert_true(world_run_until(world, story_in_step, 2 * STORY_MINUTE_MS));
        assert_true(story_stats(world, RETURNING).dropped > 0);
        story_end(story);
    }
}

STORY(full_node_counts_no_copy_on_another_branch, .stores = ON_SQLITE, .seeds = 1)
{
    struct gossip_dot dot;
    struct world *world = story_fill_holder_of_lost_branch(story, &dot);
    struct gossip *full;
    uint32_t pruner;

    world_ask_members(world, LOST_FULL);
    world_run(world, 5 * STORY_SECOND_MS);
    full = world_gossip(world, LOST_FULL);
    pruner = peers_find_key(&full->node->peers, world_identity(world, LOST_PRUNER)->key);
    assert_int_equal(holdings_for_pruning(full->node->peers.items[pruner], dot.author, true),
                     dot.seq);
    assert_false(host_has_receipt(full, pruner, dot, false));
    story_end(story);
}

STORY(restored_writer_rejoins, .stores = ON_SQLITE, .seeds = 1)
{
    struct world *world = begin(story, 2, 4 * MIB);

    write_events(world, 2 * MIB);
    story_back_up(world, 0);
    write_values(world, 40);
    write_events(world, 2 * MIB);
    story_meet(world);
    world_stop(world, 0);
    assert_true(world_copy_back(world, 0));
    world_start(world, 0);
    end_in_step(story);
}

/* The events of n3 need no floor, and fill n1 before it has seen one. */
STORY(restored_writer_looks_at_the_floor_first, .stores = ON_SQLITE, .seeds = 1, .is_dear = true)
{
    struct world *world = begin(story, 3, 4 * MIB);

    write_events(world, 2 * MIB);
    story_meet(world);
    story_back_up(world, 0);
    world_isolate(world, 2);
    write_events(world, 3 * MIB);
    world_run(world, STORY_MINUTE_MS);
    world_raise_limit(world, 4); /* The others keep those events. */
    for (unsigned i = 0; i < 3; i++) {
        world_stop(world, i);
        world_start(world, i);
    }
    for (unsigned i = 0; i < MIB / LARGE; i++)
        assert_int_equal(try_write(world, 2, nullptr, 0), GOSSIP_OK);
    world_rejoin(world, 2);
    story_meet(world);
    world_stop(world, 0);
    world->options.store_max = 4 * MIB;
    assert_true(world_copy_back(world, 0));
    world_start(world, 0);
    end_in_step(story);
}

/* The values would not fit twice. n1 writes on while n3 takes the floor. */
STORY(floor_needs_room_for_changes, .stores = ON_SQLITE, .seeds = 1, .is_dear = true)
{
    struct world *world = begin(story, 3, 4 * MIB);

    write_values(world, 65);
    write_events(world, MIB);
    story_meet(world);
    world_stop(world, 2);
    write_values(world, 3);
    write_events(world, MIB);
    world_start(world, 2);
    for (unsigned i = 0; i < 200; i++) {
        write_events(world, LARGE);
        world_run(world, 100);
    }
    assert_true(world_gossip(world, 2)->node->floor.marks.taken > 0);
    end_in_step(story);
}

static void write_until_full(struct world *world, unsigned node)
{
    for (unsigned tries = 0; tries < 3; tries++) {
        while (try_write(world, node, nullptr, 0) == GOSSIP_OK)
            continue;
        world_run(world, 10 * STORY_SECOND_MS);
    }
}

/* Each node fills its disk alone, and tries again after a restart. The first so many prune. */
static struct world *begin_full(struct story *story, unsigned nodes, unsigned pruning)
{
    const struct gossip_retention keep = {.size = sizeof(keep), .keep_events = 20};
    struct world *world = begin(story, nodes, 0);

    story_part_all(world);
    for (unsigned i = 0; i < nodes; i++) {
        world_keep(world, i, i < pruning ? &keep : nullptr, STORY_SECOND_MS);
        world_fill_disk(world, i, 2 * MIB);
        write_until_full(world, i);
        world_stop(world, i);
        world_start(world, i);
        write_until_full(world, i);
    }
    return world;
}

static void end_jam(struct story *story)
{
    assert_true(world_run_until(story->world, world_agrees, 10 * STORY_MINUTE_MS));
    world_heal(story->world);
    end_in_step(story);
}

STORY(full_disks_exchange, .stores = ON_SQLITE, .seeds = 1, .is_dear = true)
{
    for (unsigned nodes = 2; nodes <= 4; nodes += 2) {
        world_heal(begin_full(story, nodes, nodes));
        end_jam(story);
    }
}

STORY(full_disks_in_a_line, .stores = ON_SQLITE, .seeds = 1, .is_dear = true)
{
    struct world *world = begin_full(story, 4, 4);

    for (unsigned i = 1; i < 4; i++)
        story_link(world, i - 1, i);
    end_jam(story);
}

/* n3 keeps all events, or is switched off. It waits for nobody, so it misses none. */
STORY(full_disks_wait_for_others, .stores = ON_SQLITE, .seeds = 1, .is_dear = true)
{
    for (unsigned is_off = 0; is_off < 2; is_off++) {
        struct world *world = begin_full(story, 3, 2 + is_off);

        if (is_off)
            world_stop(world, 2);
        world_heal(world);
        world_run(world, 2 * STORY_MINUTE_MS);
        for (unsigned i = 0; i < 3; i++)
            world_fill_disk(world, i, UINT64_MAX);
        if (is_off)
            world_start(world, 2);
        story_meet(world);
        assert_int_equal(world_gossip(world, 2)->node->floor.marks.taken, 0);
        end_in_step(story);
    }
}

STORY(full_node_admits_a_stranger, .stores = ON_SQLITE, .seeds = 1)
{
    struct world *world = begin(story, 1, 0);
    unsigned stranger;

    assert_true(world_renew(world, 0));
    world_fill_disk(world, 0, 2 * MIB);
    write_until_full(world, 0);
    stranger = world_add(world);
    world_run(world, STORY_MINUTE_MS);
    assert_int_equal(try_write(world, 0, nullptr, 0), GOSSIP_ERR_FULL);
    assert_true(story_stats(world, 0).read_only);
    assert_true(world_admit(world, stranger, 0));
    world_run(world, STORY_SECOND_MS);
    world_kill(world, 0, VIRTUAL_DAMAGE_LOST);
    world_start(world, 0);
    assert_true(world_run_until(world, world_agrees, 10 * STORY_MINUTE_MS));
    assert_true(story_have(world, stranger, 0) > 0);
    world_fill_disk(world, 0, UINT64_MAX);
    end_in_step(story);
}

/* Asserts that forks take about as much room as so many large events. Lists take a little, and
 * a copy may wait for its list. */
static void assert_forks(struct world *world, unsigned node, uint64_t events)
{
    struct gossip_room room = {.size = sizeof(room)};

    assert_int_equal(gossip_room(world_gossip(world, node), &room), GOSSIP_OK);
    assert_in_range(room.forks, events * LARGE, events * LARGE * 11 / 10 + 2 * LARGE);
}

static bool has_dropped_branch(struct world *world, unsigned node)
{
    return author_is_closed(world_gossip(world, node)->node->authors.cut);
}

/* n1 mends its fork, and drops its branch. Only n3, which is absent, has the end of the other
 * branch. */
STORY(branch_of_an_absent_member_is_written_again, .stores = ON_SQLITE, .seeds = 1)
{
    struct world *world = begin(story, 3, 4 * MIB);

    story_tells(world, 0, "before the fork");
    story_meet(world);
    story_back_up(world, 0);
    story_tells(world, 0, "at both");
    story_meet(world);
    world_stop(world, 1);
    story_puts(world, 0, "rare");
    story_await(world, 2, 0, 3);
    world_stop(world, 2);
    story_set_back(world, 0);
    write_events(world, 30 * LARGE);
    world_start(world, 1);
    story_settle(world);
    world_run(world, 2 * ABSENT);
    write_events(world, 3 * MIB);
    world_run(world, STORY_MINUTE_MS);
    assert_true(has_dropped_branch(world, 0));
    assert_forks(world, 0, 0);
    world_start(world, 2);
    world_run(world, 5 * STORY_MINUTE_MS);
    assert_string_equal(story_values(world, 1), "rare");
    end_in_step(story);
}

/* n1 has dropped its own branch and restarted when it gets the other one. It still knows that the
 * put of n3 is older than its own branch, and so has replaced the put of the other. */
STORY(dropped_branch_still_tells_what_was_replaced, .stores = ON_SQLITE, .seeds = 1)
{
    struct world *world = begin(story, 3, 4 * MIB);

    story_back_up(world, 0);
    story_tells(world, 0, "at both");
    story_meet(world);
    world_stop(world, 1);
    story_puts(world, 0, "replaced");
    story_await(world, 2, 0, 2);
    world_stop(world, 0);
    story_puts(world, 2, "present");
    world_stop(world, 2);
    world_run(world, STORY_MINUTE_MS);
    story_set_back(world, 0);
    write_events(world, 30 * LARGE);
    world_start(world, 1);
    world_heal(world);
    world_run(world, 2 * STORY_MINUTE_MS);
    write_events(world, 3 * MIB);
    world_run(world, STORY_MINUTE_MS);
    assert_true(has_dropped_branch(world, 0));
    world_stop(world, 0);
    world_start(world, 0);
    world_start(world, 2);
    story_settle(world);
    world_run(world, 5 * STORY_MINUTE_MS);
    assert_string_equal(story_values(world, 1), "present");
    end_in_step(story);
}

/* Each branch takes half of the store. */
STORY(forks_wear_no_limit_out, .stores = ON_SQLITE, .seeds = 1, .is_dear = true)
{
    constexpr int FORKS = 8;
    constexpr int EVENTS = 55;
    struct world *world = begin(story, 2, 4 * MIB);
    struct checker_stats stats;

    for (unsigned i = 0; i < FORKS; i++) {
        story_tells(world, 0, "before the fork");
        story_meet(world);
        story_back_up(world, 0);
        write_events(world, EVENTS * LARGE);
        story_meet(world);
        story_set_back(world, 0);
        story_tells(world, 0, "another branch");
        story_settle(world);
        assert_true(world_run_until(world, story_in_step, 5 * STORY_MINUTE_MS));
    }
    checker_stats(world_checker(world), &stats);
    assert_true(stats.reissued * LARGE > 6 * MIB);
    checker_reissues(world_checker(world), (unsigned[]){0, 1}, 2);
    end_in_step(story);
}

/* n2 has pruned the fork, so n1 must copy its whole branch before it takes the floor. */
STORY(owner_borrows_room_for_its_copies, .stores = ON_SQLITE, .seeds = 1, .is_dear = true)
{
    for (uint64_t spare = 0; spare <= 8 * MIB; spare += 8 * MIB) {
        struct world *world = begin_spare(story, 2, 4 * MIB, spare);
        struct gossip_floor floor = {.size = sizeof(floor)};

        story_back_up(world, 0);
        story_puts(world, 0, "pruned");
        story_meet(world);
        story_prune_all(world, 1, 15 * STORY_SECOND_MS);
        story_set_back(world, 0);
        write_events(world, 90 * LARGE);
        world_heal(world);
        world_run(world, 30 * STORY_MINUTE_MS);
        if (spare == 0) {
            assert_int_equal(gossip_floor(world_gossip(world, 0), &floor), GOSSIP_OK);
            assert_int_not_equal(floor.gap, GOSSIP_GAP_NONE);
            world_raise_limit(world, 2);
            world_stop(world, 0);
            world_start(world, 0);
            world_run(world, 5 * STORY_MINUTE_MS);
        }
        assert_true(virtual_disk_used(world_disk(world, 0)) <= world->options.store_max);
        assert_true(story_stats(world, 0).reissued > 0 && story_in_step(world));
        assert_string_equal(story_values(world, 0), "pruned");
        end_in_step(story);
    }
}

/* The copy of the delete spares 70 later puts, and the value of the other branch too. */
STORY(copy_keeps_its_key_beside_many_puts, .stores = ON_SQLITE, .seeds = 1)
{
    struct world *world = begin(story, 2, 4 * MIB);

    story_back_up(world, 0);
    story_puts(world, 0, "pruned");
    story_meet(world);
    story_prune_all(world, 1, 15 * STORY_SECOND_MS);
    story_set_back(world, 0);
    story_puts(world, 0, nullptr);
    for (unsigned i = 0; i < 70; i++)
        story_puts(world, 0, "apart");
    story_settle(world);
    assert_string_equal(story_values(world, 1), "apart pruned");
    end_in_step(story);
}

enum author_end { AUTHOR_RETURNS, AUTHOR_IS_REMOVED, AUTHOR_IS_EVICTED, AUTHOR_ENDS };

/* n1 has forked and is off. Its branch stays at n2, until it is back or out. */
static void wait_for_author(struct story *story, enum author_end end)
{
    struct world *world = begin_spare(story, 3, 4 * MIB, end == AUTHOR_RETURNS ? 8 * MIB : 0);
    char key[] = "a";

    story_back_up(world, 0);
    world_stop(world, 2);
    write_events(world, 80 * LARGE);
    story_meet(world);
    story_set_back(world, 0);
    story_tells(world, 0, "another branch");
    story_part_all(world);
    story_link(world, 0, 2);
    world_start(world, 2);
    story_await(world, 2, 0, 1);
    world_stop(world, 0);
    story_settle(world);
    assert_true(story_stats(world, 1).contested >= 80);
    for (; try_write(world, 1, key, 0) == GOSSIP_OK; key[0]++)
        assert_true(key[0] < 'z');
    world_run(world, 2 * ABSENT);
    assert_forks(world, 1, 80);
    assert_int_equal(try_write(world, 1, key, 0), GOSSIP_ERR_FULL);
    assert_int_equal(world_gossip(world, 1)->node->authors.cut->stored.floor, 0);
    if (end == AUTHOR_RETURNS)
        world_start(world, 0);
    else
        assert_true(end == AUTHOR_IS_REMOVED ? world_remove(world, 0, 2, false)
                                             : world_evict_by(world, 0, 2));
    world_run(world, (end == AUTHOR_RETURNS ? 10 : 1) * STORY_MINUTE_MS);
    assert_int_equal(try_write(world, 1, key, 0), GOSSIP_OK);
    world_run(world, STORY_MINUTE_MS);
    assert_forks(world, 1, 0);
    story_end(story);
}

STORY(contested_events_wait_for_their_author, .stores = ON_SQLITE, .seeds = 1, .is_dear = true)
{
    for (enum author_end end = 0; end < AUTHOR_ENDS; end++)
        wait_for_author(story, end);
}

STORY(hot_key_fills_no_lone_node, .stores = ON_SQLITE, .seeds = 1, .is_dear = true)
{
    enum { RENEWED, MEMBER_PRESENT, NO_TTL, NOT_REPLACED, CASES };

    for (unsigned why = 0; why < CASES; why++) {
        struct world *world = begin(story, 2, 4 * MIB);
        int error = GOSSIP_OK;

        world_stop(world, 1);
        world_run(world, why == MEMBER_PRESENT ? STORY_MINUTE_MS : 2 * ABSENT);
        if (why == NOT_REPLACED)
            assert_int_equal(try_write(world, 0, "cold", ABSENT), GOSSIP_OK);
        for (unsigned i = 0; i < 3 * MIB / LARGE && error == GOSSIP_OK; i++)
            error = try_write(world, 0, "hot", why == NO_TTL ? 0 : ABSENT);
        assert_int_equal(error, why == RENEWED ? GOSSIP_OK : GOSSIP_ERR_FULL);
        world_start(world, 1);
        end_in_step(story);
    }
}

/* One batch, so that the values share their links. */
static void change_values(struct world *world, unsigned first, unsigned last, const char *text)
{
    for (unsigned i = first; i <= last; i++) {
        struct gossip_publication put = story_put_of(text, nullptr);
        char key[16];

        snprintf(key, sizeof(key), "k%u", i);
        put.key = key;
        assert_true(world_publish_with(world, 0, &put));
    }
    world_run(world, 5 * STORY_SECOND_MS);
}

static bool is_patched(struct world *world)
{
    return floor_is_patched(&world_gossip(world, 2)->node->floor);
}

static bool has_swept(struct world *world)
{
    return world_state(world, 2) != WORLD_UP || !is_patched(world);
}

/* Small values take more room below the floor than above it. */
STORY(pruning_gets_past_small_values, .stores = ON_SQLITE, .seeds = 1, .is_dear = true)
{
    struct world *world = story_begin_with(
        story, 1, &(struct world_options){.store_max = 4 * MIB, .unchecked = true});
    struct gossip_room room = {.size = sizeof(room)};

    change_values(world, 1, 4000, "small");
    world_run(world, STORY_MINUTE_MS);
    assert_int_equal(gossip_room(world_gossip(world, 0), &room), GOSSIP_OK);
    assert_true(room.values > room.values_most);
    write_events(world, 3 * MIB);
    story_end(story);
}

struct salvage {
    struct virtual_disk *disk;
    enum { WHOLE, NO_MARKS, NO_TOMBSTONES, DAMAGES } damage;
    gossip_record_visit *visit;
    void *context;
    uint64_t tombstones; /* That were left out. */
};

static int pass_record(void *context, const struct gossip_record *record)
{
    struct salvage *salvage = context;
    enum salvaged_kind kind;
    struct gossip_entry entry;

    if (record->kind == GOSSIP_RECORD_META && salvaged_read(&record->as.meta, &kind, &entry)) {
        if (salvage->damage == NO_MARKS && entry.space == SPACE_MARKS)
            return 0;
        if (salvage->damage == NO_TOMBSTONES && entry.space / 2 == SPACE_KEPT / 2 &&
            entry.value_size == 1) {
            salvage->tombstones++;
            return 0;
        }
    }
    return salvage->visit(salvage->context, record);
}

static int show_salvage(void *context, gossip_record_visit *visit, void *visit_context)
{
    struct salvage *salvage = context;

    *salvage = (struct salvage){salvage->disk, salvage->damage, visit, visit_context, 0};
    return virtual_disk_salvage(salvage->disk, WORLD_STORE_NAME, pass_record, salvage,
                                &(struct gossip_salvaged){});
}

/* A recovery finds the values of the new floor, and no others. */
static void recover_copies(struct world_node *node)
{
    struct virtual_disk_image *image = virtual_disk_copy(node->disk, false);

    for (struct salvage salvage = {}; salvage.damage < DAMAGES; salvage.damage++) {
        struct gossip_options options = {.size = sizeof(options),
                                         .time = &node->time,
                                         .identity = node->identity,
                                         .crypto = node->world->crypto};
        struct gossip_floor_recovery floor = {.size = sizeof(floor)};
        struct virtual_disk *disk = virtual_disk_create(1);
        struct gossip *gossip;

        salvage.disk = virtual_disk_create(1);
        assert_true(virtual_disk_restore(salvage.disk, image));
        assert_int_equal(virtual_disk_open_store(disk, WORLD_STORE_NAME, GOSSIP_SQLITE_CREATE,
                                                 nullptr, 0, &options.store),
                         GOSSIP_OK);
        assert_int_equal(gossip_create(&options, &gossip), GOSSIP_OK);
        assert_int_equal(gossip_recover_floor(gossip, show_salvage, &salvage, nullptr, nullptr,
                                              &(struct gossip_recovered){}, &floor),
                         GOSSIP_OK);
        assert_int_equal(gossip->node->floor.marks.sum, node->gossip->node->floor.marks.sum);
        assert_int_equal(floor.lost, salvage.tombstones);
        gossip_destroy(gossip);
        options.store->ops->close(options.store);
        virtual_disk_destroy(salvage.disk);
        virtual_disk_destroy(disk);
    }
    virtual_disk_image_destroy(image);
}

/* The power fails again and again while a patch is applied. */
STORY(patch_survives_crashes, .stores = ON_SQLITE, .seeds = 1, .is_dear = true)
{
    struct world *world = begin(story, 3, 0);
    unsigned crashes = 0;

    change_values(world, 0, 199, "old");
    story_prune_all(world, 2, 15 * STORY_SECOND_MS);
    world_stop(world, 2);
    change_values(world, 50, 99, nullptr);
    change_values(world, 150, 249, "new");
    world_run(world, 2 * ABSENT);
    story_prune_all(world, 0, 15 * STORY_SECOND_MS);
    story_prune_all(world, 1, 15 * STORY_SECOND_MS);
    world_slow_disk(world, 2, 5); /* So that time passes between two commits. */
    world_start(world, 2);
    assert_true(world_run_until(world, is_patched, STORY_MINUTE_MS));
    for (; is_patched(world); crashes++) {
        assert_int_equal(gossip_verify(world_gossip(world, 2), nullptr, nullptr, nullptr),
                         GOSSIP_OK);
        assert_true(world_values_agree(world));
        recover_copies(&world->nodes[2]);
        world_crash_at(world, 2, 1 + 7 * crashes, (enum virtual_damage)(crashes % VIRTUAL_DAMAGES));
        assert_true(world_run_until(world, has_swept, STORY_MINUTE_MS));
        world_kill(world, 2, VIRTUAL_DAMAGE_LOST);
        world_start(world, 2);
    }
    assert_true(crashes > 1);
    assert_int_equal(world_gossip(world, 2)->node->floor.marks.sum,
                     world_gossip(world, 0)->node->floor.marks.sum);
    end_in_step(story);
}

/* n2 replaces a value, and fills n1 with events or with values. n3 has none of them when it evicts
 * n2, so all are taken back. */
STORY(eviction_frees_the_room, .stores = ON_SQLITE, .seeds = 1, .is_dear = true)
{
    for (unsigned has_keys = 0; has_keys < 2; has_keys++) {
        struct world *world = begin(story, 3, 4 * MIB);
        char key[16];

        story_puts(world, 0, "honest");
        story_meet(world);
        world_isolate(world, 2);
        story_puts(world, 1, "stolen");
        for (unsigned i = 0; i < (has_keys ? 95U : 70U); i++) {
            snprintf(key, sizeof(key), "junk%u", i);
            assert_int_equal(try_write(world, 1, has_keys ? key : nullptr, 0), GOSSIP_OK);
            world_run(world, STORY_SECOND_MS);
        }
        world_stop(world, 1);
        assert_true(world_evict_by(world, 1, 2));
        world_rejoin(world, 2);
        world_run(world, 10 * STORY_MINUTE_MS);
        write_values(world, 60);
        write_events(world, 2 * MIB);
        assert_true(world_run_until(world, story_in_step, 2 * STORY_MINUTE_MS));
        assert_string_equal(story_values(world, 0), "honest");
        assert_true(world_values_agree(world));
        story_end(story);
    }
}

/* n2 has pruned the puts of n1 when n3 and n4 find the fork. It has room, and prunes no more. */
static struct world *begin_buried(struct story *story)
{
    struct world *world = begin(story, 4, 4 * MIB);

    story_back_up(world, 0);
    world_stop(world, 2);
    write_values(world, 30);
    story_meet(world);
    world_run(world, 2 * ABSENT);
    story_prune_all(world, 1, 15 * STORY_SECOND_MS);
    story_set_back(world, 0);
    story_tells(world, 0, "another branch");
    story_part_all(world);
    story_link(world, 0, 2);
    world_start(world, 2);
    story_await(world, 2, 0, 1);
    world_stop(world, 0);
    story_settle(world);
    world_run(world, STORY_MINUTE_MS);
    assert_int_equal(world_gossip(world, 1)->node->authors.cut->stored.floor, 30);
    assert_forks(world, 1, 30);
    return world;
}

/* n1 finds its values in the floor of n2, and writes them again. */
STORY(contested_values_go_after_their_copies, .stores = ON_SQLITE, .seeds = 1, .is_dear = true)
{
    struct world *world = begin_buried(story);

    world_start(world, 0);
    world_run(world, 5 * STORY_MINUTE_MS);
    for (unsigned i = 0; i < 3; i++) {
        write_events(world, MIB);
        world_run(world, 2 * STORY_MINUTE_MS);
    }
    assert_forks(world, 1, 0);
    end_in_step(story);
}

STORY(contested_values_are_weighed, .stores = ON_SQLITE, .seeds = 1)
{
    struct world *world = begin_buried(story);
    uint64_t purged_at = world_gossip(world, 1)->room.garbage.purged_at;

    world_add(world); /* Not every new record makes n2 read all its values. */
    world_run(world, STORY_MINUTE_MS);
    assert_int_equal(world_gossip(world, 1)->room.garbage.purged_at, purged_at);
    assert_true(world_evict_by(world, 0, 2));
    world_run(world, STORY_MINUTE_MS);
    assert_forks(world, 1, 0);
    story_end(story);
}

/* One large event makes the log longer than its share, while the database is still small. */
STORY(long_log_is_cut, .stores = ON_SQLITE, .seeds = 1)
{
    static const char huge[GOSSIP_PAYLOAD_MAX];
    struct world *world = story_begin_with(
        story, 2, &(struct world_options){.store_max = 4 * MIB, .payload_max = sizeof(huge)});

    story_meet(world);
    world_stop(world, 1);
    assert_true(world_publish(world, 0, huge, 120000));
    assert_true(world_publish(world, 0, huge, sizeof(huge)));
    write_until_full(world, 0);
    assert_true(virtual_disk_size(world_disk(world, 0), "node.db-wal") <= MIB);
    story_end(story);
}

int main(void)
{
    return STORIES_RUN();
}
