#include "gossip/members/renewals.h"

#include <string.h>

#include "gossip/base/hex.h"
#include "gossip/members/revocations.h"
#include "gossip/state/outbox.h"
#include "gossip/state/pace.h"

/* The meta record's name is this and the first half of the renewal's id in hex. Its bytes are the
 * renewal, and its secret if that is known. Meta records are loaded first, so the keyring is
 * complete before any certificate is. */
static const char prefix[] = "renewal ";

constexpr int NAME_SIZE = sizeof(prefix) + 2 * (size_t)GOSSIP_ID_SIZE;
constexpr int WITH_SECRET_SIZE = RENEWAL_SIZE + GOSSIP_CLUSTER_SECRET_SIZE;

static int add(struct gossip_node *node, const struct renewal *renewal, const uint8_t *secret,
               struct keyring_entry **ret_entry)
{
    int error = keyring_add(node->crypto, &node->keyring, renewal, ret_entry);

    if (error < 0 || secret == nullptr || (*ret_entry)->has_secret)
        return error;
    keyring_set_secret(node->crypto, &node->keyring, *ret_entry, secret);
    (*ret_entry)->is_saved = false;
    return GOSSIP_OK;
}

int renewals_start(struct gossip_node *node)
{
    const struct gossip_identity *identity = node->identity;
    bool is_renewed = identity->renewal.generation > 0;
    struct renewal first = {.generation = 0};
    struct keyring_entry *entry;
    int error;

    node->keyring.cluster = identity->cluster;
    memcpy(first.key, identity->cluster, GOSSIP_KEY_SIZE);
    error = add(node, &first, is_renewed ? nullptr : identity->gate, &entry);
    return error < 0 || !is_renewed ? error : add(node, &identity->renewal, identity->gate, &entry);
}

int renewals_load_meta(struct gossip_node *node, const struct gossip_meta_record *meta)
{
    const uint8_t *secret;
    struct keyring_entry *entry;
    struct renewal renewal;
    int error;

    if (strncmp(meta->name, prefix, sizeof(prefix) - 1) != 0)
        return GOSSIP_OK;
    if (meta->bytes == nullptr || (meta->size != RENEWAL_SIZE && meta->size != WITH_SECRET_SIZE))
        return GOSSIP_ERR_DAMAGED;
    secret = meta->size == WITH_SECRET_SIZE ? meta->bytes + RENEWAL_SIZE : nullptr;
    if (!renewal_read(node->crypto, meta->bytes, RENEWAL_SIZE, &renewal) ||
        !renewal_is_signed(node->crypto, node->identity->cluster, &renewal) ||
        (secret != nullptr && !renewal_has_secret(node->crypto, &renewal, secret)))
        return GOSSIP_ERR_DAMAGED;
    error = add(node, &renewal, secret, &entry);
    if (error >= 0)
        entry->is_saved = secret != nullptr || !entry->has_secret;
    return error;
}

int renewals_load_record(struct gossip_node *node, const struct gossip_signed_record *record)
{
    const struct signed_record *added;
    struct renewal renewal;

    if (!renewal_read(node->crypto, record->bytes, record->size, &renewal) ||
        memcmp(renewal.id, record->id, GOSSIP_HASH_SIZE) != 0 ||
        keyring_find(&node->keyring, &renewal) == nullptr ||
        records_find(&node->records, renewal.id) != nullptr)
        return GOSSIP_ERR_DAMAGED;
    return records_add(&node->records, node->crypto, renewal.bytes, RENEWAL_SIZE, &added);
}

void renewals_loaded(struct gossip_node *node)
{
    struct keyring_entry *entry = keyring_find(&node->keyring, &node->identity->renewal);

    if (entry != nullptr && entry->renewal.generation > 0)
        entry->is_withheld = !entry->is_saved;
}

int renewals_release(struct gossip_node *node, uint32_t generation)
{
    bool has_any = false;

    for (size_t i = 1; i < node->keyring.count && !node->space.is_read_only; i++) {
        struct keyring_entry *entry = node->keyring.items[i];

        if (!entry->is_withheld || entry->renewal.generation > generation)
            continue;
        entry->is_withheld = entry->is_saved = false;
        has_any = true;
    }
    return has_any ? renewals_save(node) : GOSSIP_OK;
}

[[nodiscard]] static int save_entry(struct gossip_node *node, struct keyring_entry *entry)
{
    size_t size = entry->has_secret && !entry->is_withheld ? WITH_SECRET_SIZE : RENEWAL_SIZE;
    uint8_t bytes[WITH_SECRET_SIZE];
    char name[NAME_SIZE];
    int error;

    hex_write_after(prefix, entry->renewal.id, GOSSIP_ID_SIZE, name);
    memcpy(bytes, entry->renewal.bytes, RENEWAL_SIZE);
    memcpy(bytes + RENEWAL_SIZE, entry->secret, GOSSIP_CLUSTER_SECRET_SIZE);
    error = batch_save_bytes(&node->batch, name, bytes, size);
    gossip_wipe(bytes, sizeof(bytes));
    entry->is_saved = error >= 0;
    return error;
}

static bool is_in_set(const struct gossip_node *node, const struct keyring_entry *entry)
{
    return entry->renewal.generation == 0 ||
           records_find(&node->records, entry->renewal.id) != nullptr;
}

/* A renewal joins our signed records only after all earlier renewals. So an exported archive always
 * has the whole chain of keys that verifies it. */
static bool may_enter_set(const struct gossip_node *node, const struct keyring_entry *entry)
{
    const struct keyring_entry *parent = keyring_parent(&node->keyring, entry);

    return !is_in_set(node, entry) && parent != nullptr && is_in_set(node, parent);
}

static int enter_set(struct gossip_node *node, const struct renewal *renewal)
{
    const struct signed_record *record;
    int error = records_add(&node->records, node->crypto, renewal->bytes, RENEWAL_SIZE, &record);

    if (error < 0)
        return error;
    error = revocations_judge(node, record);
    return error < 0 ? error : node_save_record(node, record);
}

int renewals_save(struct gossip_node *node)
{
    int error = GOSSIP_OK;

    for (size_t i = 1; i < node->keyring.count && error >= 0; i++) {
        struct keyring_entry *entry = node->keyring.items[i];

        if (!entry->is_saved)
            error = save_entry(node, entry);
        if (error >= 0 && may_enter_set(node, entry))
            error = enter_set(node, &entry->renewal);
    }
    return error;
}

enum gossip_verdict renewals_take(struct gossip_node *node, const struct renewal *renewal,
                                  const uint8_t *secret, int *ret_error)
{
    struct keyring_entry *entry = keyring_find(&node->keyring, renewal);
    uint32_t known = keyring_generation(&node->keyring);
    int error;

    if (secret != nullptr && !renewal_has_secret(node->crypto, renewal, secret))
        return GOSSIP_DATAGRAM_FORGED;
    if (entry != nullptr && (secret == nullptr || entry->has_secret))
        return GOSSIP_DATAGRAM_DUPLICATE;
    if (node->space.is_read_only ||
        (entry == nullptr &&
         !keyring_has(&node->keyring, renewal->generation - 1, renewal->signer)))
        return GOSSIP_DATAGRAM_NO_ROOM;
    if (!renewal_is_signed(node->crypto, node->identity->cluster, renewal))
        return GOSSIP_DATAGRAM_FORGED;
    error = add(node, renewal, secret, &entry);
    if (error == GOSSIP_ERR_LIMIT)
        return GOSSIP_DATAGRAM_REFUSED;
    if (error >= 0 && secret != nullptr)
        entry->is_withheld = true;
    if (error >= 0)
        error = renewals_save(node);
    if (error >= 0 && renewal->generation > known)
        error = node_notice(node, GOSSIP_NOTICE_RENEWED, NO_PEER, (struct gossip_dot){},
                            renewal->generation);
    if (renewal->generation >= node->keyring.missed_generation)
        node->keyring.missed_generation = 0;
    node_wake(node);
    *ret_error = error;
    return error < 0 ? GOSSIP_DATAGRAM_NO_ROOM : GOSSIP_DATAGRAM_ACCEPTED;
}

int renewals_check(const struct gossip_node *node, const struct gossip_cluster *cluster)
{
    const struct keyring *keyring = &node->keyring;
    const struct renewal *renewal = &cluster->renewal;
    uint32_t current = keyring_generation(keyring);

    if (memcmp(cluster->key, node->identity->cluster, GOSSIP_KEY_SIZE) != 0)
        return GOSSIP_ERR_FOREIGN;
    if (renewal->generation == current && keyring_has(keyring, current, renewal->key))
        return GOSSIP_OK;
    return renewal->generation == current + 1 && keyring_has(keyring, current, renewal->signer)
               ? GOSSIP_OK
               : GOSSIP_ERR_RENEWED;
}

bool renewals_miss(struct gossip_node *node, uint32_t generation)
{
    if (generation == 0)
        return false;
    node->keyring.missed_generation = generation;
    for (size_t i = 0; i < node->keyring.count; i++) {
        /* We have a key of that generation. So the record is forged, unless two renewals were made
         * at once. */
        if (node->keyring.items[i]->renewal.generation == generation)
            return false;
    }
    return true;
}

uint32_t renewals_wanted(const struct gossip_node *node)
{
    const struct keyring *keyring = &node->keyring;
    uint32_t current = keyring_generation(keyring);
    uint32_t complete = 0;

    for (size_t i = 1; i < keyring->count; i++) {
        const struct keyring_entry *entry = keyring->items[i];

        if (!is_in_set(node, entry))
            return complete + (complete < entry->renewal.generation - 1);
        complete = entry->renewal.generation;
        /* We also ask for a secret that we withhold. Once we have the records of the peer that
         * tells it, we can release it. */
        if (complete == current && (!entry->has_secret || entry->is_withheld))
            return current;
    }
    return node->keyring.missed_generation > current ? current + 1
                                                     : node->keyring.missed_generation;
}

uint32_t renewals_held(const struct gossip_node *node)
{
    size_t i = node->keyring.count - 1;

    while (!is_in_set(node, node->keyring.items[i]))
        i--;
    return node->keyring.items[i]->renewal.generation;
}

void renewals_note_own(struct gossip_node *node, const struct certificate *certificate)
{
    for (size_t i = 1; i < node->keyring.count; i++) {
        struct keyring_entry *entry = node->keyring.items[i];

        if (entry->renewal.generation != certificate->generation ||
            !record_verify(node->crypto, GOSSIP_DOMAIN_CERTIFICATE, node->identity->cluster,
                           certificate->bytes, certificate->size, entry->renewal.key))
            continue;
        entry->has_certificate = true;
        memcpy(entry->certificate, certificate->id, sizeof(entry->certificate));
    }
}
