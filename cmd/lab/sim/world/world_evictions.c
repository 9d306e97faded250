/* What is done with the cluster's key: evictions, removals, renewals, invitations. */
#include "cmd/lab/sim/world/world_state.h"

#include <limits.h>
#include <string.h>

#include "cmd/lab/base/allocate.h"
#include "gossip/library/admin/admit.h"
#include "gossip/library/lifecycle.h"
#include "gossip/membership.h"
#include "gossip/renewal.h"

const struct gossip_cluster *world_newest_key(const struct world *world)
{
    return world->renewed_count > 0 ? world->renewed[world->renewed_count - 1] : world->cluster;
}

void world_note_eviction(struct world *world, const struct eviction *eviction)
{
    *ROOM_ADD(world->evictions, world->eviction_count, world->eviction_capacity) = *eviction;
    world->stats.evictions++;
    if (world->checker != nullptr)
        checker_evicted(world->checker, eviction->bytes, eviction->size);
}

static bool is_known(const struct world *world, const struct signed_record *record)
{
    for (size_t i = 0; i < world->eviction_count; i++)
        if (memcmp(world->evictions[i].id, record->id, GOSSIP_HASH_SIZE) == 0)
            return true;
    return false;
}

/* Notes all records by which a node has just put key out; with NULL, any key. */
static bool note_records(struct world *world, const struct gossip_node *inner, const uint8_t *key)
{
    struct eviction eviction;
    bool is_any = false;

    for (size_t i = 0; i < inner->records.count; i++) {
        const struct signed_record *record = inner->records.items[i];

        if (record->type == GOSSIP_SIGNED_CERTIFICATE || is_known(world, record) ||
            !eviction_read(inner->crypto, record->bytes, record->size, &eviction) ||
            (key != nullptr && !eviction_excludes(&eviction, inner->identity->cluster, key)))
            continue;
        world_note_eviction(world, &eviction);
        is_any = true;
    }
    return is_any;
}

static bool note_new(struct world_node *witness, const uint8_t *key)
{
    if (!note_records(witness->world, witness->gossip->node, key))
        return false;
    world_wake(witness->world, witness);
    return true;
}

void world_note_expired(struct world_node *node)
{
    note_records(node->world, node->gossip->node, nullptr);
}

bool world_evict_by(struct world *world, unsigned number, unsigned told)
{
    struct world_node *witness = &world->nodes[told];
    const uint8_t *key = world->nodes[number].identity->key;

    if (!world_can_be_told(witness) ||
        gossip_evict(witness->gossip, key, world_newest_key(world)) < 0 || !note_new(witness, key))
        return false;
    world_narrate(world, "n%u evicts n%u", told + 1, number + 1);
    return true;
}

bool world_remove(struct world *world, unsigned number, unsigned told, bool is_certain)
{
    struct world_node *witness = &world->nodes[told];
    const uint8_t *key = world->nodes[number].identity->key;
    struct signer signer = cluster_signer(world_newest_key(world));
    struct eviction removal = {};

    if (world_can_be_told(witness) &&
        gossip_remove(witness->gossip, key, 1, world_newest_key(world)) >= 0 &&
        note_new(witness, key)) {
        world_narrate(world, "n%u removes n%u", told + 1, number + 1);
        return true;
    }
    if (!is_certain || world_is_evicted(world, number))
        return false;
    eviction_make_removal(world->crypto, &signer, key, 1, &removal);
    world_note_eviction(world, &removal);
    world_narrate(world, "n%u is removed, and nobody is told yet", number + 1);
    return false;
}

bool world_renew(struct world *world, unsigned told)
{
    struct world_node *node = &world->nodes[told];
    struct gossip_cluster *next = nullptr;
    uint8_t seed[GOSSIP_SEED_SIZE + GOSSIP_CLUSTER_SECRET_SIZE];

    node->time.ops->random(&node->time, seed, sizeof(seed));
    if (!world_can_be_told(node) ||
        cluster_renew(world->crypto, world_newest_key(world), seed, seed + GOSSIP_SEED_SIZE,
                      &next) < 0 ||
        gossip_renew_cluster(node->gossip, next, true) < 0) {
        gossip_cluster_destroy(next);
        return false;
    }
    if (world->checker != nullptr && world->renewed_count == 0) /* Later identities lack it. */
        checker_renewed(world->checker, world->cluster->gate);
    *ROOM_ADD(world->renewed, world->renewed_count, world->renewed_capacity) = next;
    if (world->checker != nullptr)
        checker_renewed(world->checker, next->gate);
    world_wake(world, node);
    return true;
}

bool world_admit(struct world *world, unsigned number, unsigned told)
{
    struct world_node *node = &world->nodes[told];

    if (!world_can_be_told(node) ||
        gossip_admit(node->gossip, world->nodes[number].identity->key, world_newest_key(world)) < 0)
        return false;
    world_wake(world, node);
    return true;
}

void world_limit(struct world *world, unsigned number, const struct write_limit *limit)
{
    identity_limit(world->crypto, world->cluster, limit, world->nodes[number].identity);
}

static void change_identity(struct world_node *node, struct gossip_identity *identity)
{
    struct world *world = node->world;

    *ROOM_ADD(node->former, node->former_count, node->former_capacity) = node->identity;
    node->identity = identity;
    if (world->checker != nullptr)
        checker_rekeyed(world->checker, node->number, identity);
    world_narrate(world, "n%u has a new key", node->number + 1);
}

/* identity is that of guest, or takes its place on success. */
static int invite(struct world_node *guest, struct gossip_identity *identity, unsigned inviter,
                  unsigned rights)
{
    struct world *world = guest->world;
    struct world_node *node = &world->nodes[inviter];
    const struct gossip_cluster *cluster = world_newest_key(world);
    struct world_name name;
    struct grant grant;
    int error;

    if (!world_can_be_told(node))
        return GOSSIP_ERR_STOPPED;
    if (!node->has_cluster_key && admit_check(node->gossip, nullptr, rights) >= 0)
        cluster = nullptr;
    error = admit_check(node->gossip, cluster, rights);
    if (error < 0)
        return error;
    admit_grant(node->gossip, cluster, identity->key, gossip_identity_name(identity), rights,
                &guest->identity->certificate.limit, &grant);
    error = admit_take(node->gossip, cluster, &grant);
    world_wake(world, node);
    if (error < 0)
        return error;
    if (!admit_accept(world->crypto, &grant, identity))
        return GOSSIP_ERR_FORGED;
    if (identity != guest->identity) {
        identity_succeed(identity, guest->identity);
        change_identity(guest, identity);
    }
    name = world_name(inviter);
    world_keep_inviter(world, guest->number, inviter, (const char *[]){name.text}, 1);
    world_narrate(world, "n%u invites n%u", inviter + 1, guest->number + 1);
    world_run(world, 0); /* The inviter saves the certificate before it answers. */
    return GOSSIP_OK;
}

int world_invite(struct world *world, unsigned number, unsigned inviter, unsigned rights)
{
    struct world_node *guest = &world->nodes[number];

    return guest->has_run || guest->has_double ? GOSSIP_ERR_EXISTS
                                               : invite(guest, guest->identity, inviter, rights);
}

int world_join_again(struct world *world, unsigned number, unsigned inviter)
{
    struct world_node *guest = &world->nodes[number];
    struct gossip_identity *identity;
    uint8_t seed[GOSSIP_SEED_SIZE];
    int error;

    guest->time.ops->random(&guest->time, seed, sizeof(seed));
    error = identity_make(world->crypto, world->cluster, gossip_identity_name(guest->identity), 0,
                          seed, &identity);
    if (error < 0)
        return error;
    error = invite(guest, identity, inviter, guest->identity->certificate.rights);
    if (error < 0)
        gossip_identity_destroy(identity);
    return error;
}

int world_renew_node(struct world *world, unsigned number)
{
    struct world_node *node = &world->nodes[number];
    struct gossip_options options = {.size = sizeof(options),
                                     .store = &node->watched.base,
                                     .table = &node->table.base,
                                     .time = &node->time,
                                     .identity = node->identity,
                                     .crypto = world->crypto};
    struct gossip_identity *identity = nullptr;
    int error = node->state != WORLD_DOWN || node->has_double
                    ? GOSSIP_ERR_INVALID
                    : world_open_files(node, &node->store);

    if (error < 0)
        return error;
    /* The verb can open an epoch, as under a key that has never run. The checker must see that. */
    if (world_checker_of(node) != nullptr)
        error = checker_started(world->checker, number, node->store, node->disk_is);
    if (error >= 0)
        error = lifecycle_create(&options, world_twin(node), 0, 0, &node->gossip);
    if (error >= 0)
        error = gossip_renew_identity(node->gossip, world_newest_key(world), &identity);
    world_end_process(node);
    if (error < 0)
        return error;
    change_identity(node, identity);
    return GOSSIP_OK;
}

unsigned world_find_key(const struct world *world, const uint8_t key[GOSSIP_KEY_SIZE])
{
    for (unsigned i = 0; i < world->count; i++) {
        const struct world_node *node = &world->nodes[i];

        for (size_t j = 0; j <= node->former_count; j++)
            if (memcmp((j == 0 ? node->identity : node->former[j - 1])->key, key,
                       GOSSIP_KEY_SIZE) == 0)
                return i;
    }
    return UINT_MAX;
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

unsigned world_members_up(const struct world *world)
{
    unsigned count = 0;

    for (unsigned i = 0; i < world_nodes(world); i++)
        count += world_takes_part(world, i);
    return count;
}
