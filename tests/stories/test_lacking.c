/* The table of docs/explanation/values.md, by the calls of the library. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "gossip/library/handle.h"
#include "gossip/reader.h"
#include "gossip/state/budget.h"
#include "gossip/view.h"
#include "tests/support/story_values.h"

static int open_values(struct world *world, unsigned node, bool partial)
{
    const struct gossip_query query = {.size = sizeof(query), .key = STORY_KEY, .partial = partial};
    struct gossip_values *values = nullptr;
    int error = gossip_values_open(world_gossip(world, node), &query, &values);

    gossip_values_close(values);
    return error;
}

static int ready(struct world *world, unsigned node, enum gossip_use use)
{
    return gossip_values_ready(world_gossip(world, node), use, 0);
}

static void asks_to_delete(struct world *world, unsigned node)
{
    const struct gossip_publication delete = story_put_of(nullptr, nullptr);

    assert_true(world_publish_with(world, node, &delete));
}

/* n1 has a value, and n2 is new and cut off. */
static struct world *begin_stranded(struct story *story)
{
    struct world *world = story_begin_with(story, 1, &(struct world_options){.nodes_max = 2});

    story_puts(world, 0, "old");
    world_add_stopped(world);
    story_part_all(world);
    world_start(world, 1);
    world_run(world, 20 * STORY_SECOND_MS);
    return world;
}

STORY(new_node_waits_for_the_values, .seeds = 2)
{
    struct world *world = begin_stranded(story);
    struct gossip *gossip = world_gossip(world, 1);
    struct gossip_change change = {.size = sizeof(change)};
    struct gossip_view *views[2];
    struct gossip_reader *reader;
    struct gossip_event event;

    assert_int_equal(open_values(world, 1, false), GOSSIP_ERR_INDEXING);
    assert_int_equal(open_values(world, 1, true), GOSSIP_OK);
    for (size_t i = 0; i < 2; i++)
        assert_int_equal(gossip_view_open(gossip, "", nullptr, &views[i]), GOSSIP_OK);
    gossip_view_partial(views[1]);
    assert_int_equal(gossip_view_next(views[0], &change), 0);
    assert_int_equal(gossip_view_next(views[1], &change), 1);
    assert_int_equal(gossip_reader_open(gossip, "now", &reader), GOSSIP_OK);
    story_tells(world, 1, "own");
    assert_int_equal(gossip_reader_next(reader, &event), 0);
    assert_string_equal(gossip_reader_cursor(reader), "now");
    asks_to_delete(world, 1);
    world_run(world, 20 * STORY_SECOND_MS);
    assert_int_equal(world_asked(world, 1), 1);

    story_settle(world);
    assert_string_equal(story_values(world, 0), "");
    assert_int_equal(open_values(world, 1, false), GOSSIP_OK);
    assert_int_equal(gossip_view_next(views[0], &change), 1);
    assert_int_equal(gossip_reader_next(reader, &event), 1);
    assert_memory_equal(event.data, "own", 3);
    assert_int_equal(gossip_reader_next(reader, &event), 1);
    assert_null(event.data);
    assert_int_equal(gossip_reader_next(reader, &event), 0);
    gossip_reader_close(reader);
    for (size_t i = 0; i < 2; i++)
        gossip_view_close(views[i]);
    story_end(story);
}

STORY(wait_ends_after_a_minute_and_bootstrap_ends_it_for_good, .seeds = 2)
{
    struct world *world = begin_stranded(story);
    struct gossip *gossip = world_gossip(world, 1);

    asks_to_delete(world, 1);
    world_run(world, STORY_MINUTE_MS + STORY_SECOND_MS);
    assert_int_equal(world_last_result(world, 1).error, GOSSIP_ERR_NOT_FOUND);
    assert_int_equal(gossip_values_ready(gossip, GOSSIP_USE_READ, 59999), GOSSIP_ERR_INDEXING);
    assert_int_equal(gossip_values_ready(gossip, GOSSIP_USE_READ, 60000), GOSSIP_ERR_NOT_FOUND);
    assert_int_equal(gossip_bootstrap(gossip), 1);
    assert_int_equal(ready(world, 1, GOSSIP_USE_ACT), GOSSIP_OK);
    world_stop(world, 1);
    world_start(world, 1);
    assert_int_equal(open_values(world, 1, false), GOSSIP_OK);
    story_end(story);
}

STORY(restarted_node_answers_after_two_seconds, .seeds = 2)
{
    struct world *world = story_begin(story, 2);

    story_puts(world, 0, "old");
    story_settle(world);
    world_stop(world, 1);
    story_part_all(world);
    world_start(world, 1);
    world_run(world, GOSSIP_READ_WAIT_MS - 100);
    assert_int_equal(open_values(world, 1, false), GOSSIP_OK);
    assert_int_equal(ready(world, 1, GOSSIP_USE_READ), GOSSIP_ERR_INDEXING);
    world_run(world, 200);
    assert_int_equal(ready(world, 1, GOSSIP_USE_READ), GOSSIP_OK);
    assert_int_equal(ready(world, 1, GOSSIP_USE_ACT), GOSSIP_ERR_INDEXING);
    world_run(world, GOSSIP_ALONE_AFTER_MS);
    assert_int_equal(ready(world, 1, GOSSIP_USE_ACT), GOSSIP_OK);
    story_end(story);
}

STORY(delete_after_a_restart_takes_the_key, .seeds = 4)
{
    static const char filler[20000];
    struct world *world = story_begin(story, 2);

    story_settle(world);
    world_stop(world, 1);
    for (unsigned i = 0; i < 100; i++)
        assert_true(world_publish(world, 0, filler, sizeof(filler)));
    story_puts(world, 0, "late");
    virtual_network_set_default(world_network(world), &(struct virtual_link){.latency_ms = 150});
    world_start(world, 1);
    asks_to_delete(world, 1);
    story_settle(world);
    assert_string_equal(story_values(world, 0), "");
    story_end(story);
}

STORY(evicted_node_shows_only_partial_values, .seeds = 1)
{
    struct world *world = story_begin(story, 2);

    assert_true(world_evict_by(world, 1, 0));
    world_run(world, STORY_MINUTE_MS);
    assert_int_equal(open_values(world, 1, false), GOSSIP_ERR_EVICTED);
    assert_int_equal(open_values(world, 1, true), GOSSIP_OK);
    story_end(story);
}

/* The budgets are made small but stay defaults, so that little data is above them. */
STORY(backlog_is_free_up_to_its_bound, .stores = IN_MEMORY, .seeds = 1)
{
    static const char filler[20000];

    for (int is_used_up = 0; is_used_up < 2; is_used_up++) {
        struct world *world = begin_stranded(story);
        struct gossip_node *node = world_gossip(world, 1)->node;

        for (unsigned i = 0; i < 200; i++)
            assert_true(world_publish(world, 0, filler, sizeof(filler)));
        node->budgets.limits[GOSSIP_BUDGET_BYTES] = sizeof(filler);
        node->lasting.backlog[1] = is_used_up ? UINT64_C(45) << 30 : 0;
        world_heal(world);
        world_run(world, 2 * STORY_MINUTE_MS);
        assert_int_equal(story_have(world, 1, 0) == 201, !is_used_up);
        story_end(story);
    }
}

STORY(reads_for_a_new_node_leave_no_debt, .stores = IN_MEMORY, .seeds = 1)
{
    struct world *world = story_begin(story, 2);
    struct gossip_node *node;

    story_settle(world);
    node = world_gossip(world, 0)->node;
    node->peers.items[0]->stage = FILL_BEGUN;
    budget_note_read(node, 0, UINT64_C(44) << 30);
    node->peers.items[0]->stage = FILL_DONE;
    assert_true(budget_may_read(node, 0));
    node->peers.items[0]->stage = FILL_BEGUN;
    budget_note_read(node, 0, UINT64_C(2) << 30);
    assert_false(budget_may_read(node, 0));
    node->peers.items[0]->stage = FILL_DONE;
    world_run(world, 2 * STORY_MINUTE_MS);
    story_end(story);
}

int main()
{
    return STORIES_RUN();
}
