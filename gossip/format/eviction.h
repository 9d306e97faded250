/*
 * Evictions: signed records that exclude a key. An eviction names the last event that counts in
 * each epoch of the key. A removal is an eviction of the cluster's own id whose entries name keys:
 * it excludes these and cuts nothing. See docs/reference/protocol.md, "Signed records".
 */
#ifndef GOSSIP_EVICTION_H
#define GOSSIP_EVICTION_H

#include "gossip/format/certificate.h"

/* The longest one: type, key, 64 last events, issuer, span, signature. */
constexpr int EVICTION_MAX =
    1 + 34 + GOSSIP_EVICTION_EPOCHS_MAX * 56 + 34 + 18 + GOSSIP_SIGNATURE_SIZE;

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
    uint8_t span[2][GOSSIP_EPOCH_SIZE]; /* It is about the epochs from the first to the second. */
    bool has_issuer;                    /* Else the cluster's key has signed it. */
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

/* Makes the record that begins with last[first], of an eviction that may need several. Together
 * their spans cover all epochs. Returns the first entry of the next record, or last_count. */
size_t eviction_make_part(const struct gossip_crypto *crypto, const struct signer *signer,
                          const uint8_t key[GOSSIP_KEY_SIZE], const struct eviction_last *last,
                          size_t last_count, size_t first, struct eviction *ret_eviction);

/* Makes the removal of 1 to GOSSIP_EVICTION_EPOCHS_MAX keys, which follow each other in memory. */
void eviction_make_removal(const struct gossip_crypto *crypto, const struct signer *signer,
                           const uint8_t *keys, size_t count, struct eviction *ret_eviction);

/* Whether an entry has this hash. */
bool eviction_names(const struct eviction *eviction, const uint8_t hash[GOSSIP_HASH_SIZE]);

/* Whether it excludes key, as its eviction or as a removal. */
bool eviction_excludes(const struct eviction *eviction, const uint8_t cluster[GOSSIP_KEY_SIZE],
                       const uint8_t key[GOSSIP_KEY_SIZE]);

/* Reads a record. Does not check the signature. */
bool eviction_read(const struct gossip_crypto *crypto, const uint8_t *bytes, size_t size,
                   struct eviction *ret_eviction);

/* Whether eviction is signed by an allowed key: the cluster's key, or the key of a node that may
 * evict. Such a node's certificate is issuer (else NULL), and the cluster's key itself must have
 * signed it. Does not check that the named events exist: a node may hear of the end of an author
 * before it has any of its events. */
bool eviction_verify(const struct gossip_crypto *crypto, const struct keyring *keyring,
                     const struct eviction *eviction, const struct certificate *issuer);

/* The seq from which on events of the evicted key in this epoch do not count. 1 if the eviction
 * does not name the epoch; 0 if the epoch is outside its span. */
uint64_t eviction_cut(const struct eviction *eviction, const uint8_t epoch[GOSSIP_EPOCH_SIZE]);

#endif
