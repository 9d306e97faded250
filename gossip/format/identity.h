/*
 * A node's secrets and its certificate. gossip.h says how users handle them.
 */
#ifndef GOSSIP_IDENTITY_H
#define GOSSIP_IDENTITY_H

#include "gossip/format/certificate.h"
#include "gossip/gossip.h"

/* An identity remembers so many of the keys that its node had before. */
constexpr int PREVIOUS_KEYS_MAX = 8;

struct gossip_cluster {
    uint8_t seed[GOSSIP_SEED_SIZE]; /* Of the signing key. */
    uint8_t key[GOSSIP_KEY_SIZE];   /* The first public key: the cluster's id. */
    uint8_t secret[GOSSIP_SECRET_SIZE];
    uint8_t gate[GOSSIP_CLUSTER_SECRET_SIZE]; /* The cluster secret. It keeps strangers out. */
    struct renewal renewal;                   /* It has the signing key, also the first one. */
};

struct gossip_identity {
    uint8_t seed[GOSSIP_SEED_SIZE];
    uint8_t key[GOSSIP_KEY_SIZE];
    uint8_t secret[GOSSIP_SECRET_SIZE];
    uint8_t node[GOSSIP_ID_SIZE];
    uint8_t cluster[GOSSIP_KEY_SIZE];
    uint8_t gate[GOSSIP_CLUSTER_SECRET_SIZE];
    /* It brought gate, and the key that signed the issuer or else the certificate. The node trusts
     * it without the renewals before it. Generation 0: there is none. */
    struct renewal renewal;
    struct certificate certificate;
    bool has_issuer;
    struct certificate issuer;
    uint8_t previous[PREVIOUS_KEYS_MAX][GOSSIP_KEY_SIZE]; /* The newest first. */
    size_t previous_count;
    /* The seed of previous[0]. It signs only the end of a forked chain: diverged.h. */
    bool has_former;
    uint8_t former[GOSSIP_SEED_SIZE];
    bool is_public; /* It has no secrets, and serves only to read a copy of its node's store. */
};

/* As in gossip.h, but the caller provides cryptography and random bytes. seed and gate have 32
 * bytes each. NOMEM; LIMIT for cluster_renew(). */
int cluster_make(const struct gossip_crypto *crypto, const uint8_t *seed, const uint8_t *gate,
                 struct gossip_cluster **ret_cluster);
int cluster_renew(const struct gossip_crypto *crypto, const struct gossip_cluster *cluster,
                  const uint8_t *seed, const uint8_t *gate, struct gossip_cluster **ret_cluster);
int identity_make(const struct gossip_crypto *crypto, const struct gossip_cluster *cluster,
                  const char *name, unsigned rights, const uint8_t *seed,
                  struct gossip_identity **ret_identity);

/* Gives an identity that cluster has made, and that nobody has seen, a limit that fits. */
void identity_limit(const struct gossip_crypto *crypto, const struct gossip_cluster *cluster,
                    const struct write_limit *limit, struct gossip_identity *identity);

/* The cluster's signing key, lent from cluster. */
struct signer cluster_signer(const struct gossip_cluster *cluster);

/* The node's key, lent from identity. */
struct signer identity_signer(const struct gossip_identity *identity);

/* Makes an identity that has only its key pair. NOMEM. */
int identity_begin(const struct gossip_crypto *crypto, const uint8_t *seed,
                   struct gossip_identity **ret_identity);

/* Notes that identity takes the place of an older one, whose store it may then use. It keeps
 * the older seed, unless that would give a thief more rights or a wider limit. */
void identity_succeed(struct gossip_identity *identity, const struct gossip_identity *older);

/* The seed of the node's key or of its former one, lent from identity; NULL for any other key. */
const uint8_t *identity_seed_of(const struct gossip_identity *identity,
                                const uint8_t key[GOSSIP_KEY_SIZE]);

/* Whether key is the node's key, or one that it had before. */
bool identity_had_key(const struct gossip_identity *identity, const uint8_t key[GOSSIP_KEY_SIZE]);

/* Whether key pair, certificate and cluster fit each other. Tries the key pair with a signature:
 * whoever signs with a public key that does not belong to the secret key can reveal the secret. */
bool identity_is_sound(const struct gossip_crypto *crypto, const struct gossip_identity *identity);

#endif
