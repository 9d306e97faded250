#include "tests/support/story_branches.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "cmd/lab/sim/world/world_state.h"
#include "gossip/retention.h"

void story_puts_at(struct world *world, unsigned node, const char *key)
{
    const struct gossip_publication put = {
        .size = sizeof(put), .key = key, .data = "x", .data_size = 1};

    assert_int_equal(world_tell_with(world, node, &put), GOSSIP_OK);
}

struct world *story_prune_two_branches(struct story *story, const char *key)
{
    static const struct write_limit shop = {true, "shop/"};
    struct world *world = story_begin_with(
        story, BRANCHES_NODES,
        &(struct world_options){.stopped = true, .absent_ms = 10 * STORY_MINUTE_MS});

    world_limit(world, BRANCHES_SHOP, &shop);
    world_limit(world, BRANCHES_WITNESS, &shop);
    world_limit(world, BRANCHES_WRITER, &(struct write_limit){true, STORY_KEY});
    for (unsigned i = 0; i < BRANCHES_NODES; i++)
        world_start(world, i);
    story_tells(world, BRANCHES_OFFICE, "common");
    story_meet(world);
    story_back_up(world, BRANCHES_OFFICE);
    world_stop(world, BRANCHES_WITNESS);
    story_tells(world, BRANCHES_OFFICE, "forgotten");
    story_puts(world, BRANCHES_OFFICE, "on");
    world_run(world, STORY_HOUR_MS);
    story_prune_all(world, BRANCHES_WRITER, STORY_MINUTE_MS);
    world_stop(world, BRANCHES_WRITER);
    story_await(world, BRANCHES_SHOP, BRANCHES_OFFICE, story_tells(world, BRANCHES_OFFICE, "last"));
    world_run(world, STORY_HOUR_MS);
    story_prune_all(world, BRANCHES_SHOP, STORY_MINUTE_MS);
    story_set_back(world, BRANCHES_OFFICE);
    story_link(world, BRANCHES_OFFICE, BRANCHES_WITNESS);
    world_start(world, BRANCHES_WITNESS);
    story_puts_at(world, BRANCHES_OFFICE, key);
    story_tells(world, BRANCHES_OFFICE, "anew");
    world_run(world, STORY_HOUR_MS);
    story_prune_all(world, BRANCHES_OFFICE, STORY_MINUTE_MS);
    world_start(world, BRANCHES_WRITER);
    return world;
}

void story_take_floor_of_shop(struct world *world)
{
    world_heal(world);
    world_run(world, 10 * STORY_MINUTE_MS);
    story_prune_all(world, BRANCHES_OFFICE, STORY_MINUTE_MS);
    assert_int_equal(gossip_take_floor(world_gossip(world, BRANCHES_OFFICE),
                                       world_identity(world, BRANCHES_SHOP)->key),
                     GOSSIP_OK);
    world_wake(world, &world->nodes[BRANCHES_OFFICE]);
    assert_true(world_run_until(world, world_in_step, 10 * STORY_MINUTE_MS));
}

struct world *story_fill_holder_of_lost_branch(struct story *story, struct gossip_dot *ret_dot)
{
    struct world *world = story_begin_with(story, 3, &(struct world_options){.stopped = true});

    for (unsigned i = 0; i < 3; i++) {
        world_configure(world, i,
                        i == LOST_FULL     ? "store-max = 4MiB\nabsent-after = 1m\n"
                        : i == LOST_PRUNER ? "keep = 1\nabsent-after = 1m\n"
                                           : "");
        world_start(world, i);
    }
    story_tells(world, LOST_OWNER, "common");
    story_meet(world);
    story_back_up(world, LOST_OWNER);
    world_stop(world, LOST_PRUNER);
    ret_dot->seq = story_tells(world, LOST_OWNER, "forgotten");
    story_await(world, LOST_FULL, LOST_OWNER, ret_dot->seq);
    ret_dot->author = story_author(world, LOST_FULL, LOST_OWNER);
    story_set_back(world, LOST_OWNER);
    story_part_all(world);
    story_link(world, LOST_OWNER, LOST_PRUNER);
    world_start(world, LOST_PRUNER);
    for (unsigned i = 0; i < 6; i++)
        story_tells(world, LOST_OWNER, "anew");
    world_run(world, 20 * STORY_MINUTE_MS);
    world_stop(world, LOST_OWNER);
    world_set_other_files(world, LOST_FULL, 4 << 20);
    world_run(world, STORY_MINUTE_MS);
    story_link(world, LOST_FULL, LOST_PRUNER);
    world_run(world, STORY_MINUTE_MS);
    return world;
}
