#include "gossip/format/eviction.h"

#include <assert.h>
#include <string.h>

#include "gossip/gossip.h"

enum { BODY_MAX = EVICTION_MAX - 1 - GOSSIP_SIGNATURE_SIZE };
_Static_assert((int)EVICTION_MAX <= (int)GOSSIP_RECORD_MAX, "the longest is a record");

void eviction_make(const struct gossip_crypto *crypto, const struct signer *signer,
                   const uint8_t key[GOSSIP_KEY_SIZE], const struct eviction_last *last,
                   size_t last_count, struct eviction *ret_eviction)
{
    const uint8_t *issuer = signer->issuer;
    struct wire_eviction message = {
        .key = key, .last_count = last_count, .issuer = issuer, .generation = signer->generation};
    struct eviction eviction = {
        .last_count = last_count, .has_issuer = issuer != NULL, .generation = signer->generation};
    size_t body_size;

    assert(last_count <= GOSSIP_EVICTION_EPOCHS_MAX);
    memcpy(eviction.key, key, GOSSIP_KEY_SIZE);
    for (size_t i = 0; i < last_count; i++) {
        eviction.last[i] = last[i];
        message.last[i] = (struct wire_last_event){last[i].epoch, last[i].seq, last[i].hash};
    }
    if (issuer != NULL)
        memcpy(eviction.issuer, issuer, GOSSIP_KEY_SIZE);

    eviction.bytes[0] = GOSSIP_SIGNED_EVICTION;
    body_size = wire_encode_eviction(&message, eviction.bytes + 1, BODY_MAX);
    assert(body_size > 0);
    eviction.size = record_sign(crypto, GOSSIP_DOMAIN_EVICTION, signer->cluster, eviction.bytes,
                                body_size, signer->secret);
    record_id(crypto, eviction.bytes, eviction.size, eviction.id);
    *ret_eviction = eviction;
}

bool eviction_read(const struct gossip_crypto *crypto, struct wire_arena *arena,
                   const uint8_t *bytes, size_t size, struct eviction *ret_eviction)
{
    struct wire_eviction message;
    struct eviction eviction = {0};

    if (size <= 1 + GOSSIP_SIGNATURE_SIZE || size > EVICTION_MAX ||
        bytes[0] != GOSSIP_SIGNED_EVICTION)
        return false;
    if (!wire_decode_eviction(arena, bytes + 1, size - 1 - GOSSIP_SIGNATURE_SIZE, &message))
        return false;
    memcpy(eviction.key, message.key, GOSSIP_KEY_SIZE);
    eviction.last_count = message.last_count;
    eviction.generation = message.generation;
    for (size_t i = 0; i < message.last_count; i++) {
        memcpy(eviction.last[i].epoch, message.last[i].epoch, GOSSIP_EPOCH_SIZE);
        eviction.last[i].seq = message.last[i].seq;
        memcpy(eviction.last[i].hash, message.last[i].hash, GOSSIP_HASH_SIZE);
    }
    eviction.has_issuer = message.issuer != NULL;
    if (message.issuer != NULL)
        memcpy(eviction.issuer, message.issuer, GOSSIP_KEY_SIZE);
    memcpy(eviction.bytes, bytes, size);
    eviction.size = size;
    record_id(crypto, bytes, size, eviction.id);
    *ret_eviction = eviction;
    return true;
}

bool eviction_verify(const struct gossip_crypto *crypto, const struct keyring *keyring,
                     const struct eviction *eviction, const struct certificate *issuer)
{
    if (!eviction->has_issuer)
        return keyring_verify(crypto, keyring, eviction->generation, GOSSIP_DOMAIN_EVICTION,
                              eviction->bytes, eviction->size);
    /* certificate_verify() with NULL accepts issuer only if a key of the cluster has signed it. */
    return issuer != NULL && (issuer->rights & GOSSIP_RIGHT_EVICT) &&
           memcmp(issuer->key, eviction->issuer, GOSSIP_KEY_SIZE) == 0 &&
           certificate_verify(crypto, keyring, issuer, NULL) &&
           record_verify(crypto, GOSSIP_DOMAIN_EVICTION, keyring->cluster, eviction->bytes,
                         eviction->size, issuer->key);
}

uint64_t eviction_cut(const struct eviction *eviction, const uint8_t epoch[GOSSIP_EPOCH_SIZE])
{
    for (size_t i = 0; i < eviction->last_count; i++)
        if (memcmp(eviction->last[i].epoch, epoch, GOSSIP_EPOCH_SIZE) == 0)
            return eviction->last[i].seq + 1;
    return 1;
}
