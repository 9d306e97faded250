/* Brings evictions and renewals to nodes that lack them. */
#include "tests/support/worlds.h"

#include <stdlib.h>
#include <string.h>

#include "cmd/lab/sim/world/world_state.h"
#include "gossip/format/archive.h"
#include "gossip/library/admin/own_records.h"
#include "gossip/library/renew.h"
#include "gossip/renewal.h"

/* The last event with a seal that a store shows. */
struct sealed {
    struct eviction_last *last;
    bool found;
};

static int note_sealed(void *context, const struct gossip_record *record)
{
    struct sealed *sealed = context;

    if (record->as.event.seal == nullptr)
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

/* The node takes the eviction in like a record from an archive. */
static void tell_eviction(struct world_node *node, const struct eviction *eviction)
{
    struct archive_block block = {.kind = ARCHIVE_RECORD,
                                  .record = {eviction->bytes, eviction->size}};
    enum gossip_verdict verdict;
    int error;

    if (!world_can_be_told(node) || node->gossip->failed < 0 || node->gossip->is_stale)
        return;
    /* A restore may have undone the renewal. The command brings it along with the key. */
    if (eviction->generation > gossip_generation(node->gossip) &&
        own_records_take_cluster(node->gossip, world_newest_key(node->world)) < 0)
        return;
    error = gossip_node_import(node->gossip->node, &block, &verdict);
    if (error < 0)
        node->gossip->failed = error; /* The next run returns this error. */
    world_wake(node->world, node);
}

bool world_evict(struct world *world, unsigned number, unsigned told, uint64_t lot)
{
    struct world_node *witness = &world->nodes[told];
    const struct gossip_identity *evicted = world->nodes[number].identity;
    struct eviction_last last[GOSSIP_EVICTION_EPOCHS_MAX];
    struct splitmix lots = {lot};
    struct signer signer = cluster_signer(world->cluster);
    struct eviction eviction = {};
    size_t count;

    if (!world_can_be_told(witness) || witness->is_observer || world_stands_still(world))
        return false;
    count = choose_last(witness, evicted->key, &lots, last);
    eviction_make(world->crypto, &signer, evicted->key, last, count, &eviction);
    world_note_eviction(world, &eviction);
    world_narrate(world, "n%u is evicted, %zu of its epochs named, and n%u is told", number + 1,
                  count, told + 1);
    tell_eviction(witness, &eviction);
    return true;
}

void world_tell_evictions_to(struct world *world, unsigned number)
{
    for (size_t i = 0; i < world->eviction_count; i++)
        tell_eviction(&world->nodes[number], &world->evictions[i]);
}

void world_tell_evictions(struct world *world)
{
    for (unsigned i = 0; i < world->count; i++)
        world_tell_evictions_to(world, i);
    /* A new node may have been told to join only nodes that are evicted by now. */
    if (world_first_member(world) > 0)
        world_tell_names(world);
}

bool world_renew_again(struct world *world, unsigned told)
{
    struct world_node *node = &world->nodes[told];

    if (!world_can_be_told(node))
        return false;
    for (size_t i = renew_count_held(node->gossip); i < world->renewed_count; i++) {
        const struct gossip_cluster *key = world->renewed[i];

        if ((i + 1 < world->renewed_count ? renew_take_earlier(node->gossip, key->renewal.bytes)
                                          : gossip_renew_cluster(node->gossip, key, true)) < 0)
            return false;
        world_wake(world, node);
    }
    return world_renew(world, told);
}
