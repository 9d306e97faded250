/*
 * Evictions: signed records that exclude a key. An eviction names the last event that counts in
 * each epoch of the key. See docs/reference/protocol.md, "Signed records".
 */
#ifndef GOSSIP_EVICTION_H
#define GOSSIP_EVICTION_H

#include "gossip/format/certificate.h"

enum {
    /* The longest one: type, key, 64 last events, issuer, signature. */
    EVICTION_MAX = 1 + 34 + GOSSIP_EVICTION_EPOCHS_MAX * 56 + 34 + GOSSIP_SIGNATURE_SIZE,
};

/* The last event that counts in one epoch. */
struct eviction_last {
    uint8_t epoch[GOSSIP_EPOCH_SIZE];
    uint64_t seq;                   /* 1 to GOSSIP_COUNTER_MAX. The event has a seal. */
    uint8_t hash[GOSSIP_HASH_SIZE]; /* Hash of that event. */
};

struct eviction {
    uint8_t key[GOSSIP_KEY_SIZE];
    struct eviction_last last[GOSSIP_EVICTION_EPOCHS_MAX]; /* Ascending by epoch. */
    size_t last_count;
    bool has_issuer; /* Else the cluster's key has signed it. */
    uint8_t issuer[GOSSIP_KEY_SIZE];
    uint32_t generation;          /* Of the cluster's key that has signed it. */
    uint8_t id[GOSSIP_HASH_SIZE]; /* Id of the record. */
    uint8_t bytes[EVICTION_MAX];
    size_t size;
};

/* Makes the eviction of key. last is ascending by epoch, with each epoch at most once. */
void eviction_make(const struct gossip_crypto *crypto, const struct signer *signer,
                   const uint8_t key[GOSSIP_KEY_SIZE], const struct eviction_last *last,
                   size_t last_count, struct eviction *ret_eviction);

/* Reads a record. Does not check the signature. */
bool eviction_read(const struct gossip_crypto *crypto, struct wire_arena *arena,
                   const uint8_t *bytes, size_t size, struct eviction *ret_eviction);

/* Whether eviction is signed by an allowed key: the cluster's key, or the key of a node that may
 * evict. Such a node's certificate is issuer (else NULL), and the cluster's key itself must have
 * signed it. Does not check that the named events exist: a node may hear of the end of an author
 * before it has any of its events. */
bool eviction_verify(const struct gossip_crypto *crypto, const struct keyring *keyring,
                     const struct eviction *eviction, const struct certificate *issuer);

/* The seq from which on events of the evicted key in this epoch do not count. 1 if the eviction
 * does not name the epoch. */
uint64_t eviction_cut(const struct eviction *eviction, const uint8_t epoch[GOSSIP_EPOCH_SIZE]);

#endif
