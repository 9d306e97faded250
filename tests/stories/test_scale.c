/*
 * More than fits at once: more authors than a digest's list shows, more events than a window
 * brings, a body of many datagrams, a joiner that comes late.
 */
#include "tests/support/story.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

/* Sixty authors differ at once; a list shows about thirty. Slices rotate until all is known. */
STORY(more_authors_than_a_list_shows, .seeds = 1, .is_dear = true)
{
    const unsigned nodes = story_is_short() ? 40 : 60;
    struct world_options none = {};
    struct world *world = story_begin_with(story, nodes, &none);

    assert_true(world_run_until(world, story_in_step, 600 * STORY_SECOND_MS));
    world_kill(world, nodes - 1, VIRTUAL_DAMAGE_NONE);
    for (unsigned i = 0; i + 1 < nodes; i++)
        story_tells(world, i, "x");
    assert_true(world_run_until(world, world_agrees, 300 * STORY_SECOND_MS));
    world_start(world, nodes - 1);
    assert_true(world_run_until(world, story_in_step, 600 * STORY_SECOND_MS));
    story_end(story);
}

/* A joiner fetches everything there is, in windows, in causal order. */
STORY(late_joiner, .seeds = 1, .is_dear = true)
{
    const unsigned events = story_is_short() ? 2000 : 6000;
    static const struct virtual_link link = {.latency_ms = 1, .jitter_ms = 19, .loss_ppm = 50000};
    struct world *world = story_begin(story, 3);
    struct gossip_stats stats;

    virtual_network_set_default(world_network(world), &link);
    world_kill(world, 2, VIRTUAL_DAMAGE_NONE);
    for (unsigned i = 0; i < events; i++) {
        story_tells(world, i % 2, "some text that is as long as a line of text usually is");
        if (i % 10 == 0)
            world_run(world, 20);
    }
    world_start(world, 2);
    assert_true(world_run_until(world, world_agrees, 300 * STORY_SECOND_MS));
    stats = story_stats(world, 2);
    assert_true(stats.bytes_received > 2 * 65536); /* It is more than one window of an answer. */
    assert_int_equal(gossip_verify(world_gossip(world, 2), nullptr, nullptr, nullptr), 0);
    story_end(story);
}

/* Bodies of fifty datagrams each pass a network that loses a tenth: only what is lost is sent
 * again. */
STORY(large_bodies_over_a_bad_network, .seeds = 1)
{
    constexpr int BODIES = 40;
    constexpr int SIZE = 60000;
    static const struct virtual_link link = {.latency_ms = 1, .jitter_ms = 59, .loss_ppm = 100000};
    static char text[SIZE + 1];
    struct world *world = story_begin(story, 2);

    virtual_network_set_default(world_network(world), &link);
    memset(text, 'x', SIZE);
    for (unsigned i = 0; i < BODIES; i++)
        story_tells(world, 0, text);
    assert_true(world_run_until(world, world_agrees, 300 * STORY_SECOND_MS));
    assert_true(story_stats(world, 1).bytes_received < 2 * BODIES * SIZE);
    story_end(story);
}

/* An answer that takes ten seconds still is one. */
STORY(slow_network, .seeds = 5)
{
    static const struct virtual_link link = {.latency_ms = 500, .jitter_ms = 9500};
    struct world_options none = {};
    struct world *world = story_begin_with(story, 3, &none);

    virtual_network_set_default(world_network(world), &link);
    for (unsigned i = 0; i < 30; i++)
        story_tells(world, i % 3, "x");
    assert_true(world_run_until(world, world_agrees, 30 * STORY_MINUTE_MS));
    story_end(story);
}

/* Nodes meet, and go on, over a path on which every answer takes ten seconds. */
STORY(long_path, .seeds = 5)
{
    static const struct virtual_link link = {.latency_ms = 5000, .jitter_ms = 200};
    struct world_options none = {};
    struct world *world = story_begin_with(story, 2, &none);

    virtual_network_set_default(world_network(world), &link);
    for (unsigned i = 0; i < 20; i++)
        story_tells(world, i % 2, "x");
    assert_true(world_run_until(world, story_in_step, 5 * STORY_MINUTE_MS));
    story_end(story);
}

/* Only the first node reaches everybody, from the start: what others say goes through it. */
STORY(hub_from_the_start, .seeds = 5)
{
    constexpr int NODES = 6;
    struct world_options none = {};
    struct world *world = story_begin_with(story, NODES, &none);

    story_part_all(world);
    for (unsigned i = 1; i < NODES; i++)
        story_link(world, 0, i);
    for (unsigned i = 0; i < NODES; i++)
        story_tells(world, i, "x");
    assert_true(world_run_until(world, world_agrees, 5 * STORY_MINUTE_MS));
    assert_string_equal(story_clock(world, 3), "{n1:1 n2:1 n3:1 n4:1 n5:1 n6:1}");
    story_end(story);
}

/* Many meet at once. Each says hello to each, and that is a square; when everybody was told of each
 * who came, it was a cube: 31 datagrams for each pair here, and more for more nodes. */
STORY(all_meet_at_once, .seeds = 1, .is_dear = true)
{
    const unsigned nodes = story_is_short() ? 40 : 80;
    struct world_options none = {};
    struct world *world = story_begin_with(story, nodes, &none);
    struct virtual_network_stats stats;

    world_run(world, STORY_MINUTE_MS);
    assert_true(world_in_step(world));
    virtual_network_stats(world_network(world), &stats);
    assert_true(stats.sent < 16 * nodes * nodes);
    story_end(story);
}

/* A late node catches up with 8 MB, by a receive buffer as small as Linux has it by default, and
 * where a datagram is lost now and then: neither costs more than a few times what the path takes.
 */
STORY(catching_up, .seeds = 1, .is_dear = true)
{
    constexpr int SIZE = 1000;
    const unsigned events = story_is_short() ? 1000 : 8000;
    static const struct {
        struct virtual_link link;
        uint64_t within_ms;
    } cases[] = {
        {{.latency_ms = 1, .bandwidth = 50000000, .queue_size = 200000}, 2000},
        {{.latency_ms = 1, .bandwidth = 50000000, .queue_size = 200000, .loss_ppm = 10000}, 10000},
        {{.latency_ms = 100, .jitter_ms = 30, .loss_ppm = 10000}, 10000},
        {{.latency_ms = 5, .loss_ppm = 50000}, 10000},
    };
    static const char text[SIZE];

    for (unsigned i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct world *world = story_begin(story, 2);

        world_kill(world, 1, VIRTUAL_DAMAGE_NONE);
        for (unsigned j = 0; j < events; j++) {
            assert_true(world_publish(world, 0, text, SIZE));
            if (j % 100 == 0)
                world_run(world, 10);
        }
        world_run(world, STORY_SECOND_MS);
        virtual_network_set_default(world_network(world), &cases[i].link);
        world_start(world, 1);
        assert_true(world_run_until(world, world_agrees, cases[i].within_ms));
        assert_true(story_stats(world, 1).bytes_received < 2 * events * SIZE);
        story_end(story);
    }
}

/* A store that counts the events it shows, and the operations that it has besides. */
static uint64_t events_shown;
static const struct gossip_store_ops *uncounted;
static struct gossip_store_ops counted;

struct counted_visit {
    gossip_record_visit *visit;
    void *context;
};

static int count_event(void *context, const struct gossip_record *record)
{
    struct counted_visit *reader = context;

    events_shown++;
    return reader->visit(reader->context, record);
}

static int read_counted(struct gossip_store *store, uint32_t author, uint64_t first, uint64_t last,
                        gossip_record_visit *visit, void *context)
{
    return uncounted->read(store, author, first, last, count_event,
                           &(struct counted_visit){visit, context});
}

/* What a node reads to answer grows with what it sends, and not with how many authors wait. */
STORY(serving_many_authors, .seeds = 1, .is_dear = true)
{
    constexpr int AUTHORS = 16;
    constexpr int LATE = AUTHORS;
    const unsigned each = story_is_short() ? 300 : 1000;
    /* The checker would read them too. */
    const struct world_options options = {.examine_every = UINT64_MAX};
    struct world *world = story_begin_with(story, AUTHORS + 1, &options);

    assert_true(world_run_until(world, world_agrees, STORY_MINUTE_MS));
    world_kill(world, LATE, VIRTUAL_DAMAGE_NONE);
    for (unsigned i = 0; i < each; i++) {
        for (unsigned j = 0; j < AUTHORS; j++)
            assert_true(world_publish(world, j, "some text", 9));
        if (i % 20 == 0)
            world_run(world, 50);
    }
    assert_true(world_run_until(world, world_agrees, STORY_MINUTE_MS));
    for (unsigned i = 1; i < AUTHORS; i++)
        world_kill(world, i, VIRTUAL_DAMAGE_NONE);
    uncounted = world_store(world, 0)->ops;
    counted = *uncounted;
    counted.read = read_counted;
    world_store(world, 0)->ops = &counted;
    events_shown = 0;
    world_start(world, LATE);
    assert_true(world_run_until(world, world_agrees, STORY_MINUTE_MS));
    assert_true(2 * events_shown < 3 * AUTHORS * each); /* Each once, and some to spare. */
    world_store(world, 0)->ops = uncounted;
    story_end(story);
}

int main(void)
{
    return STORIES_RUN();
}
