/*
 * An excerpt: one event that proves itself without the events around it.
 * docs/reference/protocol.md, "Floors".
 */
#ifndef GOSSIP_EXCERPT_H
#define GOSSIP_EXCERPT_H

#include "gossip/base/bytes.h"
#include "gossip/format/proof.h"

/* All pointers are lent. */
struct excerpt {
    const uint8_t *author; /* GOSSIP_ID_SIZE */
    uint64_t seq;
    const uint8_t *hash;
    const uint8_t *previous; /* Hash of the event before. */
    /* The hash of the authors that its author had mentioned, up to and including this event. */
    const uint8_t *mentions_hash;
    /* The author's signature on the event at the end of the links. NULL: only the record of a cut
     * proves this event. */
    const uint8_t *seal;
    size_t link_count;    /* Events after this one, up to the seal. */
    const uint8_t *links; /* PROOF_LINK_SIZE bytes each. NULL: they are stored elsewhere. */
    const uint8_t *body;
    size_t body_size;
    struct frame frame; /* The parsed body; excerpt_read() fills it. */
};

/* Appends an excerpt to a writer that can grow. */
void excerpt_write(const struct excerpt *excerpt, struct writer *writer);

/* Whether the bytes have the form of an excerpt, with or without its links. */
bool excerpt_read(const uint8_t *bytes, size_t size, struct excerpt *ret_excerpt);

/* Computes the hash of the event that lies count links after this one. Returns false if there are
 * fewer links, or if the body does not give the excerpt's hash. */
bool excerpt_follow(const struct gossip_crypto *crypto, const struct chain_owner *owner,
                    const struct excerpt *excerpt, uint64_t count,
                    uint8_t ret_hash[GOSSIP_HASH_SIZE]);

#endif
