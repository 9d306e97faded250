/*
 * How much processor time one member costs the others, in each of the ways in which it can go
 * wrong: ten nodes in a virtual world, over the memory store, with real cryptography.
 *
 *     benchmark_guards [EVERY_MS]
 *
 * The member does one thing every EVERY_MS (2), to one node after the other. What it takes to write
 * its own datagrams is counted too.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "cmd/sim/world/world.h"
#include "gossip/base/crypto.h"
#include "gossip/library/service.h"
#include "tests/campaign/rogue.h"

enum { NODES = 10, SECONDS = 60, EVENTS = 60, EVENT_SIZE = 60000, MEETING_MS = 60000 };

static const struct virtual_link link = {.latency_ms = 5, .jitter_ms = 35};

static double processor_time(void)
{
    struct timespec now;

    if (clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &now) != 0)
        abort();
    return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

/* Large events, so that there is something to ask for. */
static void write_history(struct world *world)
{
    static char text[EVENT_SIZE];

    memset(text, 'x', sizeof(text));
    for (unsigned i = 0; i < EVENTS; i++) {
        if (!world_publish(world, i % NODES, text, sizeof(text)))
            abort();
        world_run(world, 200);
    }
    world_run(world, 20000);
}

/* Returns how long a minute takes in which the nodes write five events a second. */
static double live(const struct world_wrongs *wrongs, uint64_t *ret_deeds)
{
    const struct world_options options = {
        .seed = 7, .nodes = NODES, .rogue = &rogue_ops, .unchecked = true, .crypto = WORLD_SODIUM};
    struct world *world = world_create(&options);
    double began;
    double took;

    virtual_network_set_default(world_network(world), &link);
    world_run(world, MEETING_MS);
    /* The world's own computes each answer once for all nodes. */
    for (unsigned i = 0; i < NODES; i++)
        world_gossip(world, i)->node->crypto = gossip_crypto_sodium();
    write_history(world);
    world_go_wrong(world, wrongs);
    began = processor_time();
    for (unsigned i = 0; i < 5 * SECONDS; i++) {
        if (!world_publish(world, i % NODES, "hello", 5))
            abort();
        world_run(world, 200);
    }
    took = processor_time() - began;
    *ret_deeds = 0;
    for (enum world_wrong i = 0; i < WRONGS; i++)
        *ret_deeds += rogue_stats(world).wrongs[i];
    world_destroy(world);
    return took;
}

int main(int argc, char **argv)
{
    struct world_wrongs wrongs = {
        .every_ms = 2, .size = 200, .events_max = 1000000, .epochs_max = 20000};
    uint64_t deeds;
    double without;

    if (argc > 1)
        wrongs.every_ms = (uint32_t)strtoul(argv[1], NULL, 10);
    if (argc > 2 || wrongs.every_ms == 0) {
        fprintf(stderr, "usage: benchmark_guards [EVERY_MS]\n");
        return 2;
    }
    without = live(&wrongs, &deeds);
    for (enum world_wrong i = 0; i < WRONGS; i++) {
        double more;

        wrongs.kinds = 1u << i;
        more = live(&wrongs, &deeds) - without;
        printf("%-10s %3.0f a second to each node: %4.1f %% of a core for each\n",
               world_wrong_name(i), (double)deeds / SECONDS / NODES, 100 * more / SECONDS / NODES);
        fflush(stdout);
    }
    return 0;
}
