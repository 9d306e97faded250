#include "tests/campaign/spreading.h"

#include "tests/support/worlds.h"

constexpr int EVENTS = 4;
constexpr int PAUSE_MS = 1000;

static const struct {
    const char *name;
    struct virtual_link link;
} kinds[SPREADINGS] = {
    [SPREADING_NEAR] = {"near", {.latency_ms = 10, .jitter_ms = 20}},
    [SPREADING_FAR] = {"far", {.latency_ms = 150, .jitter_ms = 100}},
    [SPREADING_LOSSY] = {"lossy", {.latency_ms = 10, .jitter_ms = 20, .loss_ppm = 200000}},
};

const char *spreading_name(enum spreading kind)
{
    return kinds[kind].name;
}

/* Lets a node write an event: the first from a random one on that is up and whose key may write. */
static bool write_somewhere(struct world *world, struct splitmix *lots)
{
    unsigned count = world_nodes(world);
    unsigned first = (unsigned)splitmix_below(lots, count);

    for (unsigned i = 0; i < count; i++) {
        if (world_tell(world, (first + i) % count, "How soon is this everywhere?") != 0)
            return true;
    }
    return false;
}

bool spreading_measure(struct world *world, struct splitmix *lots, uint64_t limit_ms,
                       struct times *times)
{
    for (enum spreading kind = SPREADING_NEAR; kind < SPREADINGS; kind++) {
        virtual_network_set_default(world_network(world), &kinds[kind].link);
        for (unsigned i = 0; i < EVENTS; i++) {
            uint64_t began;

            /* A random pause, so that the write is not in step with the nodes' rounds. */
            world_run(world, PAUSE_MS + splitmix_below(lots, PAUSE_MS));
            if (!write_somewhere(world, lots))
                continue;
            began = world_now(world);
            if (!world_run_until(world, world_agrees, limit_ms))
                return false;
            times_add(&times[kind], world_now(world) - began);
        }
    }
    virtual_network_set_default(world_network(world), &kinds[SPREADING_NEAR].link);
    return true;
}
