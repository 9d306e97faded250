/* I14: after the faults each member is ready and healthy, and each former one knows its end. */
#include "tests/campaign/campaign_state.h"

#include "gossip/history/departure.h"

bool return_is_known_as_left(struct world *world, unsigned node)
{
    for (unsigned i = 0; i < world_nodes(world); i++) {
        if (world_takes_part(world, i) &&
            departure_find(world_gossip(world, i)->node, world_identity(world, node)->key) !=
                NO_AUTHOR)
            return true;
    }
    return false;
}

void return_require_told(struct world *world)
{
    for (unsigned i = 0; i < world_nodes(world); i++) {
        if (world_takes_part(world, i) && return_is_known_as_left(world, i))
            checker_report(world->checker, INVARIANT_RETURN, "n%u has left, and is not told so",
                           i + 1);
    }
}

bool return_is_ready(struct world *world)
{
    struct text reason = {0};
    bool is_ready = true;

    for (unsigned i = 0; i < world_nodes(world) && is_ready; i++)
        is_ready = !world_takes_part(world, i) || world_is_ready(world, i, &reason);
    text_clear(&reason);
    return is_ready;
}

/* Returns what is wrong with a node that is up; NULL: nothing. */
static const char *find_fault(struct campaign *campaign, unsigned node, struct text *ret_reason)
{
    struct world *world = campaign->world;
    bool is_ready = world_is_ready(world, node, ret_reason);

    if (!world_takes_part(world, node))
        return is_ready ? "is out, and says that it is ready" : NULL;
    if (!is_ready)
        return "is not ready";
    /* Only the faults of joint plans leave nothing to report: a clock that was a year ahead does.
     */
    return campaign->plan->is_joint && !world_is_healthy(world, node, ret_reason) ? "is not healthy"
                                                                                  : NULL;
}

void return_require(struct campaign *campaign)
{
    struct world *world = campaign->world;

    if (world_members_up(world) < 2)
        return; /* The last one can reach no member. */
    for (unsigned i = 0; i < world_nodes(world) && world_is_sound(world); i++) {
        struct text reason = {0};
        const char *fault =
            world_state(world, i) == WORLD_UP ? find_fault(campaign, i, &reason) : NULL;

        if (fault != NULL)
            checker_report(world->checker, INVARIANT_RETURN, "long after the faults n%u %s\n  %s",
                           i + 1, fault, reason.data == NULL ? "" : reason.data);
        text_clear(&reason);
    }
}
