/* Whether the nodes of a world agree. */
#include "cmd/lab/sim/world/world_state.h"
#include "gossip/library/read.h"

#include <string.h>

/* Whether all agree is asked after every step. A node that did not agree is asked first the next
 * time: mostly it still does not. */

static bool has_events(const struct world *world, unsigned node)
{
    return world_takes_part(world, node) && !world->nodes[node].is_observer;
}

bool world_agrees(struct world *world)
{
    unsigned first = 0;

    if (world->checker == nullptr)
        return true;
    while (first < world->count && !has_events(world, first))
        first++;
    for (unsigned i = 0; i < world->count; i++) {
        unsigned node = (world->last_apart + i) % world->count;

        if (!has_events(world, node) ||
            checker_agree(world->checker, (const unsigned[]){first, node}, 2))
            continue;
        world->last_apart = node;
        return false;
    }
    return true;
}

bool world_is_retired(const struct world *world, unsigned node)
{
    return world->nodes[node].is_retired;
}

/* What the root of a digest covers, before it is keyed. */
struct fingerprint {
    uint8_t trie[GOSSIP_HASH_SIZE];
    uint8_t set[GOSSIP_HASH_SIZE];
};

static void take_fingerprint(const struct world_node *node, struct fingerprint *ret_fingerprint)
{
    const struct gossip_node *inner = node->gossip->node;

    digest_trie(&inner->authors, inner->crypto, ret_fingerprint->trie);
    memcpy(ret_fingerprint->set, inner->records.hash, GOSSIP_HASH_SIZE);
}

/* Whether the last exchange with at least one alive peer found no difference. */
static bool knows_itself_in_step(const struct world_node *node)
{
    for (size_t i = 0; i < gossip_peer_count(node->gossip); i++) {
        struct gossip_peer peer;

        if (host_peer(node->gossip, i, &peer) == GOSSIP_OK && peer.state == GOSSIP_PEER_ALIVE &&
            peer.in_step)
            return true;
    }
    return false;
}

static bool all_know_themselves_in_step(struct world *world)
{
    for (unsigned i = 0; i < world->count; i++) {
        unsigned node = (world->last_behind + i) % world->count;

        if (!world_takes_part(world, node) || knows_itself_in_step(&world->nodes[node]))
            continue;
        world->last_behind = node;
        return false;
    }
    return true;
}

bool world_in_step(struct world *world)
{
    struct fingerprint first;
    unsigned up = world_members_up(world);

    if ((up > 1 && !all_know_themselves_in_step(world)) || !world_agrees(world))
        return false;
    for (unsigned i = 0, seen = 0; i < world->count; i++) {
        struct fingerprint own;

        if (!world_takes_part(world, i))
            continue;
        take_fingerprint(&world->nodes[i], seen++ == 0 ? &first : &own);
        if (seen > 1 && memcmp(&own, &first, sizeof(own)) != 0)
            return false;
    }
    return true;
}
