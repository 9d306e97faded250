#include "gossip/format/renewal.h"

#include <assert.h>
#include <string.h>

#include "gossip/base/bytes.h"
#include "gossip/format/identity.h"

constexpr int GENERATION_OFFSET = 1;
constexpr int SIGNER_OFFSET = GENERATION_OFFSET + 4;
constexpr int KEY_OFFSET = SIGNER_OFFSET + GOSSIP_KEY_SIZE;
constexpr int CHECK_OFFSET = KEY_OFFSET + GOSSIP_KEY_SIZE;
constexpr int BEFORE_OFFSET = CHECK_OFFSET + GOSSIP_HASH_SIZE;
constexpr int BODY_SIZE = RENEWAL_SIZE - 1 - GOSSIP_SIGNATURE_SIZE;
static_assert(GOSSIP_CLUSTER_SECRET_SIZE == GOSSIP_HASH_SIZE, "one hash hides one secret");

static void hash_secret(const struct gossip_crypto *crypto, const char *domain,
                        const uint8_t *secret, uint8_t ret_hash[GOSSIP_HASH_SIZE])
{
    crypto->hash(ret_hash,
                 (const struct gossip_piece[]){{domain, strlen(domain) + 1},
                                               {secret, GOSSIP_CLUSTER_SECRET_SIZE}},
                 2);
}

/* Hides the older secret with the newer one, or reveals it again. */
static void mask(const struct gossip_crypto *crypto, const uint8_t *newer, const uint8_t *bytes,
                 uint8_t ret_bytes[GOSSIP_CLUSTER_SECRET_SIZE])
{
    hash_secret(crypto, GOSSIP_DOMAIN_BEFORE, newer, ret_bytes);
    for (size_t i = 0; i < GOSSIP_CLUSTER_SECRET_SIZE; i++)
        ret_bytes[i] ^= bytes[i];
}

void renewal_make(const struct gossip_crypto *crypto, const struct gossip_cluster *cluster,
                  const uint8_t key[GOSSIP_KEY_SIZE],
                  const uint8_t secret[GOSSIP_CLUSTER_SECRET_SIZE], struct renewal *ret_renewal)
{
    uint8_t bytes[RENEWAL_SIZE] = {GOSSIP_SIGNED_RENEWAL};
    bool is_read;

    put_fixed(bytes + GENERATION_OFFSET, cluster->renewal.generation + 1, 4);
    memcpy(bytes + SIGNER_OFFSET, cluster->renewal.key, GOSSIP_KEY_SIZE);
    memcpy(bytes + KEY_OFFSET, key, GOSSIP_KEY_SIZE);
    hash_secret(crypto, GOSSIP_DOMAIN_SECRET, secret, bytes + CHECK_OFFSET);
    mask(crypto, secret, cluster->gate, bytes + BEFORE_OFFSET);
    record_sign(crypto, GOSSIP_DOMAIN_RENEWAL, cluster->key, bytes, BODY_SIZE, cluster->secret);
    is_read = renewal_read(crypto, bytes, sizeof(bytes), ret_renewal);
    assert(is_read);
}

bool renewal_read(const struct gossip_crypto *crypto, const uint8_t *bytes, size_t size,
                  struct renewal *ret_renewal)
{
    uint64_t generation;

    if (size != RENEWAL_SIZE || bytes[0] != GOSSIP_SIGNED_RENEWAL)
        return false;
    generation = get_fixed(bytes + GENERATION_OFFSET, 4);
    if (generation == 0 || generation > GOSSIP_RENEWALS_MAX)
        return false;
    ret_renewal->generation = (uint32_t)generation;
    memcpy(ret_renewal->signer, bytes + SIGNER_OFFSET, GOSSIP_KEY_SIZE);
    memcpy(ret_renewal->key, bytes + KEY_OFFSET, GOSSIP_KEY_SIZE);
    memcpy(ret_renewal->bytes, bytes, size);
    record_id(crypto, bytes, size, ret_renewal->id);
    return true;
}

bool renewal_is_signed(const struct gossip_crypto *crypto, const uint8_t cluster[GOSSIP_KEY_SIZE],
                       const struct renewal *renewal)
{
    return crypto->key_valid(renewal->signer) && crypto->key_valid(renewal->key) &&
           record_verify(crypto, GOSSIP_DOMAIN_RENEWAL, cluster, renewal->bytes, RENEWAL_SIZE,
                         renewal->signer);
}

bool renewal_has_secret(const struct gossip_crypto *crypto, const struct renewal *renewal,
                        const uint8_t secret[GOSSIP_CLUSTER_SECRET_SIZE])
{
    uint8_t check[GOSSIP_HASH_SIZE];

    hash_secret(crypto, GOSSIP_DOMAIN_SECRET, secret, check);
    return gossip_equal(check, renewal->bytes + CHECK_OFFSET, sizeof(check));
}

void renewal_secret_before(const struct gossip_crypto *crypto, const struct renewal *renewal,
                           const uint8_t secret[GOSSIP_CLUSTER_SECRET_SIZE],
                           uint8_t ret_before[GOSSIP_CLUSTER_SECRET_SIZE])
{
    mask(crypto, secret, renewal->bytes + BEFORE_OFFSET, ret_before);
}
