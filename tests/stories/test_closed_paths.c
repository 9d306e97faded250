/*
 * Quiet nodes whose paths close, by a broken link, a NAT or a death (members/nat.h). All join the
 * first node.
 */
#include "gossip/members/presence.h"
#include "tests/support/by_hand.h"

enum { HUB, WRITER, OTHER, LAN_MS = 1, NEAR_MS = 6, FAR_MS = 40 };

static struct world *begin_quiet(struct story *story, unsigned nodes, struct virtual_link link,
                                 uint32_t nat_ms, const char *settings)
{
    struct world *world = story_begin_with(story, nodes, &(struct world_options){.stopped = true});
    char lines[128];

    virtual_network_set_default(world_network(world), &link);
    snprintf(lines, sizeof(lines), "%sjoin = %s\n", settings, world_name(HUB).text);
    for (unsigned i = 0; i < nodes; i++) {
        world_configure(world, i, i == HUB ? settings : lines);
        if (i != HUB && nat_ms > 0)
            world_set_nat(world, i, nat_ms);
        world_start(world, i);
    }
    return world;
}

/* The seed chooses a LAN, far nodes or NATs, and which directions of the link break. */
static struct world *break_link(struct story *story, const char *settings)
{
    uint64_t network = (story->seed + 2) % 3;
    uint64_t direction = story->seed / 3 % 3;
    struct world *world =
        begin_quiet(story, 4, (struct virtual_link){.latency_ms = network == 0 ? LAN_MS : FAR_MS},
                    network == 2 ? 30000 : 0, settings);

    world_run(world, STORY_MINUTE_MS);
    if (direction != 1)
        world_cut(world, WRITER, OTHER);
    if (direction != 2)
        world_cut(world, OTHER, WRITER);
    world_run(world, 4 * (uint64_t)STORY_MINUTE_MS);
    return world;
}

static bool has_result(struct world *world)
{
    return world_asked(world, WRITER) == 0;
}

static void write_for_all(struct world *world)
{
    const struct gossip_publication publication = {sizeof(publication), .received_by = 3,
                                                   .timeout_ms = 15000};

    assert_true(world_publish_with(world, WRITER, &publication));
    assert_true(world_run_until(world, has_result, STORY_MINUTE_MS));
    assert_int_equal(world_last_result(world, WRITER).error, GOSSIP_OK);
}

static int count_direct(struct world *world)
{
    return gossip_received_directly_by(world_gossip(world, WRITER),
                                       world_last_result(world, WRITER).dot);
}

static bool all_have_confirmed(struct world *world)
{
    return count_direct(world) == 3;
}

STORY(write_is_confirmed_around_a_broken_link, .stores = IN_MEMORY, .seeds = 18)
{
    struct world *world = break_link(story, "");

    write_for_all(world);
    if (story->seed / 3 % 3 != 2) /* Else OTHER can tell what it has, though it is not asked. */
        assert_in_range(count_direct(world), 1, 2);
    world_heal(world);
    world_run(world, 10 * (uint64_t)STORY_MINUTE_MS);
    write_for_all(world);
    /* Two nodes behind NATs that have lost each other need not meet again. */
    if (story->seed % 3 != 0 ||
        peer_with(world_gossip(world, WRITER), key_of(world, OTHER))->state == GOSSIP_PEER_ALIVE)
        assert_true(world_run_until(world, all_have_confirmed, STORY_MINUTE_MS));
    story_end(story);
}

/* The new process cannot greet the writer, which still counts the old one as alive. */
STORY(write_is_confirmed_after_a_restart_behind_a_broken_link, .stores = IN_MEMORY, .seeds = 9)
{
    struct world *world = break_link(story, "");

    world_kill(world, OTHER, VIRTUAL_DAMAGE_NONE);
    world_start(world, OTHER);
    world_run(world, STORY_MINUTE_MS);
    write_for_all(world);
    story_end(story);
}

static bool all_have_pruned(struct world *world)
{
    for (unsigned i = 0; i < world_nodes(world); i++) {
        const struct gossip_node *node =
            world_state(world, i) == WORLD_UP ? world_gossip(world, i)->node : nullptr;

        if (node != nullptr &&
            node->authors.items[story_author(world, i, WRITER)]->stored.floor + 1 <
                story_have(world, WRITER, WRITER))
            return false;
    }
    return true;
}

static void write_and_await_pruning(struct world *world)
{
    for (unsigned i = 0; i < 20; i++)
        story_tells(world, WRITER, "to be pruned");
    world_run(world, STORY_MINUTE_MS);
    assert_true(world_run_until(world, all_have_pruned, 10 * (uint64_t)STORY_MINUTE_MS));
}

static bool one_has_confirmed(struct world *world)
{
    return has_result(world) && count_direct(world) == 1;
}

/* In the end, only the healed link can confirm a second copy, and the writer's last event. */
STORY(nodes_prune_around_a_broken_link_and_after_it_has_healed, .stores = ON_SQLITE, .seeds = 9)
{
    struct world *world = break_link(story, "keep = 1\n");

    write_and_await_pruning(world);
    world_heal(world);
    if (story->seed % 3 != 0) { /* Behind NATs, the two would not find each other. */
        world_run(world, 5 * (uint64_t)STORY_MINUTE_MS);
        for (unsigned gone = 0; gone < 4; gone += 3) {
            world_kill(world, gone, VIRTUAL_DAMAGE_NONE);
            world_run(world, STORY_MINUTE_MS);
            assert_true(world_remove(world, gone, WRITER, true));
        }
        write_and_await_pruning(world);
        assert_true(world_leave(world, WRITER));
        assert_true(world_run_until(world, one_has_confirmed, STORY_MINUTE_MS));
    }
    story_end(story);
}

/* Once the member is off, nobody can tell what it has. So the node must ask before pruning is due.
 */
STORY(node_prunes_what_a_member_had_before_it_went_off, .stores = ON_SQLITE, .seeds = 6)
{
    struct world *world = break_link(story, "keep = 1001\n");

    world_run(world, 10 * (uint64_t)STORY_MINUTE_MS);
    for (unsigned i = 0; i < 20; i++) {
        story_tells(world, WRITER, "to be pruned later");
        world_run(world, STORY_MINUTE_MS);
    }
    world_run(world, 30 * (uint64_t)STORY_MINUTE_MS);
    world_kill(world, OTHER, VIRTUAL_DAMAGE_NONE);
    world_run(world, 5 * (uint64_t)STORY_MINUTE_MS);
    for (unsigned i = 0; i < 1200; i++)
        story_tells(world, HUB, "now it is due");
    assert_true(world_run_until(world, all_have_pruned, 15 * (uint64_t)STORY_MINUTE_MS));
    story_end(story);
}

static bool writer_has_pruned(struct world *world)
{
    struct gossip_pruned pruned;

    world_ask_members(world, WRITER);
    world_run(world, STORY_MINUTE_MS);
    assert_int_equal(world_prune(world, WRITER, &keep_none, &pruned), GOSSIP_OK);
    return pruned.events > 0;
}

/* The other node's digests arrive, but only the hub can tell whether it takes a floor. */
STORY(node_prunes_although_it_never_got_a_receipt_over_a_one_way_link, .stores = ON_SQLITE,
      .seeds = 12)
{
    struct world *world = begin_quiet(story, 4, (struct virtual_link){.latency_ms = LAN_MS}, 0, "");

    world_run(world, STORY_MINUTE_MS);
    world_cut(world, WRITER, OTHER);
    world_run(world, 4 * (uint64_t)STORY_MINUTE_MS);
    for (unsigned i = 0; i < 4; i++) {
        write_for_all(world);
        assert_true(writer_has_pruned(world));
    }
    story_end(story);
}

/* The writer and the other node never run together. In the end the other returns from a backup. */
STORY(members_in_shifts_count_for_each_other_through_the_hub, .stores = ON_SQLITE, .seeds = 4)
{
    struct world *world = begin_quiet(
        story, 3, (struct virtual_link){.latency_ms = story->seed % 2 ? FAR_MS : LAN_MS}, 0,
        "keep = 1\n");
    struct gossip_dot dot;

    world_run(world, STORY_MINUTE_MS);
    world_stop(world, OTHER);
    world_backup(world, OTHER);
    for (unsigned i = 0; i < 20; i++)
        story_tells(world, WRITER, "by day");
    dot = world_last_result(world, WRITER).dot;
    for (unsigned on = OTHER; on >= WRITER; on--) {
        world_run(world, 2 * (uint64_t)STORY_MINUTE_MS);
        world_stop(world, WRITER + OTHER - on);
        world_start(world, on);
    }
    assert_true(world_run_until(world, all_have_pruned, 3 * (uint64_t)STORY_MINUTE_MS));
    assert_int_equal(gossip_received_by(world_gossip(world, WRITER), dot), 2);
    assert_int_equal(gossip_received_directly_by(world_gossip(world, WRITER), dot), 1);
    assert_true(story_restore_unnoticed(world, OTHER));
    world_start(world, OTHER);
    assert_true(world_run_until(world, story_in_step, 10 * (uint64_t)STORY_MINUTE_MS));
    story_end(story);
}

static bool others_have_the_event(struct world *world)
{
    for (unsigned i = OTHER; i < world_nodes(world); i++) {
        if (story_have(world, i, WRITER) == 0)
            return false;
    }
    return true;
}

STORY(large_event_does_not_wait_for_a_dead_gateway, .stores = IN_MEMORY, .seeds = 6)
{
    static const char large[5000];
    struct world *world =
        begin_quiet(story, 8, (struct virtual_link){.latency_ms = NEAR_MS}, 0, "");

    world_run(world, 90 * STORY_SECOND_MS);
    world_kill(world, HUB, VIRTUAL_DAMAGE_NONE);
    world_run(world, STORY_SECOND_MS);
    assert_true(world_publish(world, WRITER, large, sizeof(large)));
    assert_true(world_run_until(world, others_have_the_event, 500));
    story_end(story);
}

static bool hears(struct world *world, unsigned number, unsigned other)
{
    const struct gossip *gossip = world_gossip(world, number);

    return presence_is_heard(gossip->node, peer_with(gossip, key_of(world, other)));
}

static bool nobody_hears_the_dead(struct world *world)
{
    for (unsigned i = 0; i < world_nodes(world); i++) {
        if (i != OTHER && hears(world, i, OTHER))
            return false;
    }
    return true;
}

/* docs/how-to/registry.md promises about 10 s. The seed chooses the age of the cluster. */
STORY(death_on_a_lan_is_known_in_time_at_any_age, .stores = IN_MEMORY, .seeds = 30, .is_dear = true)
{
    struct world *world = begin_quiet(story, 30, (struct virtual_link){.latency_ms = LAN_MS}, 0,
                                      "probe-period = 5s\n");

    world_run(world, (50 + story->seed % 30 * 7) * STORY_SECOND_MS);
    world_kill(world, OTHER, VIRTUAL_DAMAGE_NONE);
    assert_true(world_run_until(world, nobody_hears_the_dead, 10 * STORY_SECOND_MS));
    story_end(story);
}

static struct story_figure lapses;

static void bound_lapses(void)
{
    story_bound(&lapses, 0, 12);
}

STORY(little_loss_hides_no_member_at_the_end_of_a_line, .stores = IN_MEMORY, .seeds = 5,
      .is_dear = true, .then = bound_lapses)
{
    constexpr int NODES = 8;
    struct world *world = story_begin(story, NODES);
    uint64_t count = 0;

    virtual_network_set_default(world_network(world),
                                &(struct virtual_link){.latency_ms = 20, .loss_ppm = 50000});
    story_meet(world);
    story_part_all(world);
    for (unsigned i = 1; i < NODES; i++)
        story_link(world, i - 1, i);
    world_run(world, 20 * (uint64_t)STORY_MINUTE_MS);
    for (unsigned i = 0; i < 4 * 360; i++) {
        world_run(world, 10 * STORY_SECOND_MS);
        count += !hears(world, 0, NODES - 1) || !hears(world, NODES - 1, 0);
    }
    story_note(&lapses, count);
    story_end(story);
}

int main(void)
{
    return STORIES_RUN();
}
