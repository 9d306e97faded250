/*
 * The signing keys that a cluster has had, and their secrets as far as they are known.
 *
 * The keys form a tree: its root is the cluster's first key, and two renewals that raced are two
 * branches. A signature by any of them stays valid, so the order in which records arrive does not
 * matter. The keys of the greatest generation are *current*.
 */
#ifndef GOSSIP_KEYRING_H
#define GOSSIP_KEYRING_H

#include "gossip/format/renewal.h"

struct keyring_entry {
    struct renewal renewal; /* Of the first key, only generation 0 and the key are set. */
    bool has_secret;
    uint8_t secret[GOSSIP_CLUSTER_SECRET_SIZE];

    /* Only the keyring of a running node uses the remaining fields. */
    bool is_saved;
    bool is_withheld; /* Its secret is not saved or handed on yet: renewals.h. */
    /* This key has certified the node, and certificate has that record's id. */
    bool has_certificate;
    uint8_t certificate[GOSSIP_ID_SIZE];
};

/* With only cluster set, it verifies what the first key has signed. */
struct keyring {
    const uint8_t *cluster;       /* The first key, which is the cluster's id; lent. */
    struct keyring_entry **items; /* Ascending by generation, then by id. */
    size_t count;
    size_t capacity;
    /* The generation of a record that none of our keys could verify; 0: none. */
    uint32_t missed_generation;
};

void keyring_clear(struct keyring *keyring);

/* The greatest generation. */
uint32_t keyring_generation(const struct keyring *keyring);

/* The entry of this renewal; NULL: there is none. */
struct keyring_entry *keyring_find(const struct keyring *keyring, const struct renewal *renewal);

/* Whether key is a signing key of this generation. */
bool keyring_has(const struct keyring *keyring, uint32_t generation,
                 const uint8_t key[GOSSIP_KEY_SIZE]);

/* The entry of the key that has signed entry's renewal; NULL if it is not known, or none has. */
struct keyring_entry *keyring_parent(const struct keyring *keyring,
                                     const struct keyring_entry *entry);

/* Finds the entry of a trusted renewal, or adds it. It lives as long as the keyring. LIMIT, NOMEM.
 */
int keyring_add(const struct gossip_crypto *crypto, struct keyring *keyring,
                const struct renewal *renewal, struct keyring_entry **ret_entry);

/* Sets the secret of an entry, and with it those of the generations before. */
void keyring_set_secret(const struct gossip_crypto *crypto, struct keyring *keyring,
                        struct keyring_entry *entry,
                        const uint8_t secret[GOSSIP_CLUSTER_SECRET_SIZE]);

/* Whether a key of this generation has signed a record, as in record_verify(). */
bool keyring_verify(const struct gossip_crypto *crypto, const struct keyring *keyring,
                    uint32_t generation, const char *domain, const uint8_t *record, size_t size);

/* Whether a key of the generation before has signed renewal. */
bool keyring_verify_renewal(const struct gossip_crypto *crypto, const struct keyring *keyring,
                            const struct renewal *renewal);

#endif
