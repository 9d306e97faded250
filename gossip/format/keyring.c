#include "gossip/format/keyring.h"

#include <stdlib.h>
#include <string.h>

#include "gossip/base/array.h"
#include "gossip/format/certificate.h"

void keyring_clear(struct keyring *keyring)
{
    for (size_t i = 0; i < keyring->count; i++) {
        gossip_wipe(keyring->items[i], sizeof(struct keyring_entry));
        free(keyring->items[i]);
    }
    free(keyring->items);
    *keyring = (struct keyring){};
}

uint32_t keyring_generation(const struct keyring *keyring)
{
    return keyring->count == 0 ? 0 : keyring->items[keyring->count - 1]->renewal.generation;
}

static int compare(const struct renewal *a, const struct renewal *b)
{
    if (a->generation != b->generation)
        return a->generation < b->generation ? -1 : 1;
    return memcmp(a->id, b->id, GOSSIP_HASH_SIZE);
}

struct keyring_entry *keyring_find(const struct keyring *keyring, const struct renewal *renewal)
{
    for (size_t i = 0; i < keyring->count; i++) {
        if (compare(&keyring->items[i]->renewal, renewal) == 0)
            return keyring->items[i];
    }
    return nullptr;
}

static struct keyring_entry *find_key(const struct keyring *keyring, uint32_t generation,
                                      const uint8_t *key)
{
    for (size_t i = 0; i < keyring->count; i++) {
        const struct renewal *renewal = &keyring->items[i]->renewal;

        if (renewal->generation == generation && memcmp(renewal->key, key, GOSSIP_KEY_SIZE) == 0)
            return keyring->items[i];
    }
    return nullptr;
}

bool keyring_has(const struct keyring *keyring, uint32_t generation,
                 const uint8_t key[GOSSIP_KEY_SIZE])
{
    return generation == 0 ? memcmp(keyring->cluster, key, GOSSIP_KEY_SIZE) == 0
                           : find_key(keyring, generation, key) != nullptr;
}

struct keyring_entry *keyring_parent(const struct keyring *keyring,
                                     const struct keyring_entry *entry)
{
    const struct renewal *renewal = &entry->renewal;

    return renewal->generation == 0 ? nullptr
                                    : find_key(keyring, renewal->generation - 1, renewal->signer);
}

/* Each renewal's secret reveals the one before it. Newer keys stand later in the list, so one pass
 * backwards derives all older secrets. */
static void derive_secrets(const struct gossip_crypto *crypto, struct keyring *keyring)
{
    for (size_t i = keyring->count; i-- > 0;) {
        const struct keyring_entry *child = keyring->items[i];
        struct keyring_entry *parent = child->has_secret ? keyring_parent(keyring, child) : nullptr;

        if (parent == nullptr || parent->has_secret)
            continue;
        renewal_secret_before(crypto, &child->renewal, child->secret, parent->secret);
        parent->has_secret = parent->renewal.generation == 0 ||
                             renewal_has_secret(crypto, &parent->renewal, parent->secret);
    }
}

int keyring_add(const struct gossip_crypto *crypto, struct keyring *keyring,
                const struct renewal *renewal, struct keyring_entry **ret_entry)
{
    struct keyring_entry *entry = keyring_find(keyring, renewal);
    struct keyring_entry **items;
    size_t place = keyring->count;

    if (entry != nullptr) {
        *ret_entry = entry;
        return GOSSIP_OK;
    }
    if (keyring->count > GOSSIP_RENEWALS_MAX)
        return GOSSIP_ERR_LIMIT;
    items = array_reserve(keyring->items, &keyring->capacity, keyring->count + 1,
                          sizeof(struct keyring_entry *));
    if (items == nullptr)
        return GOSSIP_ERR_NOMEM;
    keyring->items = items;
    entry = calloc(1, sizeof(*entry));
    if (entry == nullptr)
        return GOSSIP_ERR_NOMEM;
    entry->renewal = *renewal;
    for (; place > 0 && compare(&items[place - 1]->renewal, renewal) > 0; place--)
        items[place] = items[place - 1];
    items[place] = entry;
    keyring->count++;
    if (place + 1 < keyring->count)
        derive_secrets(crypto, keyring);
    *ret_entry = entry;
    return GOSSIP_OK;
}

void keyring_set_secret(const struct gossip_crypto *crypto, struct keyring *keyring,
                        struct keyring_entry *entry,
                        const uint8_t secret[GOSSIP_CLUSTER_SECRET_SIZE])
{
    memcpy(entry->secret, secret, GOSSIP_CLUSTER_SECRET_SIZE);
    entry->has_secret = true;
    derive_secrets(crypto, keyring);
}

bool keyring_verify(const struct gossip_crypto *crypto, const struct keyring *keyring,
                    uint32_t generation, const char *domain, const uint8_t *record, size_t size)
{
    if (generation == 0)
        return record_verify(crypto, domain, keyring->cluster, record, size, keyring->cluster);
    for (size_t i = 0; i < keyring->count; i++) {
        const struct renewal *renewal = &keyring->items[i]->renewal;

        if (renewal->generation == generation &&
            record_verify(crypto, domain, keyring->cluster, record, size, renewal->key))
            return true;
    }
    return false;
}

bool keyring_verify_renewal(const struct gossip_crypto *crypto, const struct keyring *keyring,
                            const struct renewal *renewal)
{
    return keyring_has(keyring, renewal->generation - 1, renewal->signer) &&
           renewal_is_signed(crypto, keyring->cluster, renewal);
}
