/* Limited members in a joint campaign: honest ones, and a rogue. */
#include "tests/campaign/campaign_state.h"

#include "gossip/base/least.h"
#include "gossip/membership.h"
#include "tests/campaign/rogue_state.h"
#include "tests/support/worlds.h"

/* Three of world_key() begin with each of these. */
static const struct write_limit limits[] = {{true, "k0"}, {true, "k0"}, {true, "k1"}, {true, "k1"},
                                            {true, ""},   {false, ""},  {false, ""}};

constexpr int KEYS_LEAST = 7;
constexpr int LIMITED = 5;
constexpr int DRAWN = sizeof(limits) / sizeof(limits[0]);

void plan_limited(struct plan *plan, uint64_t seed)
{
    struct splitmix lots = {seed ^ UINT64_C(0x6c696d6974)};
    struct action action = {.kind = ACTION_WRONG,
                            .wrongs = {.size = 20, .events_max = 64, .epochs_max = 12}};

    plan->has_limits = true;
    plan->options.rogue = &rogue_ops;
    plan->options.keys = (unsigned)most(plan->options.keys, KEYS_LEAST);
    action.at_ms = splitmix_below(&lots, plan->wild_ms / 2);
    action.wrongs.every_ms = (uint32_t)splitmix_between(&lots, 200, 1500);
    action.wrongs.kinds =
        1U << WRONG_EVENTS | 1U << WRONG_EPOCHS | 1U << WRONG_RECEIPTS | 1U << WRONG_FLOORS;
    if (splitmix_below(&lots, 2) == 0)
        action.wrongs.kinds |= 1U << WRONG_SEALS;
    if (seed % 8 == 1) { /* It promises events, before the cluster has met. */
        action.wrongs.kinds |= 1U << WRONG_CLAIMS;
        action.at_ms = 0;
    }
    plan_add(plan, &action);
    plan_sort(plan);
}

/* A member that needs a floor must reach an unlimited one, so parents stay unlimited. */
void limits_draw(struct campaign *campaign, unsigned node)
{
    const struct plan *plan = campaign->plan;
    struct splitmix lots = {plan->options.seed + node};

    if (!plan->has_limits)
        return;
    if (node == 0)
        rogue_limit(campaign->world, &limits[splitmix_below(&lots, LIMITED)]);
    else if (node > layout_parent(plan->layout, plan->options.nodes - 1))
        world_limit(campaign->world, node, &limits[splitmix_below(&lots, DRAWN)]);
}

static int evict_rogue(struct world *world, unsigned node)
{
    return gossip_evict(world_gossip(world, node), world->rogue->identity->key,
                        world_newest_key(world));
}

/* Only once the others have agreed in spite of it. It has overstepped, or is unheard by now. */
bool limits_evict_liar(struct campaign *campaign, unsigned node)
{
    struct world *world = campaign->world;
    bool has_renewed;
    int error;

    if (!campaign->plan->has_limits || campaign->wrongs.kinds != 0)
        return false;
    error = evict_rogue(world, node);
    /* The command says so: a restore has undone renewals. */
    has_renewed = error == GOSSIP_ERR_RENEWED && world_renew_again(world, node);
    if (has_renewed)
        error = evict_rogue(world, node);
    if (error < 0)
        return has_renewed; /* A renewal is a step too, and must spread before the next one. */
    world_note_expired(&world->nodes[node]);
    return true;
}

/* Only if an unlimited member has lost events, which it may have confirmed before. */
bool limits_take_floor(struct campaign *campaign, unsigned node)
{
    struct world *world = campaign->world;
    struct gossip *gossip = world_gossip(world, node);
    bool has_loss = false;

    if (!campaign->plan->has_limits || world_identity(world, node)->certificate.limit.is_set)
        return false;
    for (unsigned i = 0; i < world->count; i++)
        has_loss |= !world_identity(world, i)->certificate.limit.is_set &&
                    (world->checker->nodes[i].was_set_back || !world_takes_part(world, i));
    for (unsigned i = 0; i < world->count && has_loss; i++) {
        if (world_identity(world, i)->certificate.limit.is_set &&
            gossip_take_floor(gossip, world_identity(world, i)->key) >= 0)
            return true;
    }
    return false;
}
