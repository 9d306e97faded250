/*
 * Cryptography as a table of functions, so that the simulator can use a fast replacement. Only
 * crypto.c knows libsodium. Functions that can refuse their input return false; nothing else here
 * fails, except allocation.
 */
#ifndef GOSSIP_CRYPTO_H
#define GOSSIP_CRYPTO_H

#include "gossip/limits.h"

#include <stddef.h>
#include <stdint.h>

/* A piece of the input of a hash. Pieces are hashed as if joined. */
struct gossip_piece {
    const void *data;
    size_t size;
};

struct gossip_crypto {
    /* BLAKE2b-256 (RFC 7693). */
    void (*hash)(uint8_t ret_hash[GOSSIP_HASH_SIZE], const struct gossip_piece *pieces,
                 size_t count);

    /* Keyed BLAKE2b-128; key_size is 16 to 64. */
    void (*keyed_hash)(uint8_t ret_hash[16], const uint8_t *key, size_t key_size,
                       const struct gossip_piece *pieces, size_t count);

    /* An Ed25519 key pair from its seed (RFC 8032). */
    void (*key_pair)(const uint8_t seed[GOSSIP_SEED_SIZE], uint8_t ret_key[GOSSIP_KEY_SIZE],
                     uint8_t ret_secret[GOSSIP_SECRET_SIZE]);

    /* Whether a key may belong to a member: canonical, on the curve, in the prime-order subgroup,
     * and not the identity. Checked once, when a certificate is taken in. */
    bool (*key_valid)(const uint8_t key[GOSSIP_KEY_SIZE]);

    void (*sign)(uint8_t ret_signature[GOSSIP_SIGNATURE_SIZE], const void *data, size_t size,
                 const uint8_t secret[GOSSIP_SECRET_SIZE]);

    /* Only for keys that key_valid accepts: then every version of every library gives the same
     * answer for the same bytes. For other keys, versions differ. */
    bool (*verify)(const uint8_t signature[GOSSIP_SIGNATURE_SIZE], const void *data, size_t size,
                   const uint8_t key[GOSSIP_KEY_SIZE]);

    /* X25519 of our secret key and the other's public key, both converted from Ed25519. Both sides
     * get the same result. false if the other key is unfit. */
    bool (*agree)(uint8_t ret_shared[32], const uint8_t secret[GOSSIP_SECRET_SIZE],
                  const uint8_t key[GOSSIP_KEY_SIZE]);

    /* XChaCha20-Poly1305 (IETF). Writes size + GOSSIP_BOX_TAG_SIZE bytes. */
    void (*box_seal)(uint8_t *ret_cipher, const uint8_t *plain, size_t size, const uint8_t *header,
                     size_t header_size, const uint8_t nonce[GOSSIP_BOX_NONCE_SIZE],
                     const uint8_t key[32]);

    /* Writes size - GOSSIP_BOX_TAG_SIZE bytes. false, and nothing is written, if the tag does not
     * fit or size is less than a tag. */
    bool (*box_open)(uint8_t *ret_plain, const uint8_t *cipher, size_t size, const uint8_t *header,
                     size_t header_size, const uint8_t nonce[GOSSIP_BOX_NONCE_SIZE],
                     const uint8_t key[32]);

    /* Writes size bytes that depend only on key and number: ChaCha20 (IETF) from block 0. The nonce
     * is four zero bytes and number, big-endian. */
    void (*stream)(uint8_t *ret_bytes, size_t size, const uint8_t key[32], uint64_t number);
};

/* The real functions. Starts libsodium at the first call; never NULL. */
const struct gossip_crypto *gossip_crypto_sodium(void);

constexpr int GOSSIP_SHORT_KEY_SIZE = 16;

/* SipHash-2-4. For a few bytes it costs a third of BLAKE2b. Use it only where nobody gains by a
 * forgery. */
uint64_t gossip_short_hash(const uint8_t key[GOSSIP_SHORT_KEY_SIZE], const void *data, size_t size);

/* The same without a key, for a table in which collisions cost only time. */
static inline uint64_t gossip_table_hash(const void *data, size_t size)
{
    return gossip_short_hash((const uint8_t[GOSSIP_SHORT_KEY_SIZE]){}, data, size);
}

/* Memory for secrets: locked if the system allows it, and wiped when freed. NULL without memory;
 * NULL may be freed. */
void *gossip_secret_alloc(size_t size);
void gossip_secret_free(void *secret);

/* Overwrites data with zeros. The compiler cannot optimise this away. */
void gossip_wipe(void *data, size_t size);

/* Compares in a time that depends only on size. */
bool gossip_equal(const void *a, const void *b, size_t size);

#endif
