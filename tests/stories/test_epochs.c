/*
 * Restorable nodes for ever: which starts open an epoch, and what many epochs mean for budgets.
 */
#include "tests/support/story_values.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "gossip/library/service.h"

static size_t count_epochs(struct world *world, unsigned node)
{
    struct gossip_author author;
    size_t count = 0;

    for (uint32_t i = 0; gossip_author(world_gossip(world, node), i, &author) == GOSSIP_OK; i++)
        count += author.is_own;
    return count;
}

static void reboot(struct world *world, unsigned node)
{
    world_reboot(world, node);
    world_start(world, node);
}

static size_t epochs_after_a_write(struct world *world)
{
    story_tells(world, 0, "x");
    return count_epochs(world, 0);
}

static void silent_member_costs_an_epoch(struct story *story)
{
    struct world *world = story_begin_with(story, 3, &(struct world_options){.restorable = true});

    story_meet(world);
    reboot(world, 0);
    assert_int_equal(epochs_after_a_write(world), 1);
    world_stop(world, 2);
    world_kill(world, 0, VIRTUAL_DAMAGE_NONE);
    world_start(world, 0);
    assert_int_equal(epochs_after_a_write(world), 1);
    reboot(world, 0);
    story_settle(world);
    world_start(world, 2); /* In time for the first write. */
    story_settle(world);
    assert_int_equal(epochs_after_a_write(world), 1);
    world_stop(world, 2);
    for (unsigned i = 1; i <= 102; i++) {
        reboot(world, 0);
        assert_int_equal(epochs_after_a_write(world), 1 + i);
        assert_true(i == 101 || host_outruns_budget(world_gossip(world, 0)) == (i > 100));
    }
    world_run(world, STORY_HOUR_MS);
    assert_false(host_outruns_budget(world_gossip(world, 0)));
    story_end(story);
}

/* No member has the lost event, so all vouch for the epoch. */
static void snapshot_of_a_running_node(struct story *story)
{
    struct world *world = story_begin_with(story, 2, &(struct world_options){.restorable = true});

    story_meet(world);
    story_tells(world, 0, "first");
    story_meet(world);
    story_part_all(world);
    world_stop(world, 0);
    world_start(world, 0);
    world_kill(world, 0, VIRTUAL_DAMAGE_NONE);
    world_backup(world, 0);
    world_start(world, 0);
    story_tells(world, 0, "lost");
    world_stop(world, 0);
    assert_true(world_restore(world, 0));
    world_start(world, 0);
    story_settle(world);
    reboot(world, 0); /* A clean stop does not end the doubt. */
    assert_int_equal(epochs_after_a_write(world), 2);
    reboot(world, 0);
    assert_int_equal(epochs_after_a_write(world), 2);
    story_end(story);
}

static void each_start_is_a_reboot(struct story *story)
{
    struct world *world = story_begin(story, 2);

    world_configure(world, 0, "restorable = start\n");
    for (size_t i = 1; i <= 3; i++) {
        world_stop(world, 0);
        world_start(world, 0);
        assert_int_equal(epochs_after_a_write(world), i);
        world_stop(world, 1);
    }
    story_end(story);
}

static bool is_half_way(struct world *world)
{
    return world_gossip(world, 1)->node->budgets.is_joining;
}

/* Two nodes join a hub whose epochs are far above the budget: by a floor, or with a restart. */
static void new_nodes_take_all_epochs(struct story *story)
{
    enum { EPOCHS = 150 };
    struct world *world = story_begin_with(
        story, 1,
        &(struct world_options){
            .restorable = true, .nodes_max = 3, .budgets[GOSSIP_BUDGET_EPOCHS] = 1});
    struct gossip_pruned pruned = {.size = sizeof(pruned)};

    virtual_network_set_default(world_network(world),
                                &(struct virtual_link){.latency_ms = 5, .jitter_ms = 35});
    while (epochs_after_a_write(world) < EPOCHS)
        reboot(world, 0);
    world_run(world, STORY_MINUTE_MS);
    if (story->seed % 2 == 0) {
        assert_true(world_prune(world, 0,
                                &(struct gossip_retention){.size = sizeof(struct gossip_retention),
                                                           .keep_events = 1},
                                &pruned) >= 0);
        assert_true(pruned.events > EPOCHS);
    }
    world_add(world);
    if (story->seed % 2 == 1) {
        assert_true(world_run_until(world, is_half_way, STORY_MINUTE_MS));
        reboot(world, 1);
        assert_true(is_half_way(world) && world_gossip(world, 1)->node->lasting.uncharged > 0);
    }
    world_add(world);
    assert_true(world_run_until(world, story_in_step, 2 * STORY_MINUTE_MS));
    assert_int_equal(world_gossip(world, 2)->node->lasting.uncharged, 0);
    reboot(world, 1);
    assert_int_equal(world_gossip(world, 1)->node->lasting.uncharged, 0);
    story_end(story);
}

static void readers_skip_a_replaced_put(struct story *story)
{
    struct world *world = story_begin(story, 3);
    struct gossip_reader *reader;
    struct gossip_event event;
    size_t published = 0;

    story_tells(world, 0, "pay");
    world_stop(world, 0);
    world_backup(world, 0);
    world_start(world, 0);
    story_puts(world, 0, "3");
    story_meet(world);
    story_puts(world, 1, "4");
    story_meet(world);
    story_set_back(world, 0);
    story_tells(world, 0, "pay");
    story_settle(world);
    assert_int_equal(story_stats(world, 0).reissued, 2);
    assert_int_equal(gossip_reader_open(world_gossip(world, 2), NULL, &reader), GOSSIP_OK);
    while (gossip_reader_next(reader, &event) == 1)
        published += gossip_reader_key(reader) == NULL;
    gossip_reader_close(reader);
    assert_int_equal(published, 2);
    assert_string_equal(story_values(world, 2), "4");
    story_end(story);
}

static void test_story(void **state)
{
    story_tell_over(*(story_teller **)*state, WORLD_SQLITE, 2);
}

#define TOLD(name)                                                                                 \
    {                                                                                              \
#name, test_story, NULL, story_teardown, &(story_teller *)                                 \
        {                                                                                          \
            name                                                                                   \
        }                                                                                          \
    }

int main(void)
{
    const struct CMUnitTest tests[] = {
        TOLD(silent_member_costs_an_epoch), TOLD(snapshot_of_a_running_node),
        TOLD(each_start_is_a_reboot),       TOLD(new_nodes_take_all_epochs),
        TOLD(readers_skip_a_replaced_put),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
