#include "gossip/format/eviction.h"

#include <assert.h>
#include <string.h>

#include "gossip/gossip.h"

constexpr int BODY_MAX = EVICTION_MAX - 1 - GOSSIP_SIGNATURE_SIZE;
static_assert(EVICTION_MAX <= GOSSIP_RECORD_MAX, "the longest is a record");

static void make(const struct gossip_crypto *crypto, const struct signer *signer,
                 struct wire_eviction *message, const struct eviction_last *last,
                 struct eviction *ret_eviction)
{
    uint8_t bytes[EVICTION_MAX] = {GOSSIP_SIGNED_EVICTION};
    size_t size;
    bool is_read;

    assert(message->last_count <= GOSSIP_EVICTION_EPOCHS_MAX);
    message->issuer = signer->issuer;
    message->generation = signer->generation;
    for (size_t i = 0; i < message->last_count; i++)
        message->last[i] = (struct wire_last_event){last[i].epoch, last[i].seq, last[i].hash};
    size = wire_encode_eviction(message, bytes + 1, BODY_MAX);
    assert(size > 0);
    size =
        record_sign(crypto, GOSSIP_DOMAIN_EVICTION, signer->cluster, bytes, size, signer->secret);
    is_read = eviction_read(crypto, bytes, size, ret_eviction);
    assert(is_read);
}

void eviction_make(const struct gossip_crypto *crypto, const struct signer *signer,
                   const uint8_t key[GOSSIP_KEY_SIZE], const struct eviction_last *last,
                   size_t last_count, struct eviction *ret_eviction)
{
    make(crypto, signer, &(struct wire_eviction){.key = key, .last_count = last_count}, last,
         ret_eviction);
}

size_t eviction_make_part(const struct gossip_crypto *crypto, const struct signer *signer,
                          const uint8_t key[GOSSIP_KEY_SIZE], const struct eviction_last *last,
                          size_t last_count, size_t first, struct eviction *ret_eviction)
{
    size_t end = last_count - first > GOSSIP_EVICTION_EPOCHS_MAX
                     ? first + GOSSIP_EVICTION_EPOCHS_MAX
                     : last_count;
    struct wire_eviction message = {.key = key, .last_count = end - first};
    uint8_t span[2 * GOSSIP_EPOCH_SIZE] = {};
    uint8_t *high = span + GOSSIP_EPOCH_SIZE;

    memset(high, 0xff, GOSSIP_EPOCH_SIZE);
    if (end < last_count)
        memcpy(high, last[end - 1].epoch, GOSSIP_EPOCH_SIZE);
    if (first > 0) {
        size_t i = GOSSIP_EPOCH_SIZE;

        memcpy(span, last[first - 1].epoch, GOSSIP_EPOCH_SIZE);
        while (++span[--i] == 0) /* Plus one. A greater epoch follows, so this ends. */
            continue;
    }
    if (last_count > GOSSIP_EVICTION_EPOCHS_MAX)
        message.span = span;
    make(crypto, signer, &message, last + first, ret_eviction);
    return end;
}

void eviction_make_removal(const struct gossip_crypto *crypto, const struct signer *signer,
                           const uint8_t *keys, size_t count, struct eviction *ret_eviction)
{
    struct eviction_last last[GOSSIP_EVICTION_EPOCHS_MAX];

    assert(count > 0 && count <= GOSSIP_EVICTION_EPOCHS_MAX);
    for (size_t i = 0; i < count; i++) {
        last[i] = (struct eviction_last){.epoch = {(uint8_t)i}, .seq = 1};
        memcpy(last[i].hash, keys + i * GOSSIP_KEY_SIZE, GOSSIP_KEY_SIZE);
    }
    eviction_make(crypto, signer, signer->cluster, last, count, ret_eviction);
}

bool eviction_names(const struct eviction *eviction, const uint8_t hash[GOSSIP_HASH_SIZE])
{
    for (size_t i = 0; i < eviction->last_count; i++) {
        if (memcmp(eviction->last[i].hash, hash, GOSSIP_HASH_SIZE) == 0)
            return true;
    }
    return false;
}

bool eviction_excludes(const struct eviction *eviction, const uint8_t cluster[GOSSIP_KEY_SIZE],
                       const uint8_t key[GOSSIP_KEY_SIZE])
{
    return memcmp(eviction->key, key, GOSSIP_KEY_SIZE) == 0 ||
           (memcmp(eviction->key, cluster, GOSSIP_KEY_SIZE) == 0 && eviction_names(eviction, key));
}

bool eviction_read(const struct gossip_crypto *crypto, const uint8_t *bytes, size_t size,
                   struct eviction *ret_eviction)
{
    struct record_arena arena;
    struct wire_eviction message;

    if (size <= 1 + GOSSIP_SIGNATURE_SIZE || size > EVICTION_MAX ||
        bytes[0] != GOSSIP_SIGNED_EVICTION)
        return false;
    if (!wire_decode_eviction(&arena, bytes + 1, size - 1 - GOSSIP_SIGNATURE_SIZE, &message))
        return false;
    memset(ret_eviction, 0, sizeof(*ret_eviction));
    memcpy(ret_eviction->key, message.key, GOSSIP_KEY_SIZE);
    ret_eviction->last_count = message.last_count;
    ret_eviction->generation = message.generation;
    for (size_t i = 0; i < message.last_count; i++) {
        memcpy(ret_eviction->last[i].epoch, message.last[i].epoch, GOSSIP_EPOCH_SIZE);
        ret_eviction->last[i].seq = message.last[i].seq;
        memcpy(ret_eviction->last[i].hash, message.last[i].hash, GOSSIP_HASH_SIZE);
    }
    memset(ret_eviction->span[1], 0xff, GOSSIP_EPOCH_SIZE);
    if (message.span != nullptr)
        memcpy(ret_eviction->span, message.span, sizeof(ret_eviction->span));
    ret_eviction->has_issuer = message.issuer != nullptr;
    if (message.issuer != nullptr)
        memcpy(ret_eviction->issuer, message.issuer, GOSSIP_KEY_SIZE);
    memcpy(ret_eviction->bytes, bytes, size);
    ret_eviction->size = size;
    record_id(crypto, bytes, size, ret_eviction->id);
    return true;
}

bool eviction_verify(const struct gossip_crypto *crypto, const struct keyring *keyring,
                     const struct eviction *eviction, const struct certificate *issuer)
{
    if (!eviction->has_issuer)
        return keyring_verify(crypto, keyring, eviction->generation, GOSSIP_DOMAIN_EVICTION,
                              eviction->bytes, eviction->size);
    /* certificate_verify() with NULL accepts issuer only if a key of the cluster has signed it. */
    return issuer != nullptr && (issuer->rights & GOSSIP_RIGHT_EVICT) &&
           memcmp(issuer->key, eviction->issuer, GOSSIP_KEY_SIZE) == 0 &&
           certificate_verify(crypto, keyring, issuer, nullptr) &&
           record_verify(crypto, GOSSIP_DOMAIN_EVICTION, keyring->cluster, eviction->bytes,
                         eviction->size, issuer->key);
}

uint64_t eviction_cut(const struct eviction *eviction, const uint8_t epoch[GOSSIP_EPOCH_SIZE])
{
    if (memcmp(epoch, eviction->span[0], GOSSIP_EPOCH_SIZE) < 0 ||
        memcmp(epoch, eviction->span[1], GOSSIP_EPOCH_SIZE) > 0)
        return 0;
    for (size_t i = 0; i < eviction->last_count; i++)
        if (memcmp(eviction->last[i].epoch, epoch, GOSSIP_EPOCH_SIZE) == 0)
            return eviction->last[i].seq + 1;
    return 1;
}
