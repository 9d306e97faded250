/* I14: after the faults each member is ready and healthy, and each former one knows its end. */
#include "tests/campaign/campaign_state.h"

#include <limits.h>
#include <stdlib.h>

#include "cmd/lab/base/allocate.h"
#include "gossip/history/departure.h"
#include "gossip/library/handle.h"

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
    struct text reason = {};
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
        return is_ready ? "is out, and says that it is ready" : nullptr;
    if (!is_ready)
        return "is not ready";
    /* Only the faults of joint plans leave nothing to report: a clock that was a year ahead does.
     */
    return campaign->plan->is_joint && !world_is_healthy(world, node, ret_reason) ? "is not healthy"
                                                                                  : nullptr;
}

void return_require(struct campaign *campaign)
{
    struct world *world = campaign->world;

    if (world_members_up(world) < 2)
        return; /* The last one can reach no member. */
    for (unsigned i = 0; i < world_nodes(world) && world_is_sound(world); i++) {
        struct text reason = {};
        const char *fault =
            world_state(world, i) == WORLD_UP ? find_fault(campaign, i, &reason) : nullptr;

        if (fault != nullptr)
            checker_report(world->checker, INVARIANT_RETURN, "long after the faults n%u %s\n  %s",
                           i + 1, fault, reason.data == nullptr ? "" : reason.data);
        text_clear(&reason);
    }
}

enum way_back { BY_NAME, BY_OTHER_ADDRESS, BY_LAN, WAYS_BACK };
constexpr int SETTLE_MS = 120000;
constexpr int FIND_MS = 1800000;
constexpr int LOOK_MS = 5000;

/* Stops a node, and takes all from it that leads to its parent, except for this way. */
static void leave_one_way(struct campaign *campaign, unsigned node, enum way_back way)
{
    struct world *world = campaign->world;
    unsigned parent = campaign->layout.parents[node];
    struct gossip_address addresses[] = {world_address(world, parent),
                                         world_next_address(world, parent)};
    struct world_name name = world_name(parent);
    char texts[2][GOSSIP_ADDRESS_TEXT_MAX];

    gossip_address_to_text(&addresses[0], texts[0]);
    gossip_address_to_text(&addresses[1], texts[1]);
    world_stop(world, node);
    world_point_name(world, node, &node, 1);
    world_keep_inviter(world, node, parent,
                       (const char *[]){texts[0], way == BY_NAME ? name.text : texts[1]},
                       parent == node  ? 0
                       : way == BY_LAN ? 1
                                       : 2);
    operator_configure(campaign, node, false, way == BY_LAN ? "join =\nlan = true\n" : "join =\n");
    if (way == BY_LAN)
        world_set_nat(world, node, 0); /* There is none within a local network. */
}

/* Returns the first member that does not hear its parent at its present address, or UINT_MAX. */
static unsigned find_lost(struct campaign *campaign)
{
    struct world *world = campaign->world;

    for (unsigned i = 0; i < world_nodes(world); i++) {
        unsigned parent = campaign->layout.parents[i];
        const struct peers *peers;
        uint32_t number;

        if (parent == i || !world_takes_part(world, i) || !world_takes_part(world, parent))
            continue;
        peers = &world_gossip(world, i)->node->peers;
        number = peers_find_key(peers, world_identity(world, parent)->key);
        if (number == NO_PEER || peers->items[number]->state != GOSSIP_PEER_ALIVE ||
            peers->items[number]->address.ip[13] != world_address(world, parent).ip[13])
            return i;
    }
    return UINT_MAX;
}

void return_move_all(struct campaign *campaign)
{
    static const char *const words[WAYS_BACK] = {"a name", "another address", "--lan"};
    struct world *world = campaign->world;
    enum way_back way = (enum way_back)splitmix_between(&campaign->lots, 0, WAYS_BACK - 1);
    bool loses_power = splitmix_between(&campaign->lots, 0, 1) == 1;
    bool *moves = room_new(world_nodes(world) * sizeof(*moves));

    for (unsigned i = 0; i < world_nodes(world); i++) {
        moves[i] = world_takes_part(world, i) && world->nodes[i].server != nullptr;
        if (!moves[i])
            continue;
        leave_one_way(campaign, i, way);
        world_start(world, i);
    }
    world_run(world, SETTLE_MS);
    for (unsigned i = 0; i < world_nodes(world); i++) {
        if (moves[i] && loses_power)
            world_kill(world, i, VIRTUAL_DAMAGE_NONE);
        if (moves[i])
            world_relocate(world, i);
    }
    for (unsigned i = 0; i < world_nodes(world) && loses_power; i++) {
        if (moves[i])
            world_start(world, i);
    }
    for (unsigned ms = 0; ms < FIND_MS && find_lost(campaign) != UINT_MAX; ms += LOOK_MS)
        world_run(world, LOOK_MS);
    if (find_lost(campaign) != UINT_MAX)
        checker_report(world->checker, INVARIANT_RETURN,
                       "all have moved, and n%u does not find its parent by %s",
                       find_lost(campaign) + 1, words[way]);
    campaign->coverage.moved_all++;
    free(moves);
}
