/*
 * Hashes of what a node holds: the trie over its authors, the root over the trie and the records,
 * and the lists in digests. See docs/reference/protocol.md, "Messages". A digest is only a claim of
 * a peer: nothing here moves a clock.
 */
#ifndef GOSSIP_DIGEST_H
#define GOSSIP_DIGEST_H

#include "gossip/state/authors.h"
#include "gossip/state/signed_records.h"

constexpr int DIGEST_ENTRY_MAX = GOSSIP_ID_SIZE + 10 + 10 + GOSSIP_SHORT_HASH_SIZE;
/* Four bytes are enough. Hashes are keyed with the exchange, so two that are equal by chance
 * differ in the next exchange. */
constexpr int DIGEST_CHILD_SIZE = 4;
/* This many authors take about as many bytes as the hashes of the next two levels towards
 * them. */
constexpr int DIGEST_LISTED_MAX = 5;
constexpr int DIGEST_RANGE_MAX = 1 + GOSSIP_ID_SIZE + 1 + DIGEST_LISTED_MAX * DIGEST_ENTRY_MAX;

/* A node of the trie, named by the first half-bytes of the ids below it. */
struct digest_path {
    uint8_t id[GOSSIP_ID_SIZE]; /* Zero after the first depth half-bytes. */
    unsigned depth;
};

struct digest_roots {
    uint8_t root[16];
    uint8_t records_root[8];
};

/* One author in a list. */
struct digest_entry {
    const uint8_t *id;
    uint64_t have;
    uint64_t cut;        /* 0: none. */
    const uint8_t *head; /* GOSSIP_SHORT_HASH_SIZE */
};

/* The hash over all authors. Only what has changed since the last call is hashed again. */
void digest_trie(const struct authors *authors, const struct gossip_crypto *crypto,
                 uint8_t ret_hash[GOSSIP_HASH_SIZE]);

/* Computes the roots to send from the hash of the trie and that of the records, keyed with the
 * exchange. */
void digest_roots(const struct gossip_crypto *crypto, const uint8_t exchange[GOSSIP_NONCE_SIZE],
                  const uint8_t trie[GOSSIP_HASH_SIZE], const uint8_t set[GOSSIP_HASH_SIZE],
                  struct digest_roots *ret_roots);

/* The hash of the author's last event that counts, as it is sent. */
void digest_head(const struct gossip_crypto *crypto, const uint8_t exchange[GOSSIP_NONCE_SIZE],
                 const struct author *author, uint8_t ret_head[GOSSIP_SHORT_HASH_SIZE]);

/* The same for any event of an author, by its seq and hash. */
void digest_head_of(const struct gossip_crypto *crypto, const uint8_t exchange[GOSSIP_NONCE_SIZE],
                    const uint8_t id[GOSSIP_ID_SIZE], uint64_t seq,
                    const uint8_t event[GOSSIP_HASH_SIZE],
                    uint8_t ret_head[GOSSIP_SHORT_HASH_SIZE]);

/* Whether digests list author at all. */
bool digest_shows(const struct author *author);

/* Writes author's entry to ret_bytes[DIGEST_ENTRY_MAX]; returns its size. */
size_t digest_entry_write(const struct gossip_crypto *crypto,
                          const uint8_t exchange[GOSSIP_NONCE_SIZE], const struct author *author,
                          uint8_t *ret_bytes);

/* What a message says about a node of the trie: the hashes of its children, or all authors below
 * it. */
struct digest_range {
    struct digest_path path;
    uint8_t last[GOSSIP_ID_SIZE]; /* The greatest id below the node. The least is path.id. */
    /* 16 * DIGEST_CHILD_SIZE bytes; NULL: entries lists the authors. */
    const uint8_t *children;
    struct wire_bytes entries;
};

struct reader;

/* Reads the next entry. false at the end; also if the entry is invalid or not in ascending order,
 * and then the reader has failed. before is the id before it, or NULL. */
bool digest_entry_read(struct reader *reader, const uint8_t *before,
                       struct digest_entry *ret_entry);

/* child is 0 to 15. */
struct digest_path digest_child(const struct digest_path *path, unsigned child);
bool digest_is_below(const struct digest_path *path, const uint8_t id[GOSSIP_ID_SIZE]);

/* Writes the hashes of a node's children as they are sent. */
void digest_children(const struct authors *authors, const struct gossip_crypto *crypto,
                     const uint8_t exchange[GOSSIP_NONCE_SIZE], const struct digest_path *path,
                     uint8_t ret_children[16 * DIGEST_CHILD_SIZE]);

/* Writes all authors below a node if there are at most DIGEST_LISTED_MAX, else the hashes of its
 * children, to ret_bytes[DIGEST_RANGE_MAX]. Returns the size. */
size_t digest_range_write(const struct authors *authors, const struct gossip_crypto *crypto,
                          const uint8_t exchange[GOSSIP_NONCE_SIZE], const struct digest_path *path,
                          uint8_t *ret_bytes);

/* Reads the next range. false at the end; also if the range is invalid or not in ascending order,
 * and then the reader has failed. before is the range before it, or NULL. */
bool digest_range_read(struct reader *reader, const struct digest_range *before,
                       struct digest_range *ret_range);

#endif
