/* What is done with the cluster's key: evictions, removals, renewals. */
#include "cmd/sim/world/world_state.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/base/allocate.h"
#include "gossip/format/archive.h"
#include "gossip/library/service.h"
#include "gossip/membership.h"
#include "gossip/renewal.h"

/* The last event with a seal that a store shows. */
struct sealed {
    struct eviction_last *last;
    bool found;
};

static int note_sealed(void *context, const struct gossip_record *record)
{
    struct sealed *sealed = context;

    if (record->as.event.seal == NULL)
        return 0;
    sealed->found = true;
    sealed->last->seq = record->as.event.seq;
    memcpy(sealed->last->hash, record->as.event.hash, GOSSIP_HASH_SIZE);
    return 0;
}

static int compare_last(const void *a, const void *b)
{
    const struct eviction_last *x = a;
    const struct eviction_last *y = b;

    return memcmp(x->epoch, y->epoch, GOSSIP_EPOCH_SIZE);
}

/* Chooses the last event that counts for each author of key, among the events that node holds. Most
 * keep all events, some lose the newest, and some are not named, so that none of their events
 * count. */
static size_t choose_last(const struct world_node *node, const uint8_t *key, struct splitmix *lots,
                          struct eviction_last ret_last[GOSSIP_EVICTION_EPOCHS_MAX])
{
    struct gossip_author author;
    size_t count = 0;

    for (uint32_t i = 0; gossip_author(node->gossip, i, &author) == GOSSIP_OK; i++) {
        struct eviction_last *last = &ret_last[count];
        struct sealed sealed = {.last = last};
        uint64_t lot = splitmix_below(lots, 8);
        uint64_t seq = author.have;

        if (memcmp(author.key, key, GOSSIP_KEY_SIZE) != 0 || author.have == 0)
            continue;
        if (lot < 2)
            seq = splitmix_between(lots, 1, author.have);
        if (lot == 2 || count == GOSSIP_EVICTION_EPOCHS_MAX)
            continue;
        /* At least one event in 64 has a seal. */
        if (node->store->ops->read(node->store, i, seq > 64 ? seq - 63 : 1, seq, note_sealed,
                                   &sealed) < 0 ||
            !sealed.found)
            continue;
        memcpy(last->epoch, author.epoch, GOSSIP_EPOCH_SIZE);
        count++;
    }
    qsort(ret_last, count, sizeof(*ret_last), compare_last);
    return count;
}

/* Whether the node is between two runs. A node that waits for its disk is in the middle of one. */
static bool can_be_told(const struct world_node *node)
{
    return node->state == WORLD_UP && !virtual_network_is_held(node->world->network, node->number);
}

/* The node takes the eviction in like a record from an archive. */
static void tell_eviction(struct world_node *node, const struct eviction *eviction)
{
    struct archive_block block = {.kind = ARCHIVE_RECORD,
                                  .record = {eviction->bytes, eviction->size}};
    enum gossip_verdict verdict;
    int error;

    if (!can_be_told(node) || node->gossip->failed < 0 || node->gossip->is_stale)
        return;
    error = gossip_node_import(node->gossip->node, &block, &verdict);
    if (error < 0)
        node->gossip->failed = error; /* The next run returns this error. */
    world_wake(node->world, node);
}

static const struct gossip_cluster *newest_key(const struct world *world)
{
    return world->renewed != NULL ? world->renewed : world->cluster;
}

static struct eviction *add_eviction(struct world *world)
{
    world->evictions = room_for(world->evictions, &world->eviction_capacity,
                                world->eviction_count + 1, sizeof(*world->evictions));
    world->stats.evictions++;
    return &world->evictions[world->eviction_count++];
}

bool world_evict(struct world *world, unsigned number, unsigned told, uint64_t lot)
{
    struct world_node *witness = &world->nodes[told];
    const struct gossip_identity *evicted = world->nodes[number].identity;
    struct eviction_last last[GOSSIP_EVICTION_EPOCHS_MAX];
    struct splitmix lots = {lot};
    struct signer signer = cluster_signer(world->cluster);
    struct eviction *eviction;
    size_t count;

    if (!can_be_told(witness) || witness->is_observer || world_stands_still(world))
        return false;
    count = choose_last(witness, evicted->key, &lots, last);
    eviction = add_eviction(world);
    eviction_make(world->crypto, &signer, evicted->key, last, count, eviction);
    if (world->checker != NULL)
        checker_evicted(world->checker, eviction->bytes, eviction->size);
    world_narrate(world, "n%u is evicted, %zu of its epochs named, and n%u is told", number + 1,
                  count, told + 1);
    tell_eviction(witness, eviction);
    return true;
}

/* Finds the eviction of key that node holds and the world does not know yet. */
static bool find_new(const struct world_node *node, const uint8_t *key,
                     struct eviction *ret_eviction)
{
    const struct gossip_node *inner = node->gossip->node;
    struct wire_arena arena;

    for (size_t i = 0; i < inner->records.count; i++) {
        const struct signed_record *record = inner->records.items[i];
        size_t known = 0;

        if (!eviction_read(inner->crypto, &arena, record->bytes, record->size, ret_eviction) ||
            !eviction_excludes(ret_eviction, inner->identity->cluster, key))
            continue;
        while (known < node->world->eviction_count &&
               memcmp(node->world->evictions[known].id, record->id, GOSSIP_HASH_SIZE) != 0)
            known++;
        if (known == node->world->eviction_count)
            return true;
    }
    return false;
}

/* Notes all records by which the node has just put key out. */
static bool note_new(struct world_node *witness, const uint8_t *key)
{
    struct world *world = witness->world;
    struct eviction eviction;
    bool is_any = false;

    for (; find_new(witness, key, &eviction); is_any = true) {
        if (world->checker != NULL)
            checker_evicted(world->checker, eviction.bytes, eviction.size);
        *add_eviction(world) = eviction;
    }
    if (is_any)
        world_wake(world, witness);
    return is_any;
}

bool world_evict_by(struct world *world, unsigned number, unsigned told)
{
    struct world_node *witness = &world->nodes[told];
    const uint8_t *key = world->nodes[number].identity->key;

    if (!can_be_told(witness) || gossip_evict(witness->gossip, key, newest_key(world)) < 0 ||
        !note_new(witness, key))
        return false;
    world_narrate(world, "n%u evicts n%u", told + 1, number + 1);
    return true;
}

bool world_remove(struct world *world, unsigned number, unsigned told, bool is_certain)
{
    struct world_node *witness = &world->nodes[told];
    const uint8_t *key = world->nodes[number].identity->key;
    struct signer signer = cluster_signer(newest_key(world));
    struct eviction *removal;

    if (can_be_told(witness) && gossip_remove(witness->gossip, key, 1, newest_key(world)) >= 0 &&
        note_new(witness, key)) {
        world_narrate(world, "n%u removes n%u", told + 1, number + 1);
        return true;
    }
    if (!is_certain || world_is_evicted(world, number))
        return false;
    removal = add_eviction(world);
    eviction_make_removal(world->crypto, &signer, key, 1, removal);
    if (world->checker != NULL)
        checker_evicted(world->checker, removal->bytes, removal->size);
    world_narrate(world, "n%u is removed, and nobody is told yet", number + 1);
    return false;
}

bool world_renew(struct world *world, unsigned told)
{
    struct world_node *node = &world->nodes[told];
    struct gossip_cluster *next = NULL;
    uint8_t seed[GOSSIP_SEED_SIZE + GOSSIP_CLUSTER_SECRET_SIZE];

    node->time.ops->random(&node->time, seed, sizeof(seed));
    if (!can_be_told(node) ||
        cluster_renew(world->crypto, newest_key(world), seed, seed + GOSSIP_SEED_SIZE, &next) < 0 ||
        gossip_renew_cluster(node->gossip, next, true) < 0) {
        gossip_cluster_destroy(next);
        return false;
    }
    gossip_cluster_destroy(world->renewed);
    world->renewed = next;
    if (world->checker != NULL)
        checker_renewed(world->checker, next->gate);
    world_wake(world, node);
    return true;
}

bool world_admit(struct world *world, unsigned number, unsigned told)
{
    struct world_node *node = &world->nodes[told];

    if (!can_be_told(node) ||
        gossip_admit(node->gossip, world->nodes[number].identity->key, newest_key(world)) < 0)
        return false;
    world_wake(world, node);
    return true;
}

bool world_is_evicted(const struct world *world, unsigned number)
{
    const struct gossip_identity *identity = world->nodes[number].identity;

    for (size_t i = 0; i < world->eviction_count; i++) {
        if (eviction_excludes(&world->evictions[i], identity->cluster, identity->key))
            return true;
    }
    return false;
}

bool world_takes_part(const struct world *world, unsigned number)
{
    return world->nodes[number].state == WORLD_UP && !world_has_left(world, number) &&
           !world_is_evicted(world, number);
}

void world_tell_evictions(struct world *world)
{
    for (unsigned i = 0; i < world->count; i++) {
        for (size_t j = 0; j < world->eviction_count; j++)
            tell_eviction(&world->nodes[i], &world->evictions[j]);
    }
    /* A new node may have been told to join only nodes that are evicted by now. */
    if (world_first_member(world) > 0)
        world_tell_names(world);
}
