#include "gossip/library/admin/joins.h"

#include <stdlib.h>
#include <string.h>

#include "gossip/library/handle.h"
#include "gossip/sync/contact/dialer.h"

bool joins_are_valid(const struct gossip_address *joins, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (joins == nullptr || joins[i].port == 0)
            return false;
    }
    return true;
}

int gossip_joins_set(struct gossip *gossip, const struct gossip_address *joins, size_t count)
{
    struct gossip_address *copy;
    int error;

    if (check_usable(gossip) < 0)
        return check_usable(gossip);
    if (!joins_are_valid(joins, count))
        return GOSSIP_ERR_INVALID;
    copy = calloc(count + 1, sizeof(*copy));
    if (copy == nullptr)
        return GOSSIP_ERR_NOMEM;
    if (count > 0)
        memcpy(copy, joins, count * sizeof(*copy));
    error = dialer_configure(&gossip->node->peers, copy, count, gossip->node->now_ms,
                             gossip->options.period_ms);
    if (error < 0) {
        free(copy);
        return error;
    }
    free(gossip->joins); /* A node that is made again starts with the new ones. */
    gossip->options.joins = gossip->joins = copy;
    gossip->options.join_count = count;
    ways_restart(gossip);
    gossip->deadline_ms = 0;
    return GOSSIP_OK;
}

size_t gossip_join_count(const struct gossip *gossip)
{
    const struct peers *peers = &gossip->node->peers;
    size_t count = 0;

    for (size_t i = 0; i < peers->target_count; i++)
        count += peers->targets[i].configured;
    return count;
}

static enum gossip_join_state state_of(const struct peers *peers, const struct target *target)
{
    if (target->is_self)
        return GOSSIP_JOIN_SELF;
    if (target->peer != NO_PEER && peers->items[target->peer]->state == GOSSIP_PEER_ALIVE)
        return GOSSIP_JOIN_ANSWERED;
    return target->is_foreign ? GOSSIP_JOIN_FOREIGN : GOSSIP_JOIN_TRIED;
}

int gossip_join(const struct gossip *gossip, size_t index, struct gossip_join *ret_join)
{
    const struct peers *peers = &gossip->node->peers;

    for (size_t i = 0; i < peers->target_count; i++) {
        const struct target *target = &peers->targets[i];

        if (!target->configured || index-- > 0)
            continue;
        *ret_join = (struct gossip_join){
            .address = target->address, .state = state_of(peers, target), .hellos = target->tries};
        return GOSSIP_OK;
    }
    return GOSSIP_ERR_NOT_FOUND;
}
