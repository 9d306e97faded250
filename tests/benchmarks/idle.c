/*
 * What nodes send that are in step and have nothing to tell: in virtual time, since they say less
 * and less and come to rest only after minutes. The same figure on every machine.
 *
 *     benchmark_idle NODES
 */
#include <stdio.h>

#include "cmd/lab/sim/world/world.h"
#include "tests/benchmarks/node.h"
#include "tests/support/worlds.h"

constexpr int SETTLING_MS = 600000;
constexpr int HOUR_MS = 3600000;
constexpr int HOUR_SECONDS = 3600;
constexpr int HEADERS_SIZE = 28; /* Of IPv4 and UDP. */

static bool count_bytes(void *context, unsigned, unsigned, const struct gossip_datagram *datagram)
{
    uint64_t *bytes = context;

    *bytes += datagram->size + HEADERS_SIZE;
    return false;
}

int main(int argc, char **argv)
{
    unsigned nodes = (unsigned)number_argument(argc == 2 ? argv[1] : "", "NODES");
    struct world_options options = {
        .seed = 1, .nodes = nodes, .nodes_max = nodes, .unchecked = true};
    uint64_t bytes = 0;
    struct world *world = world_create(&options);

    for (unsigned i = 0; i < nodes; i++)
        world_tell(world, i, "hello");
    world_run(world, SETTLING_MS);
    if (!world_in_step(world))
        require(GOSSIP_ERR_LIMIT, "the nodes are not in step after ten minutes");
    world_set_tap(world, count_bytes, &bytes);
    world_run(world, HOUR_MS);
    printf("{\"bytes_per_second\": %.2f}\n", (double)bytes / HOUR_SECONDS / nodes);
    world_destroy(world);
    return 0;
}
