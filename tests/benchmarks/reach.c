/*
 * One event in a cluster of any size: over how many links it goes, how soon it is everywhere, and
 * how many copies of it arrive. In virtual time, over links of 10 ms: the same figures on every
 * machine.
 *
 *     benchmark_reach NODES [EVENTS]
 */
#include <stdio.h>
#include <stdlib.h>

#include "cmd/lab/sim/world/world.h"
#include "tests/benchmarks/node.h"
#include "tests/support/worlds.h"

constexpr int LINK_MS = 10;
constexpr int SETTLING_MS = 300000;
/* Between two events: nothing of one is left when the next is written. */
constexpr int PAUSE_MS = 120000;
constexpr int WITHIN_MS = 30000;
constexpr int EVENTS = 20;

static struct arrivals {
    struct world *world;
    unsigned author;
    uint64_t began_ms;
    uint64_t *times; /* Of each node, for each event. */
    size_t count;
    uint64_t pushed; /* Datagrams that the author sent while the event was new. */
} arrivals;

static void note_event(void *, unsigned node, const struct gossip_event *)
{
    if (node != arrivals.author)
        arrivals.times[arrivals.count++] = world_now(arrivals.world) - arrivals.began_ms;
}

static bool note_datagram(void *, unsigned from, unsigned, const struct gossip_datagram *)
{
    if (from == arrivals.author && world_now(arrivals.world) == arrivals.began_ms)
        arrivals.pushed++;
    return false;
}

static uint64_t duplicates(struct world *world)
{
    uint64_t sum = 0;

    for (unsigned i = 0; i < world_nodes(world); i++) {
        struct gossip_stats stats;

        gossip_stats(world_gossip(world, i), &stats);
        sum += stats.datagrams[GOSSIP_DATAGRAM_DUPLICATE];
    }
    return sum;
}

static int compare(const void *a, const void *b)
{
    const uint64_t *left = a;
    const uint64_t *right = b;

    return (*left > *right) - (*left < *right);
}

int main(int argc, char **argv)
{
    unsigned nodes = (unsigned)number_argument(argc >= 2 ? argv[1] : "", "NODES");
    unsigned events = argc >= 3 ? (unsigned)number_argument(argv[2], "EVENTS") : EVENTS;
    struct world_options options = {
        .seed = 1, .nodes = nodes, .nodes_max = nodes, .unchecked = true};
    static const struct virtual_link link = {.latency_ms = LINK_MS};
    struct world *world = world_create(&options);
    uint64_t copies;

    arrivals.world = world;
    arrivals.times = calloc((size_t)nodes * events, sizeof(*arrivals.times));
    require(arrivals.times == nullptr ? GOSSIP_ERR_NOMEM : GOSSIP_OK, "memory");
    virtual_network_set_default(world_network(world), &link);
    world_run(world, SETTLING_MS);
    copies = duplicates(world);
    world_set_application(world, note_event, nullptr);
    world_set_tap(world, note_datagram, nullptr);
    for (unsigned i = 0; i < events; i++) {
        arrivals.author = (unsigned)((uint64_t)i * nodes / events);
        arrivals.began_ms = world_now(world);
        if (world_tell(world, arrivals.author, "How soon is this everywhere?") == 0)
            require(GOSSIP_ERR_LIMIT, "an event was not written");
        world_run(world, WITHIN_MS);
        if (arrivals.count != (size_t)(i + 1) * (nodes - 1))
            require(GOSSIP_ERR_LIMIT, "an event is not everywhere after half a minute");
        world_run(world, PAUSE_MS - WITHIN_MS);
    }
    copies = duplicates(world) - copies;
    qsort(arrivals.times, arrivals.count, sizeof(*arrivals.times), compare);
    printf("{\"median_ms\": %.0f, \"p99_ms\": %.0f, \"longest_ms\": %.0f, \"links\": %.2f, "
           "\"copies\": %.2f, \"author_datagrams\": %.1f}\n",
           (double)arrivals.times[arrivals.count / 2],
           (double)arrivals.times[arrivals.count * 99 / 100],
           (double)arrivals.times[arrivals.count - 1],
           (double)arrivals.times[arrivals.count * 99 / 100] / LINK_MS,
           1 + (double)copies / (double)arrivals.count, (double)arrivals.pushed / events);
    free(arrivals.times);
    world_destroy(world);
    return 0;
}
