/*
 * Pruning and taking a floor when the power, the disk or the memory fails at the k-th operation:
 * the store has the old floor or a new one, with all values, and the work can go on.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "gossip/library/disk/rebuild.h"
#include "gossip/library/service.h"
#include "gossip/membership.h"
#include "gossip/values.h"
#include "tests/support/allocation.h"
#include "tests/support/story_values.h"

constexpr int ABSENT = STORY_MINUTE_MS;
constexpr int PAGE = 4096;
constexpr int LARGE = 60000;

enum fault { CRASH, WRITE, SYNC, FULL, MEMORY };

/* Only allocations of this node fail: the world itself does not survive that. */
static struct gossip *starved;
static size_t allocations_left;

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker gives these names. */
int __real_gossip_run(struct gossip *gossip);
int __wrap_gossip_run(struct gossip *gossip);
/* NOLINTEND(bugprone-reserved-identifier) */

static void starve(void)
{
    allocation_fail(allocations_left);
}

static int feed(int result)
{
    allocations_left = allocation_to_fail;
    allocation_fail(0);
    return result;
}

int __wrap_gossip_run(struct gossip *gossip)
{
    if (gossip != starved || gossip->node->gap == nullptr)
        return __real_gossip_run(gossip);
    starve();
    assert_int_equal(feed(__real_gossip_run(gossip)), GOSSIP_OK);
    /* The world would end a node that cannot be read. */
    return gossip->is_stale ? __real_gossip_run(gossip) : GOSSIP_OK;
}

static struct world *begin(struct story *story, unsigned nodes)
{
    struct world *world = story_begin_with(
        story, nodes,
        &(struct world_options){
            .unchecked = true, .absent_ms = ABSENT, .payload_max = GOSSIP_PAYLOAD_MAX});

    world_run(world, 5 * STORY_SECOND_MS);
    return world;
}

/* Returns an error, or why the next event stays. */
static int prune_now(struct gossip *gossip, uint64_t keep_events)
{
    struct gossip_retention retention = {
        .size = sizeof(retention), .keep_events = keep_events, .prunes_unread = true};
    struct gossip_pruned pruned = {.size = sizeof(pruned)};
    int error;

    do
        error = gossip_prune(gossip, &retention, &pruned);
    while (error >= 0 && pruned.kept == GOSSIP_KEPT_FOR_NOW);
    return error < 0 ? error : (int)pruned.kept;
}

static int prune(struct world *world, unsigned node, uint64_t keep_events)
{
    gossip_members_ask(world_gossip(world, node));
    world_run(world, 10 * STORY_SECOND_MS);
    return prune_now(world_gossip(world, node), keep_events);
}

static void fail_on_line(void *, const char *line)
{
    fail_msg("%s", line);
}

static void holds(struct world *world, const char *values)
{
    assert_int_equal(gossip_verify(world_gossip(world, 0), fail_on_line, nullptr, nullptr),
                     GOSSIP_OK);
    assert_string_equal(story_values(world, 0), values);
}

static void arm(struct world *world, enum fault fault, uint64_t k)
{
    if (fault == CRASH)
        world_crash_at(world, 0, k, (enum virtual_damage)(k % VIRTUAL_DAMAGES));
    if (fault == WRITE || fault == SYNC)
        world_fail_disk(world, 0, fault == WRITE ? VIRTUAL_WRITE : VIRTUAL_SYNC, k, 1);
    if (fault == FULL)
        world_fill_disk(world, 0, (k - 1) * PAGE);
    starved = fault == MEMORY ? world_gossip(world, 0) : nullptr;
    allocations_left = fault == MEMORY ? (size_t)k : 0;
}

/* Ends the fault, and starts the node again unless it must survive. Returns whether it struck. */
static bool disarm(struct world *world, enum fault fault, uint64_t k)
{
    struct virtual_disk_stats stats;
    bool has_crashed;

    starved = nullptr;
    world_isolate(world, 0);
    if (fault == MEMORY) {
        assert_int_equal(gossip_run(world_gossip(world, 0)), GOSSIP_OK);
        return allocations_left == 0;
    }
    has_crashed =
        world_state(world, 0) == WORLD_DOWN || virtual_disk_is_crashed(world_disk(world, 0));
    virtual_disk_stats(world_disk(world, 0), &stats);
    world_fill_disk(world, 0, UINT64_MAX);
    if (fault == FULL) {
        assert_false(has_crashed);
        return stats.full > 0;
    }
    world_crash_at(world, 0, 0, VIRTUAL_DAMAGE_NONE);
    world_fail_disk(world, 0, fault == WRITE ? VIRTUAL_WRITE : VIRTUAL_SYNC, 0, 0);
    world_kill(world, 0, (enum virtual_damage)(k % VIRTUAL_DAMAGES));
    world_opt_out(world, 0); /* The stories count the events of one epoch. */
    world_start(world, 0);
    return has_crashed || stats.failed[VIRTUAL_WRITE] + stats.failed[VIRTUAL_SYNC] > 0;
}

static bool try_pruning(struct story *story, enum fault fault, uint64_t k)
{
    struct world *world = begin(story, 1);
    bool has_struck;
    int result;

    story_puts(world, 0, "old");
    assert_int_equal(prune(world, 0, 0), GOSSIP_KEPT_NOTHING);
    for (unsigned i = 0; i < 3; i++) {
        struct gossip_publication put = story_put_of("new", nullptr);

        put.key = (const char *[]){STORY_KEY, "second", "third"}[i];
        assert_true(world_publish_with(world, 0, &put));
    }
    world_run(world, STORY_SECOND_MS);
    arm(world, fault, k);
    starve();
    result = feed(prune_now(world_gossip(world, 0), 0));
    has_struck = disarm(world, fault, k);
    if (result < 0)
        assert_int_equal(result, fault == MEMORY ? GOSSIP_ERR_NOMEM
                                 : fault == FULL ? GOSSIP_ERR_FULL
                                                 : GOSSIP_ERR_IO);
    if (result >= 0 || fault == FULL)
        assert_string_equal(story_log(world, 0), result < 0 ? "new new new" : "");
    holds(world, "new");
    assert_int_equal(prune(world, 0, 0), GOSSIP_KEPT_NOTHING);
    holds(world, "new");
    assert_int_equal(story_tells(world, 0, "goes on"), 5);
    story_end(story);
    return has_struck;
}

static bool has_ended(struct world *world)
{
    const struct gossip *gossip = world_gossip(world, 0);
    struct gossip_floor floor = {.size = sizeof(floor)};

    return gossip == nullptr || gossip->read_only ||
           (gossip_floor(gossip, &floor) == GOSSIP_OK && floor.gap == GOSSIP_GAP_UNSAVED) ||
           (gossip == starved && allocations_left == 0) ||
           (gossip->node->floor.marks.taken > 0 && !gossip->node->floor.marks.has_leftovers);
}

/* The node has a floor of its own, an event that the new floor covers, and one that it does not. */
static bool try_taking(struct story *story, enum fault fault, uint64_t k)
{
    struct world *world = begin(story, 3);
    bool has_struck;

    story_puts(world, 0, "old");
    story_tells(world, 0, "litter");
    assert_int_equal(prune(world, 0, 1), GOSSIP_KEPT_RETAINED);
    world_isolate(world, 0);
    story_tells(world, 0, "alone");
    story_puts(world, 1, "new");
    world_pause(world, 0);
    world_run(world, ABSENT);
    assert_int_equal(prune(world, 1, 0), GOSSIP_KEPT_NOTHING);
    assert_int_equal(prune(world, 2, 0), GOSSIP_KEPT_NOTHING);
    world_resume(world, 0);
    world_rejoin(world, 0);
    arm(world, fault, k);
    assert_true(world_run_until(world, has_ended, STORY_HOUR_MS));
    has_struck = disarm(world, fault, k);
    holds(world, world_gossip(world, 0)->node->floor.marks.taken > 0 ? "new" : "old");
    world_rejoin(world, 0);
    assert_true(world_run_until(world, story_agrees, STORY_HOUR_MS));
    holds(world, "new");
    assert_string_equal(story_log(world, 0), "alone");
    story_end(story);
    return has_struck;
}

/* Tries each step-th operation; with GOSSIP_CRASH_ALL=1, each one. */
static void try_all(struct story *story, bool (*attempt)(struct story *, enum fault, uint64_t),
                    uint64_t step)
{
    for (enum fault fault = CRASH; fault <= MEMORY; fault++) {
        uint64_t k = 1;

        if ((fault == MEMORY) != (story->store == WORLD_MEMORY))
            continue;
        while (attempt(story, fault, k))
            k += fault == SYNC || getenv("GOSSIP_CRASH_ALL") != nullptr ? 1 : step;
        assert_true(k > 1);
    }
}

STORY(pruning, .seeds = 1)
{
    try_all(story, try_pruning, 1);
}

STORY(taking, .seeds = 1, .is_dear = true)
{
    try_all(story, try_taking, 3);
}

static int tell_large(struct world *world, unsigned node)
{
    static const char data[LARGE];

    return world_tell_with(world, node,
                           &(struct gossip_publication){.size = sizeof(struct gossip_publication),
                                                        .data = data,
                                                        .data_size = LARGE});
}

/* The peer goes on writing, so it is ahead of the node that can save nothing. */
STORY(way_out_of_full_disk, .seeds = 1, .is_dear = true)
{
    struct world *world;

    if (story->store == WORLD_MEMORY)
        return;
    world = begin(story, 2);
    for (unsigned i = 0; i < 30; i++)
        assert_int_equal(tell_large(world, 1), GOSSIP_OK);
    world_run(world, 20 * STORY_SECOND_MS);
    world_stop(world, 0);
    world_start(world, 0);
    world_fill_disk(world, 0, 3 * LARGE);
    for (unsigned i = 0; i < 12; i++) {
        assert_int_equal(tell_large(world, 1), GOSSIP_OK);
        world_run(world, STORY_SECOND_MS);
    }
    world_run(world, 10 * STORY_MINUTE_MS);
    assert_int_equal(prune(world, 0, 0), GOSSIP_ERR_FULL);
    /* Room to copy the log into the database, but not for the events that wait. */
    world_fill_disk(world, 0, 3 * LARGE);
    assert_int_equal(prune_now(world_gossip(world, 0), 0), GOSSIP_KEPT_NOTHING);
    world_stop(world, 1);
    world_run(world, 2 * STORY_MINUTE_MS);
    for (unsigned i = 0; i < 20; i++)
        assert_int_equal(tell_large(world, 0), GOSSIP_OK);
    holds(world, "");
    story_end(story);
}

/* The table is of a program that was compiled when its functions ended before commit. */
STORY(table_without_commit, .seeds = 1)
{
    struct world *world = begin(story, 2);
    struct gossip *gossip = world_gossip(world, 0);
    struct gossip_table_ops ops = *gossip->options.table->ops;
    struct gossip_floor floor = {.size = sizeof(floor)};
    struct gossip_member member = {.size = sizeof(member)};

    ops.size = offsetof(struct gossip_table_ops, commit);
    gossip->options.table->ops = &ops;
    assert_int_equal(rebuild_node(gossip), GOSSIP_OK);
    story_puts(world, 0, "V");
    assert_int_equal(prune(world, 0, 0), GOSSIP_ERR_INVALID);
    assert_int_equal(prune(world, 1, 0), GOSSIP_KEPT_MEMBER);
    assert_int_equal(gossip_member_get(world_gossip(world, 1), 0, &member), GOSSIP_OK);
    assert_int_equal(member.hold, GOSSIP_HOLD_OLD);
    world_isolate(world, 0);
    world_add(world);
    story_puts(world, 1, "W");
    world_run(world, 2 * ABSENT);
    assert_int_equal(prune(world, 1, 0), GOSSIP_KEPT_NOTHING);
    world_stop(world, 2);
    world_rejoin(world, 0);
    world_run(world, 3 * STORY_MINUTE_MS);
    assert_int_equal(gossip_floor(gossip, &floor), GOSSIP_OK);
    assert_int_equal(floor.gap, GOSSIP_GAP_UNABLE);
    holds(world, "V");
    story_end(story);
}

int main(void)
{
    return STORIES_RUN();
}
