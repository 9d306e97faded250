/*
 * Renewals: signed records by which the cluster's signing key names the key and the secret that
 * follow it. See docs/reference/protocol.md, "Renewals".
 */
#ifndef GOSSIP_RENEWAL_RECORD_H
#define GOSSIP_RENEWAL_RECORD_H

#include "gossip/base/crypto.h"

constexpr int RENEWAL_SIZE =
    1 + 4 + 2 * GOSSIP_KEY_SIZE + 2 * GOSSIP_HASH_SIZE + GOSSIP_SIGNATURE_SIZE;

struct renewal {
    uint32_t generation; /* 1 to GOSSIP_RENEWALS_MAX. 0 stands for the cluster's first key. */
    uint8_t signer[GOSSIP_KEY_SIZE]; /* The signing key of the generation before. */
    uint8_t key[GOSSIP_KEY_SIZE];    /* The new signing key. */
    uint8_t id[GOSSIP_HASH_SIZE];    /* Id of the record. */
    uint8_t bytes[RENEWAL_SIZE];
};

struct gossip_cluster;

/* Makes the renewal that leads from cluster to this signing key and secret. */
void renewal_make(const struct gossip_crypto *crypto, const struct gossip_cluster *cluster,
                  const uint8_t key[GOSSIP_KEY_SIZE],
                  const uint8_t secret[GOSSIP_CLUSTER_SECRET_SIZE], struct renewal *ret_renewal);

/* Reads a record. Does not check the signature. */
bool renewal_read(const struct gossip_crypto *crypto, const uint8_t *bytes, size_t size,
                  struct renewal *ret_renewal);

/* Whether both keys are valid and the signer has signed. keyring_has() tells whether it may. */
bool renewal_is_signed(const struct gossip_crypto *crypto, const uint8_t cluster[GOSSIP_KEY_SIZE],
                       const struct renewal *renewal);

/* Whether secret is the cluster secret that the renewal brings. */
bool renewal_has_secret(const struct gossip_crypto *crypto, const struct renewal *renewal,
                        const uint8_t secret[GOSSIP_CLUSTER_SECRET_SIZE]);

/* Computes the secret of the generation before from the renewal's own. */
void renewal_secret_before(const struct gossip_crypto *crypto, const struct renewal *renewal,
                           const uint8_t secret[GOSSIP_CLUSTER_SECRET_SIZE],
                           uint8_t ret_before[GOSSIP_CLUSTER_SECRET_SIZE]);

#endif
