/* I13 and I14 in a calm cluster: a death after a stall is noticed, and two nodes that have swapped
 * their addresses find each other. */
#include "gossip/state/rtt.h"
#include "tests/campaign/campaign_state.h"

#include <inttypes.h>
#include <limits.h>

#include "gossip/base/least.h"
#include "gossip/library/handle.h"
#include "gossip/members/presence.h"
#include "tests/support/worlds.h"

constexpr int SETTLE_MS = 300 * SECOND_MS;
constexpr int LOOK_MS = 500;
constexpr int PATH_MS = 120 * SECOND_MS;
constexpr int PROBE_MS = 22 * SECOND_MS; /* The usual probe period, with its jitter. */
constexpr int PATIENCE_MS = 400;         /* For an answer on the links of a calm cluster. */
/* The watcher's misses of a peer that was hard to hear, the time for its witnesses, and the
 * misses of a node that it has told. Each of the three grows with the loss that a node saw. */
constexpr int WAITS = 6 + 2 + 2;

static bool hears(struct world *world, unsigned node, unsigned other)
{
    const struct peers *peers = &world_gossip(world, node)->node->peers;
    uint32_t number = peers_find_key(peers, world_identity(world, other)->key);

    return number != NO_PEER && peers->items[number]->state == GOSSIP_PEER_ALIVE;
}

/* The first member that hears other, or UINT_MAX. */
static unsigned find_hearer(struct world *world, unsigned other)
{
    for (unsigned i = 0; i < world_nodes(world); i++) {
        if (i != other && world_takes_part(world, i) && hears(world, i, other))
            return i;
    }
    return UINT_MAX;
}

/* Draws a member that no node joins, and that hears the first node. UINT_MAX: there is none. */
static unsigned draw_member(struct campaign *campaign, unsigned but)
{
    struct world *world = campaign->world;
    unsigned start = (unsigned)splitmix_below(&campaign->lots, world_nodes(world));

    for (unsigned i = 0; i < world_nodes(world); i++) {
        unsigned node = (start + i) % world_nodes(world);

        if (node >= JOINS && node != but && world_takes_part(world, node) && hears(world, node, 0))
            return node;
    }
    return UINT_MAX;
}

/* The longest that any member waits for an answer of other. It remembers a line that was slow. */
static uint64_t patience_for(struct world *world, unsigned other)
{
    uint64_t most_ms = PATIENCE_MS;

    for (unsigned i = 0; i < world_nodes(world); i++) {
        if (i != other && world_takes_part(world, i) && hears(world, i, other)) {
            const struct peers *peers = &world_gossip(world, i)->node->peers;
            uint32_t number = peers_find_key(peers, world_identity(world, other)->key);

            most_ms = most(most_ms, peer_patience(peers->items[number]));
        }
    }
    return most_ms;
}

static uint64_t notice_ms(struct world *world, uint64_t patience_ms)
{
    uint64_t most_ms = 0;

    for (unsigned i = 0; i < world_nodes(world); i++) {
        const struct gossip_node *node =
            world_takes_part(world, i) ? world_gossip(world, i)->node : nullptr;

        if (node != nullptr)
            most_ms = most(most_ms, (WAITS + 3 * (uint64_t)presence_extra_tries(node)) *
                                        most(node->options.period_ms, patience_ms));
    }
    return PROBE_MS + most_ms;
}

static void stall_and_kill(struct campaign *campaign, unsigned node)
{
    struct world *world = campaign->world;
    uint64_t patience_ms = patience_for(world, node); /* The stall must not add to it. */
    uint64_t bound_ms;

    world_pause(world, node);
    world_run(world, splitmix_between(&campaign->lots, 2, 60) * SECOND_MS);
    world_resume(world, node);
    world_run(world, splitmix_between(&campaign->lots, 1, 10) * SECOND_MS);
    world_kill(world, node, VIRTUAL_DAMAGE_NONE);
    bound_ms = notice_ms(world, patience_ms);
    for (uint64_t ms = 0; ms < bound_ms && find_hearer(world, node) != UINT_MAX; ms += LOOK_MS)
        world_run(world, LOOK_MS);
    if (find_hearer(world, node) != UINT_MAX)
        checker_report(world->checker, INVARIANT_HEALTH,
                       "n%u has stalled and died, and n%u calls it alive after %" PRIu64 " ms",
                       node + 1, find_hearer(world, node) + 1, bound_ms);
    world_start(world, node);
    campaign->coverage.stalled_deaths++;
}

/* Their path is cut at first, so that their introduction fails. */
static void swap_addresses(struct campaign *campaign, unsigned a, unsigned b)
{
    struct world *world = campaign->world;
    struct gossip_address address = world->nodes[a].address;

    world_stop(world, a);
    world_stop(world, b);
    world->nodes[a].address = world->nodes[b].address;
    world->nodes[b].address = address;
    world_cut(world, a, b);
    world_cut(world, b, a);
    world_start(world, a);
    world_start(world, b);
    world_run(world, splitmix_between(&campaign->lots, 0, 200) * SECOND_MS);
    world_heal(world);
    for (unsigned ms = 0; ms < PATH_MS && !hears(world, a, b); ms += LOOK_MS)
        world_run(world, LOOK_MS);
    if (!hears(world, a, b))
        checker_report(world->checker, INVARIANT_RETURN,
                       "n%u and n%u have swapped their addresses, and do not meet", a + 1, b + 1);
    campaign->coverage.swaps++;
}

void outage_require_bounds(struct campaign *campaign)
{
    struct world *world = campaign->world;
    unsigned first;
    unsigned second;

    world_run(world, SETTLE_MS);
    first = world_takes_part(world, 0) ? draw_member(campaign, UINT_MAX) : UINT_MAX;
    if (first == UINT_MAX)
        return;
    second = draw_member(campaign, first);
    if (second != UINT_MAX && hears(world, first, second) &&
        splitmix_below(&campaign->lots, 2) == 0)
        swap_addresses(campaign, first, second);
    else
        stall_and_kill(campaign, first);
}
