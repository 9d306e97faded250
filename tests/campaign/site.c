#include "tests/campaign/site.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/lab/base/allocate.h"
#include "gossip/library/service.h"
#include "tests/support/worlds.h"

constexpr int MINUTE_MS = 60000;
constexpr int PATIENCE_MS = 60 * MINUTE_MS;
constexpr int EVENT_HEAD = 13; /* Bytes that a run adds to each payload. */
constexpr int FULL_PART = 1024;
constexpr int FULL_DATAGRAM = 1180 + VIRTUAL_HEADER_SIZE;

uint64_t site_needed(uint64_t count, uint64_t size)
{
    return count * (size + EVENT_HEAD) * FULL_DATAGRAM / FULL_PART;
}

static bool have_as_many(struct world *world)
{
    uint64_t count = UINT64_MAX;

    for (unsigned i = 0; i < world_nodes(world); i++) {
        if (world_state(world, i) != WORLD_UP)
            continue;
        if (world_asked(world, i) > 0 ||
            (count != UINT64_MAX && world_gossip(world, i)->node->delivery != count))
            return false;
        count = world_gossip(world, i)->node->delivery;
    }
    return true;
}

void site_make_star(struct world *world)
{
    for (unsigned from = 1; from < world_nodes(world); from++) {
        for (unsigned to = 1; to < world_nodes(world); to++) {
            if (from != to)
                world_cut(world, from, to);
        }
    }
}

void site_connect(struct world *world, const struct virtual_access *site,
                  const struct virtual_access *others)
{
    virtual_network_set_default(world_network(world), &(struct virtual_link){.latency_ms = 1});
    world_run(world, MINUTE_MS / 4);
    for (unsigned i = 0; i < world_nodes(world); i++)
        world_tell(world, i, "here");
    world_run_until(world, have_as_many, PATIENCE_MS);
    /* Each node starts behind its link, so that it never knows a faster one. */
    for (unsigned i = 0; i < world_nodes(world); i++) {
        world_stop(world, i);
        virtual_network_set_access(world_network(world), i, i == site_node(world) ? site : others);
        world_start(world, i);
    }
    world_run(world, 2 * MINUTE_MS);
}

/* The delays of the events that were written from first_ms on. Each payload begins with its time.
 */
struct delays {
    struct world *world;
    uint64_t first_ms;
    uint64_t *items;
    size_t count;
    size_t capacity;
};

static void note_delay(void *context, unsigned node, const struct gossip_event *event)
{
    struct delays *delays = context;
    uint64_t written_ms = 0;

    if (event->size >= sizeof(written_ms))
        memcpy(&written_ms, event->data, sizeof(written_ms));
    if (node != site_node(delays->world) && written_ms >= delays->first_ms)
        *ROOM_ADD(delays->items, delays->count, delays->capacity) =
            world_now(delays->world) - written_ms;
}

static int compare(const void *a, const void *b)
{
    const uint64_t *left = a;
    const uint64_t *right = b;

    return (*left > *right) - (*left < *right);
}

struct loads {
    struct virtual_load up;
    struct virtual_load down;
};

static struct loads loads_of(struct world *world)
{
    return (struct loads){virtual_network_up(world_network(world), site_node(world)),
                          virtual_network_down(world_network(world), site_node(world))};
}

static uint64_t mean_wait(struct virtual_load before, struct virtual_load after)
{
    return (after.waited_ms - before.waited_ms) / (after.datagrams - before.datagrams + 1);
}

/* Waits until all nodes have everything, and counts the bytes since before. */
static struct site_figures finish(struct world *world, struct loads before, uint64_t needed,
                                  bool is_upload)
{
    uint64_t begun_ms = world_now(world);
    struct site_figures figures = {.is_done = world_run_until(world, have_as_many, PATIENCE_MS)};
    struct loads after = loads_of(world);

    assert(needed > 0);
    figures.took_ms = world_now(world) - begun_ms;
    figures.up_percent = 100 * (after.up.bytes - before.up.bytes) / needed;
    figures.down_percent = 100 * (after.down.bytes - before.down.bytes) / needed;
    figures.queued_ms =
        is_upload ? mean_wait(before.up, after.up) : mean_wait(before.down, after.down);
    return figures;
}

static void write_event(struct world *world, unsigned node, uint8_t *payload, size_t size)
{
    uint64_t now_ms = world_now(world);

    memcpy(payload, &now_ms, sizeof(now_ms));
    while (!world_publish(world, node, payload, size) && !world_stands_still(world))
        world_run(world, 1);
}

struct site_figures site_write(struct world *world, const struct site_writing *writing)
{
    uint64_t begun_ms = world_now(world);
    struct delays delays = {.world = world, .first_ms = begun_ms + writing->skipped_ms};
    uint8_t *payload = room_new(writing->size);
    struct loads before = {};
    struct site_figures figures;
    uint64_t counted = 0;

    world_set_application(world, note_delay, &delays);
    for (uint64_t i = 0;; i++) {
        uint64_t due_ms = begun_ms + site_needed(i, writing->size) * 1000 / writing->rate;

        if (due_ms >= delays.first_ms + writing->ms)
            break;
        if (due_ms > world_now(world))
            world_run(world, due_ms - world_now(world));
        if (due_ms >= delays.first_ms && counted++ == 0)
            before = loads_of(world);
        write_event(world, site_node(world), payload, writing->size);
    }
    figures = finish(world, before, site_needed(counted, writing->size), true);
    world_run(world, 1);
    world_set_application(world, nullptr, nullptr);
    if (delays.count > 0) {
        qsort(delays.items, delays.count, sizeof(*delays.items), compare);
        figures.median_ms = delays.items[delays.count / 2];
        figures.longest_ms = delays.items[delays.count - 1];
    }
    free(delays.items);
    free(payload);
    return figures;
}

struct site_figures site_catch_up(struct world *world, uint64_t count, size_t size)
{
    uint8_t *payload = room_new(size);
    struct loads before;

    world_stop(world, site_node(world));
    for (uint64_t i = 0; i < count; i++)
        write_event(world, 0, payload, size);
    free(payload);
    world_run_until(world, have_as_many, PATIENCE_MS);
    world_run(world, MINUTE_MS);
    before = loads_of(world);
    world_start(world, site_node(world));
    return finish(world, before, site_needed(count, size), false);
}

void site_write_offline(struct world *world, uint64_t count, size_t size)
{
    uint8_t *payload = room_new(size);

    world_isolate(world, site_node(world));
    world_run(world, MINUTE_MS);
    for (uint64_t i = 0; i < count; i++)
        write_event(world, site_node(world), payload, size);
    free(payload);
    world_run(world, MINUTE_MS);
    world_rejoin(world, site_node(world));
}

struct site_figures site_return(struct world *world, uint64_t count, size_t size)
{
    site_write_offline(world, count, size);
    return finish(world, loads_of(world), site_needed(count, size), true);
}
