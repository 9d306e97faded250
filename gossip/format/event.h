/*
 * Events as links of a chain: their hashes, their seals, and which events need a seal.
 * docs/reference/protocol.md, "Events", says what is hashed.
 */
#ifndef GOSSIP_EVENT_H
#define GOSSIP_EVENT_H

#include "gossip/base/bytes.h"
#include "gossip/base/crypto.h"
#include "gossip/format/frame.h"

/* The state of an author's chain after an event. All zero before the first event. Nothing else is
 * needed to check the next event. */
struct chain {
    uint64_t seq;
    uint8_t hash[GOSSIP_HASH_SIZE];
    uint64_t mentions;                       /* Number of authors named so far. */
    uint8_t mentions_hash[GOSSIP_HASH_SIZE]; /* Running hash over the ids of those authors. */
    uint64_t unsealed_size;                  /* Bytes of bodies since the last required seal. */
};

/* The author that a chain belongs to. */
struct chain_owner {
    const uint8_t *cluster; /* GOSSIP_KEY_SIZE */
    const uint8_t *key;     /* GOSSIP_KEY_SIZE */
    const uint8_t *epoch;   /* GOSSIP_EPOCH_SIZE */
};

void node_id(const struct gossip_crypto *crypto, const uint8_t key[GOSSIP_KEY_SIZE],
             uint8_t ret_id[GOSSIP_ID_SIZE]);
void author_id(const struct gossip_crypto *crypto, const uint8_t key[GOSSIP_KEY_SIZE],
               const uint8_t epoch[GOSSIP_EPOCH_SIZE], uint8_t ret_id[GOSSIP_ID_SIZE]);

/* Adds the id of the next named author to the running hash. */
void mentions_hash_add(const struct gossip_crypto *crypto, uint8_t hash[GOSSIP_HASH_SIZE],
                       const uint8_t id[GOSSIP_ID_SIZE]);

/* The inner hash of an event. It covers the body and mentions_hash. mentions_hash must already
 * include the authors that the event itself names first. */
void event_inner(const struct gossip_crypto *crypto, const uint8_t mentions_hash[GOSSIP_HASH_SIZE],
                 const uint8_t *body, size_t body_size, uint8_t ret_inner[GOSSIP_HASH_SIZE]);

/* The hash of event seq, computed from the hash of the event before it, the size of its body and
 * its inner hash. ret_hash may be previous. */
void event_hash(const struct gossip_crypto *crypto, const struct chain_owner *owner, uint64_t seq,
                const uint8_t previous[GOSSIP_HASH_SIZE], uint32_t body_size,
                const uint8_t inner[GOSSIP_HASH_SIZE], uint8_t ret_hash[GOSSIP_HASH_SIZE]);

/* Moves chain on by the event with this body, whose frame has been read. Returns whether the event
 * needs a seal. */
bool chain_advance(struct chain *chain, const struct gossip_crypto *crypto,
                   const struct chain_owner *owner, const uint8_t *body, size_t body_size,
                   const struct frame *frame);

void seal_sign(const struct gossip_crypto *crypto, const uint8_t hash[GOSSIP_HASH_SIZE],
               const uint8_t secret[GOSSIP_SECRET_SIZE], uint8_t ret_seal[GOSSIP_SIGNATURE_SIZE]);
bool seal_verify(const struct gossip_crypto *crypto, const uint8_t hash[GOSSIP_HASH_SIZE],
                 const uint8_t key[GOSSIP_KEY_SIZE], const uint8_t seal[GOSSIP_SIGNATURE_SIZE]);

/* Reads the next body from the stream of a run. It is lent from the stream; NULL: there is none. */
const uint8_t *stream_read_body(struct reader *stream, size_t *ret_size);

#endif
