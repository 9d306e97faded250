/* Evictions with the cluster's key. */
#include "cmd/sim/world/world_state.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/base/allocate.h"
#include "gossip/format/archive.h"
#include "gossip/library/service.h"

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
            memcmp(ret_eviction->key, key, GOSSIP_KEY_SIZE) != 0)
            continue;
        while (known < node->world->eviction_count &&
               memcmp(node->world->evictions[known].id, record->id, GOSSIP_HASH_SIZE) != 0)
            known++;
        if (known == node->world->eviction_count)
            return true;
    }
    return false;
}

bool world_evict_by(struct world *world, unsigned number, unsigned told)
{
    struct world_node *witness = &world->nodes[told];
    const uint8_t *key = world->nodes[number].identity->key;
    struct eviction eviction;

    if (!can_be_told(witness) || gossip_evict(witness->gossip, key, world->cluster) < 0 ||
        !find_new(witness, key, &eviction))
        return false;
    if (world->checker != NULL)
        checker_evicted(world->checker, eviction.bytes, eviction.size);
    *add_eviction(world) = eviction;
    world_narrate(world, "n%u evicts n%u", told + 1, number + 1);
    world_wake(world, witness);
    return true;
}

bool world_is_evicted(const struct world *world, unsigned number)
{
    for (size_t i = 0; i < world->eviction_count; i++) {
        if (memcmp(world->evictions[i].key, world->nodes[number].identity->key, GOSSIP_KEY_SIZE) ==
            0)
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
