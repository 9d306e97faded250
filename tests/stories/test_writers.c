/*
 * Many members write in turns: catching up, archives, and what listings show.
 */
#include "tests/support/story_values.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "gossip/library/handle.h"
#include "gossip/membership.h"
#include "gossip/view.h"
#include "gossip/base/splitmix.h"
#include "store/virtual/virtual_disk.h"

constexpr int TURN_MS = 50;
constexpr int LARGE = 30000;

static void write_turn(struct world *world, unsigned node, unsigned count, size_t size)
{
    static const char payload[LARGE];

    for (unsigned i = 0; i < count; i++)
        assert_true(world_publish(world, node, payload, size));
    world_run(world, TURN_MS);
}

static bool count_bytes(void *bytes, unsigned, unsigned, const struct gossip_datagram *datagram)
{
    *(uint64_t *)bytes += datagram->size;
    return false;
}

/* Starts a node beside one peer. It must get all for about the bytes of the payloads. */
static void catch_up(struct world *world, unsigned node, unsigned peer, uint64_t payloads)
{
    uint64_t bytes = 0;

    assert_true(world_run_until(world, story_agrees, STORY_MINUTE_MS));
    for (unsigned i = 0; i < world_nodes(world); i++) {
        if (i != peer && world_state(world, i) != WORLD_DOWN)
            world_stop(world, i);
    }
    virtual_network_set_default(world_network(world), &(struct virtual_link){.latency_ms = 20});
    world_set_tap(world, count_bytes, &bytes);
    world_start(world, node);
    assert_true(world_run_until(world, story_agrees, STORY_MINUTE_MS));
    world_set_tap(world, nullptr, nullptr);
    assert_in_range(bytes, payloads, payloads * 3 / 2);
    assert_int_equal(story_stats(world, node).held_events, 0);
}

/* The second node catches up from the first, which has only the seals that are required. */
STORY(more_writers_than_a_pull_names, .stores = IN_MEMORY, .seeds = 1, .is_dear = true)
{
    constexpr int WRITERS = GOSSIP_WANTS_MAX + 2;
    constexpr int TURNS = 12 * WRITERS;
    struct world *world = story_begin(story, WRITERS + 2);

    world_stop(world, WRITERS);
    world_stop(world, WRITERS + 1);
    for (unsigned i = 0; i < TURNS; i++)
        write_turn(world, i % WRITERS, 1, LARGE);
    catch_up(world, WRITERS, 0, TURNS * LARGE);
    catch_up(world, WRITERS + 1, WRITERS, TURNS * LARGE);
    story_end(story);
}

struct exporting {
    struct gossip_export *archive;
    const uint8_t *bytes;
    size_t size;
};

static int read_export(void *context, void *buffer, size_t size)
{
    struct exporting *from = context;
    int found = from->size > 0 ? 1 : gossip_export_next(from->archive, &from->bytes, &from->size);

    if (found <= 0)
        return found;
    size = size < from->size ? size : from->size;
    memcpy(buffer, from->bytes, size);
    from->bytes += size;
    from->size -= size;
    return (int)size;
}

/* One pass over an export of node must bring all its events to a new store with this limit. */
static void export_and_import(struct world *world, unsigned node, uint64_t limit, uint64_t events)
{
    struct virtual_disk *disk = virtual_disk_create(1);
    struct gossip_options options = world_gossip(world, node)->options;
    struct gossip_imported imported;
    struct gossip_export *archive;
    struct gossip *gossip;

    options = (struct gossip_options){.size = sizeof(options),
                                      .identity = options.identity,
                                      .time = options.time,
                                      .crypto = options.crypto,
                                      .store_max = limit};
    assert_non_null(disk);
    assert_int_equal(limit == 0 ? gossip_memory_open(&options.store)
                                : virtual_disk_open_store(disk, "node.db", GOSSIP_SQLITE_CREATE,
                                                          nullptr, 0, &options.store),
                     GOSSIP_OK);
    assert_int_equal(gossip_create(&options, &gossip), GOSSIP_OK);
    assert_int_equal(gossip_export_open(world_gossip(world, node), GOSSIP_ALL_AUTHORS, &archive),
                     GOSSIP_OK);
    assert_int_equal(
        gossip_import(gossip, read_export, &(struct exporting){archive}, nullptr, &imported),
        GOSSIP_OK);
    assert_int_equal(imported.events, events);
    gossip_export_close(archive);
    gossip_destroy(gossip);
    options.store->ops->close(options.store);
    virtual_disk_destroy(disk);
}

/* The rare writer's only run ends after all events that wait for its beginning. */
STORY(one_writer_is_rare, .seeds = 1, .is_dear = true)
{
    enum { BUSY, RARE, TURNS = 400, RARE_TURNS = 2 };
    struct world *world = story_begin(story, 4);

    world_stop(world, 2);
    world_stop(world, 3);
    for (unsigned i = 0; i < TURNS; i++) {
        if (i == 0 || i == TURNS - 1)
            write_turn(world, RARE, 1, 1);
        write_turn(world, BUSY, 1, LARGE);
    }
    catch_up(world, 2, BUSY, TURNS * LARGE);
    catch_up(world, 3, 2, TURNS * LARGE);
    export_and_import(world, 3, 0, TURNS + RARE_TURNS);
    story_end(story);
}

/* The runs that wait for each other take over a third of the store, and no peer could send them
 * again. */
STORY(import_under_a_limit_drops_nothing, .seeds = 1, .is_dear = true)
{
    constexpr int WRITERS = 4;
    constexpr int RARE = WRITERS;
    constexpr int TURNS = 64 * WRITERS;
    constexpr int RARE_TURNS = 2;
    struct world *world = story_begin(story, WRITERS + 1);

    write_turn(world, RARE, 1, 1);
    for (unsigned i = 0; i < TURNS; i++)
        write_turn(world, i % WRITERS, 1, 20000);
    story_meet(world);
    write_turn(world, RARE, 1, 1);
    export_and_import(world, RARE, 12 << 20, TURNS + RARE_TURNS);
    story_end(story);
}

/* ---- Listings, beside a model. ---- */

constexpr int NODES = 5;
constexpr int KEYS = 60;
constexpr int WRITES = 900;
constexpr int LOOK_EVERY = 150;

/* A write replaces those of its key that its node has. A blind one replaces none. */
static struct model {
    struct write {
        unsigned node;
        uint64_t seq;
        unsigned key;
        bool is_value;
    } writes[WRITES];
    size_t count;
} model;

static void write_drawn(struct world *world, struct splitmix *lots, const char *blind_context)
{
    struct write *write = &model.writes[model.count];
    unsigned kind = (unsigned)splitmix_below(lots, 8);
    bool is_blind = kind == 0;
    struct gossip_publication put;
    char value[16];
    char key[16];

    write->node = (unsigned)splitmix_below(lots, NODES);
    write->key = (unsigned)splitmix_below(lots, KEYS);
    write->is_value = kind != 1;
    snprintf(key, sizeof(key), "%02u", write->key);
    snprintf(value, sizeof(value), "%04u", (unsigned)model.count);
    for (struct write *old = model.writes; old < write && !is_blind; old++) {
        if (old->key == write->key && old->seq <= story_have(world, write->node, old->node))
            old->is_value = false;
    }
    put = story_put_of(write->is_value ? value : nullptr, is_blind ? blind_context : nullptr);
    put.key = key;
    assert_int_equal(world_tell_with(world, write->node, &put), GOSSIP_OK);
    write->seq = world_last_result(world, write->node).dot.seq;
    model.count++;
}

static unsigned number_of(const void *digits, size_t size)
{
    char text[8] = "";

    return (unsigned)strtoul(memcpy(text, digits, size), nullptr, 10);
}

static void count_values(struct gossip_values *values, size_t counts[KEYS])
{
    struct gossip_value value = {.size = sizeof(value)};
    int found;

    while ((found = gossip_values_next(values, &value)) > 0) {
        const struct write *write = &model.writes[number_of(value.data, value.data_size)];

        assert_true(write->is_value);
        assert_int_equal(write->key, number_of(value.key, 2));
        counts[write->key]++;
    }
    assert_int_equal(found, 0);
}

static void count_by_gets(struct gossip *gossip, size_t counts[KEYS])
{
    for (unsigned i = 0; i < KEYS; i++) {
        char key[16];
        struct gossip_query query = {sizeof(query), key, GOSSIP_MATCH_KEY};
        struct gossip_values *values;

        snprintf(key, sizeof(key), "%02u", i);
        assert_int_equal(gossip_values_open(gossip, &query, &values), GOSSIP_OK);
        count_values(values, counts);
        gossip_values_close(values);
    }
}

/* As `keys` and the count of `status` do it. */
static void count_by_keys(struct gossip *gossip, size_t counts[KEYS])
{
    struct gossip_listing_query query = {sizeof(query)};
    struct gossip_listed listed = {sizeof(listed)};
    struct gossip_listing *listing;
    int found;

    assert_int_equal(gossip_listing_open(gossip, &query, &listing), GOSSIP_OK);
    while ((found = gossip_listing_next(listing, &listed)) > 0 || found == GOSSIP_ERR_INDEXING)
        if (found > 0)
            counts[number_of(listed.key, 2)] += listed.count;
    assert_int_equal(found, 0);
    gossip_listing_close(listing);
}

static void count_by_view(struct gossip *gossip, bool is_sorted, size_t counts[KEYS])
{
    struct gossip_change change = {.size = sizeof(change)};
    struct gossip_view *view;

    assert_int_equal(gossip_view_open(gossip, "", nullptr, &view), GOSSIP_OK);
    if (!is_sorted)
        gossip_view_unsorted(view);
    while (change.kind != GOSSIP_CHANGE_CURRENT) {
        assert_int_equal(gossip_view_next(view, &change), 1);
        if (change.kind == GOSSIP_CHANGE_KEY)
            count_values(change.values, counts);
    }
    gossip_view_close(view);
}

static void compare_with_model(struct gossip *gossip)
{
    size_t wanted[KEYS] = {};
    size_t counts[4][KEYS] = {{}};

    for (size_t i = 0; i < model.count; i++)
        wanted[model.writes[i].key] += model.writes[i].is_value;
    count_by_gets(gossip, counts[0]);
    count_by_keys(gossip, counts[1]);
    count_by_view(gossip, true, counts[2]);
    count_by_view(gossip, false, counts[3]);
    for (size_t way = 0; way < 4; way++)
        assert_memory_equal(counts[way], wanted, sizeof(wanted));
}

/* Each author passes several checkpoints. In every other stretch a node is cut off, and the first
 * node prunes. */
STORY(listings_agree_with_a_model, .seeds = 3, .is_dear = true)
{
    struct world *world =
        story_begin_with(story, NODES, &(struct world_options){.index_every = 64});
    struct gossip_retention retention = {.size = sizeof(retention), .keep_events = LOOK_EVERY};
    struct splitmix lots = {story->seed};
    char *blind_context;

    story_settle(world);
    blind_context = world_context(world, 0, "nobody's");
    for (model.count = 0; model.count < WRITES;) {
        unsigned apart = (unsigned)splitmix_below(&lots, 2 * NODES);

        for (unsigned i = 0; i < NODES && apart < NODES; i++)
            story_unlink(world, apart, i);
        for (unsigned i = 0; i < LOOK_EVERY; i++) {
            write_drawn(world, &lots, blind_context);
            world_run(world, splitmix_below(&lots, TURN_MS));
        }
        for (unsigned i = 0; i < NODES; i++) /* Only then does each compare itself with all. */
            gossip_members_ask(world_gossip(world, i));
        story_settle(world);
        gossip_members_ask(world_gossip(world, 0));
        story_settle(world);
        assert_int_equal(world_prune(world, 0, &retention,
                                     &(struct gossip_pruned){.size = sizeof(struct gossip_pruned)}),
                         GOSSIP_OK);
        for (unsigned i = 0; i < NODES; i++)
            compare_with_model(world_gossip(world, i));
    }
    assert_true(world_gossip(world, 0)->node->floor.exists);
    free(blind_context);
    story_end(story);
}

int main(void)
{
    return STORIES_RUN();
}
