#include "gossip/state/targets.h"

#include <string.h>

#include "gossip/base/array.h"

struct target *targets_find(struct peers *peers, const struct gossip_address *address)
{
    for (size_t i = 0; i < peers->target_count; i++) {
        if (address_equal(&peers->targets[i].address, address))
            return &peers->targets[i];
    }
    return nullptr;
}

/* Of the addresses that were only heard of and got a hello, the one that left the most hellos
 * unanswered; NULL if there is none. */
static struct target *targets_hopeless(struct peers *peers)
{
    struct target *hopeless = nullptr;

    for (size_t i = 0; i < peers->target_count; i++) {
        struct target *target = &peers->targets[i];

        if (!target->configured && !target->kept && target->tries > 0 &&
            (hopeless == nullptr || target->tries > hopeless->tries))
            hopeless = target;
    }
    return hopeless;
}

/* A member that has left needs no greeting, so its address only stays while there is room. */
static bool drop_departed(struct peers *peers)
{
    for (struct target *target = peers->targets; target < peers->targets + peers->target_count;
         target++) {
        if (target_rests(peers, target) && !target->configured &&
            peers->items[target->peer]->has_left) {
            targets_remove(peers, target);
            return true;
        }
    }
    return false;
}

void targets_make_room(struct peers *peers)
{
    struct target *target = nullptr;

    if (peers->target_count == TARGETS_MAX && !drop_departed(peers))
        target = targets_hopeless(peers);
    if (target != nullptr)
        targets_remove(peers, target);
}

static int targets_reserve(struct peers *peers, size_t count)
{
    struct target *targets =
        array_reserve(peers->targets, &peers->target_capacity, count, sizeof(*targets));

    if (targets == nullptr)
        return GOSSIP_ERR_NOMEM;
    peers->targets = targets;
    return GOSSIP_OK;
}

int targets_add(struct peers *peers, const struct gossip_address *address, uint32_t peer,
                uint64_t due_ms, uint64_t interval_ms, struct target **ret_target)
{
    struct target *target = targets_find(peers, address);

    if (target != nullptr) {
        if (peer != NO_PEER)
            target->peer = peer;
        targets_stir(peers);
        *ret_target = target;
        return GOSSIP_OK;
    }
    if (peers->target_count == TARGETS_MAX && !drop_departed(peers))
        return GOSSIP_ERR_LIMIT;
    if (targets_reserve(peers, peers->target_count + 1) < 0)
        return GOSSIP_ERR_NOMEM;
    target = &peers->targets[peers->target_count++];
    *target = (struct target){
        .address = *address, .peer = peer, .due_ms = due_ms, .interval_ms = interval_ms};
    targets_stir(peers);
    *ret_target = target;
    return GOSSIP_OK;
}

void targets_remove(struct peers *peers, struct target *target)
{
    size_t index = (size_t)(target - peers->targets);

    memmove(target, target + 1, (peers->target_count - index - 1) * sizeof(*target));
    peers->target_count--;
}

void targets_hand_over(struct peers *peers, uint32_t gone)
{
    for (size_t i = 0; i < peers->target_count; i++) {
        struct target *target = &peers->targets[i];

        for (uint32_t j = 0; j < peers->count && target->kept && target->peer == gone; j++) {
            const struct peer *heir = peers->items[j];

            if (heir->end == nullptr && !heir->has_left &&
                address_equal(&heir->address, &target->address))
                target->peer = j;
        }
    }
    targets_stir(peers);
}

bool target_is_spent(const struct target *target)
{
    return !target->configured && !target->kept && target->tries >= GOSSIP_HELLOS_TOLD;
}

static bool is_among(const struct gossip_address *addresses, size_t count,
                     const struct gossip_address *address)
{
    for (size_t i = 0; i < count; i++) {
        if (address_equal(&addresses[i], address))
            return true;
    }
    return false;
}

/* Whether a target may be removed for an address that is being configured: either it was only heard
 * of, or the peer there is alive and gets a new target when it falls silent. */
static bool may_give_way(const struct peers *peers, const struct target *target,
                         const struct gossip_address *addresses, size_t count)
{
    return (!target->kept || target_rests(peers, target)) &&
           !is_among(addresses, count, &target->address);
}

/* Makes room for more targets. If there is none: LIMIT, and nothing has changed. */
static int give_way(struct peers *peers, size_t more, const struct gossip_address *addresses,
                    size_t count)
{
    size_t excess =
        peers->target_count + more > TARGETS_MAX ? peers->target_count + more - TARGETS_MAX : 0;
    size_t found = 0;

    for (size_t i = 0; i < peers->target_count; i++)
        found += may_give_way(peers, &peers->targets[i], addresses, count);
    if (found < excess)
        return GOSSIP_ERR_LIMIT;
    for (size_t i = peers->target_count; i > 0 && excess > 0; i--) {
        if (!may_give_way(peers, &peers->targets[i - 1], addresses, count))
            continue;
        targets_remove(peers, &peers->targets[i - 1]);
        excess--;
    }
    return GOSSIP_OK;
}

int targets_make_room_for(struct peers *peers, const struct gossip_address *addresses, size_t count)
{
    size_t more = 0;
    int error;

    for (size_t i = 0; i < count; i++)
        more +=
            targets_find(peers, &addresses[i]) == nullptr && !is_among(addresses, i, &addresses[i]);
    if (more > TARGETS_MAX)
        return GOSSIP_ERR_LIMIT;
    error = targets_reserve(peers, peers->target_count + more);
    return error < 0 ? error : give_way(peers, more, addresses, count);
}

bool target_is_among(const struct target *target, const struct gossip_address *addresses,
                     size_t count)
{
    return is_among(addresses, count, &target->address);
}

void target_set_peer(struct peers *peers, struct target *target, uint32_t peer)
{
    target->peer = peer;
    targets_stir(peers);
}

bool target_rests(const struct peers *peers, const struct target *target)
{
    return !target->urgent && target->once == nullptr && target->peer != NO_PEER &&
           (peers->items[target->peer]->state == GOSSIP_PEER_ALIVE ||
            (peers->items[target->peer]->has_left && !target->configured));
}
