/*
 * Certificates: who belongs to a cluster, under which name and with which rights. Also the
 * functions that all signed records share. See docs/reference/protocol.md, "Signed records".
 */
#ifndef GOSSIP_CERTIFICATE_H
#define GOSSIP_CERTIFICATE_H

#include "gossip/base/crypto.h"
#include "gossip/gossip.h"
#include "gossip/format/keyring.h"
#include "gossip/format/wire.h"

/* More would not fit into a welcome, beside an issuer. */
constexpr int NAME_AND_PREFIX_MAX = 46;
/* The longest one: type, key, name and prefix, rights, issuer, signature. */
constexpr int CERTIFICATE_MAX = 1 + 34 + 4 + NAME_AND_PREFIX_MAX + 6 + 34 + 64;

/* Which application events a member may write. All zero: any. */
struct write_limit {
    bool is_set;
    char
        prefix[NAME_AND_PREFIX_MAX]; /* Those with a key under it, or without a key. Empty: none. */
};

/* Whether it allows an application event with this key; with size 0, one without a key. */
bool limit_allows(const struct write_limit *limit, const void *key, size_t size);

/* Whether a certificate has room for both. */
bool limit_fits(const struct write_limit *limit, const char *name);

/* As people write it: "all", "none", or a prefix. Reading returns what is wrong, or NULL. */
const char *limit_read(const char *text, struct write_limit *ret_limit);
const char *limit_text(const struct write_limit *limit);

struct certificate {
    uint8_t key[GOSSIP_KEY_SIZE];
    uint8_t node[GOSSIP_ID_SIZE]; /* The node id that belongs to key. */
    char name[GOSSIP_NAME_MAX + 1];
    uint32_t rights;
    struct write_limit limit; /* With one it has no rights, but may expire. */
    bool has_issuer;          /* Else the cluster's key has signed it. */
    uint8_t issuer[GOSSIP_KEY_SIZE];
    uint32_t generation;          /* Of the cluster's key that has signed it. */
    uint8_t id[GOSSIP_HASH_SIZE]; /* Id of the record. */
    uint8_t bytes[CERTIFICATE_MAX];
    size_t size;
};

/* The upper bits of rights are no rights: after so many seconds of silence the member is removed.
 * Nor is GOSSIP_MAY_RETURN, below them. */
constexpr int EXPIRY_SHIFT = 8;
constexpr int EXPIRY_MAX_S = 0xffffff;
constexpr int RIGHTS_MASK = 0x7f;

/* 0: the member does not expire. */
static inline uint64_t rights_expiry_ms(uint32_t rights)
{
    return (uint64_t)(rights >> EXPIRY_SHIFT) * 1000;
}

/* With this bit, the right to evict is only that to remove members that expire. */
constexpr int RIGHT_ONLY_EXPIRING = 4;

/* Whether a certificate gives the whole right. */
static inline bool certificate_may_evict(const struct certificate *certificate)
{
    return !certificate->has_issuer &&
           (certificate->rights & (GOSSIP_RIGHT_EVICT | RIGHT_ONLY_EXPIRING)) == GOSSIP_RIGHT_EVICT;
}

/* Who signs a certificate or an eviction. Everything is lent. */
struct signer {
    const uint8_t *cluster;
    const uint8_t *issuer; /* A node's key; NULL: the cluster's key signs. */
    const uint8_t *secret; /* GOSSIP_SECRET_SIZE */
    uint32_t generation;   /* Of the cluster's key; 0 with an issuer. */
};

/* Whether name[size] is a valid name: 1 to 32 characters of A-Z a-z 0-9 . _ - */
bool name_is_valid(const char *name, size_t size);

void record_id(const struct gossip_crypto *crypto, const uint8_t *bytes, size_t size,
               uint8_t ret_id[GOSSIP_HASH_SIZE]);

/* Signs a record. record holds the type and the body; the signature is written after the body.
 * domain is the text for this kind of record. Returns the record's size. */
size_t record_sign(const struct gossip_crypto *crypto, const char *domain,
                   const uint8_t cluster[GOSSIP_KEY_SIZE], uint8_t *record, size_t body_size,
                   const uint8_t secret[GOSSIP_SECRET_SIZE]);

/* Whether signer has signed a record. The record must be longer than a type and a signature. */
bool record_verify(const struct gossip_crypto *crypto, const char *domain,
                   const uint8_t cluster[GOSSIP_KEY_SIZE], const uint8_t *record, size_t size,
                   const uint8_t signer[GOSSIP_KEY_SIZE]);

/* Makes the certificate of key. The name must be valid. */
void certificate_make(const struct gossip_crypto *crypto, const struct signer *signer,
                      const uint8_t key[GOSSIP_KEY_SIZE], const char *name, uint32_t rights,
                      struct certificate *ret_certificate);

/* The same with a limit, which must fit. If that is set, only the expiry of rights counts. */
void certificate_make_limited(const struct gossip_crypto *crypto, const struct signer *signer,
                              const uint8_t key[GOSSIP_KEY_SIZE], const char *name, uint32_t rights,
                              const struct write_limit *limit, struct certificate *ret_certificate);

/* Reads a record. Does not check the signature. */
bool certificate_read(const struct gossip_crypto *crypto, const uint8_t *bytes, size_t size,
                      struct certificate *ret_certificate);

/* Whether certificate is signed by an allowed key, and its own key is fit for a member. Allowed are
 * the cluster's keys, and the key of a node that may admit others. Such a node's certificate is
 * issuer (else NULL), and a key of the cluster must have signed it. */
bool certificate_verify(const struct gossip_crypto *crypto, const struct keyring *keyring,
                        const struct certificate *certificate, const struct certificate *issuer);

#endif
