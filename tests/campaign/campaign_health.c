#include "tests/campaign/campaign_health.h"

#include <stdlib.h>
#include <string.h>

#include "cmd/sim/world/world_state.h"
#include "gossip/membership.h"

enum { HOUR_MS = 3600000 };

/* What node says of other; -1: nothing. A rogue can claim anything, and a clone speaks for its
 * original. */
static int progress_of(struct world *world, unsigned node, unsigned other)
{
    struct gossip_member member = {.size = sizeof(member)};
    struct gossip_health health = {.size = sizeof(health)};
    struct gossip *gossip = world_gossip(world, node);

    if (!world_takes_part(world, node) || world->rogue != NULL || world->stats.clones > 0)
        return -1;
    for (size_t i = 0; gossip_member_get(gossip, i, &member) == GOSSIP_OK; i++) {
        if (memcmp(member.key, gossip_identity_key(world_identity(world, other)),
                   GOSSIP_KEY_SIZE) == 0)
            return gossip_health(gossip, i, &health) == GOSSIP_OK ? (int)health.progress : -1;
    }
    return -1;
}

void health_run(struct world *world, uint64_t ms)
{
    unsigned count = world_nodes(world);
    bool *was_down = calloc(count, sizeof(*was_down));

    if (was_down == NULL)
        abort();
    for (unsigned i = 0; i < count; i++)
        was_down[i] = world_state(world, i) == WORLD_DOWN;
    world_run(world, ms);
    for (unsigned i = 0; i < count * count && ms >= HOUR_MS && world_is_sound(world); i++) {
        unsigned node = i / count;
        unsigned other = i % count;
        int said = was_down[other] || world->nodes[node].part != world->nodes[other].part
                       ? progress_of(world, node, other)
                       : -1;

        if (said >= 0 && said != GOSSIP_PROGRESS_UNHEARD)
            checker_report(world_checker(world), INVARIANT_HEALTH,
                           "n%u does not say that n%u is unheard, after an hour", node + 1,
                           other + 1);
    }
    free(was_down);
}

void health_require_sound(struct world *world)
{
    unsigned count = world_nodes(world);

    for (unsigned i = 0; i < count * count && world_is_sound(world); i++) {
        unsigned node = i / count;
        unsigned other = i % count;
        int said = world_takes_part(world, other) ? progress_of(world, node, other) : -1;

        /* The last node that is up rightly says that it hears nobody. */
        if (said >= GOSSIP_PROGRESS_BEHIND && (node != other || said != GOSSIP_PROGRESS_UNHEARD))
            checker_report(world_checker(world), INVARIANT_HEALTH,
                           "n%u judges n%u as %d, and all is sound", node + 1, other + 1, said);
    }
}
