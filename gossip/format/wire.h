/*
 * The messages of the protocol as C structs. Only wire.c knows protobuf.
 *
 * Decoding first checks the bytes: known fields in ascending order, no field twice unless it is
 * repeated, shortest varints, booleans of 0 or 1, and at most GOSSIP_MESSAGE_DEPTH levels. Then it
 * unpacks into an arena. So no message can use more than GOSSIP_ARENA_SIZE bytes and
 * GOSSIP_ARENA_ALLOCATIONS allocations. Decoded messages are lent until the arena is used again.
 * Fixed lengths are checked here. The caller checks what a message means.
 */
#ifndef GOSSIP_WIRE_H
#define GOSSIP_WIRE_H

#include "gossip/limits.h"

#include <stddef.h>
#include <stdint.h>

struct wire_usage {
    size_t used;
    unsigned allocations;
};

/* Has room for any message, and is too large for the stack. */
struct wire_arena {
    alignas(16) uint8_t memory[GOSSIP_ARENA_SIZE];
    struct wire_usage usage;
};

/* Has room for any valid signed record, and fits on the stack. An eviction with the most epochs
 * needs the most. */
struct record_arena {
    alignas(16) uint8_t memory[12288];
    struct wire_usage usage;
};

constexpr int WIRE_LINK_SIZE = 4 + GOSSIP_HASH_SIZE; /* Body size and inner hash of an event. */
constexpr int WIRE_HASHES_ENTRY_SIZE = 8 + GOSSIP_HASH_SIZE; /* seq and hash of an event. */

/* In a pull, a record id whose bytes from this one on are zero asks for the records from there on.
 */
constexpr int RECORDS_FROM_SIZE = 8;
constexpr int RECORDS_FROM_MAX = 2048;

struct wire_bytes {
    const uint8_t *data; /* NULL: the field is absent. */
    size_t size;
};

struct wire_hello {
    struct wire_bytes certificate;
    struct wire_bytes issuer;
    uint64_t boot_count;
    uint64_t boot_id;
    const uint8_t *nonce; /* GOSSIP_NONCE_SIZE */
    const uint8_t *echo;  /* GOSSIP_NONCE_SIZE, or NULL. */
    const uint8_t *token; /* GOSSIP_TOKEN_SIZE, or NULL. */
    bool has_counter;
    uint64_t counter;
};

/* A part of a sorted list. It contains everything between two ids, both included. */
struct wire_list {
    bool present;
    const uint8_t *first; /* GOSSIP_ID_SIZE, or NULL: from the beginning. */
    const uint8_t *last;  /* GOSSIP_ID_SIZE, or NULL: to the end. */
    struct wire_bytes entries;
};

struct wire_digest {
    const uint8_t *exchange;     /* GOSSIP_NONCE_SIZE */
    uint32_t step;               /* 1 to 3. */
    const uint8_t *root;         /* 16 */
    const uint8_t *records_root; /* 8 */
    const uint8_t *token;        /* GOSSIP_TOKEN_SIZE, or NULL. */
    struct wire_list authors;
    struct wire_list records; /* Its entries are ids of GOSSIP_ID_SIZE bytes. */
};

struct wire_gap {
    uint32_t offset;
    uint32_t size;
};

struct wire_want {
    const uint8_t *author; /* GOSSIP_ID_SIZE */
    uint64_t first;        /* 1 to last. */
    uint64_t last;         /* At most GOSSIP_COUNTER_MAX. */
    struct wire_gap gaps[GOSSIP_GAPS_MAX];
    size_t gap_count;
};

struct wire_pull {
    uint64_t request;
    uint32_t events;
    uint32_t size;
    struct wire_want wants[GOSSIP_WANTS_MAX];
    size_t want_count;
    struct wire_bytes records; /* Ids of GOSSIP_ID_SIZE bytes. */
};

struct wire_introduction {
    const uint8_t *key;   /* GOSSIP_KEY_SIZE */
    const uint8_t *epoch; /* GOSSIP_EPOCH_SIZE */
    struct wire_bytes certificate;
    struct wire_bytes issuer;
};

struct wire_run_part {
    bool present;
    const uint8_t *author;   /* GOSSIP_ID_SIZE */
    uint64_t first;          /* 1 to last. */
    uint64_t last;           /* At most GOSSIP_COUNTER_MAX. */
    uint32_t size;           /* 1 to GOSSIP_RUN_SIZE_MAX. */
    uint32_t offset;         /* offset + data.size is at most size. */
    const uint8_t *previous; /* GOSSIP_HASH_SIZE if offset is 0, else NULL. */
    struct wire_bytes data;  /* Not empty. */
    /* GOSSIP_SIGNATURE_SIZE, or NULL. Only in the part that ends the run. */
    const uint8_t *seal;
    /* WIRE_LINK_SIZE, or NULL. Only in the part that ends a run at a cut, and then without seal. */
    const uint8_t *link;
    bool has_introduction;
    struct wire_introduction introduction;
};

struct wire_record_part {
    bool present;
    const uint8_t *id;      /* GOSSIP_ID_SIZE */
    uint32_t size;          /* 1 to GOSSIP_RECORD_MAX. */
    uint32_t offset;        /* offset + data.size is at most size. */
    struct wire_bytes data; /* Not empty. */
};

/* At most one of run, record and introduction is present. The answer to a pull has request, index
 * and count; a part that nobody asked for has none of them. */
struct wire_part {
    bool has_request;
    uint64_t request;
    /* Below count. If count is 0, index is 0 and the part is empty. */
    uint32_t index;
    uint32_t count;
    bool more;
    struct wire_run_part run;
    struct wire_record_part record;
    bool has_introduction;
    struct wire_introduction introduction;
};

struct wire_hashes_ask {
    const uint8_t *author; /* GOSSIP_ID_SIZE */
    /* Numbers of 8 bytes, 1 to GOSSIP_HASHES_MAX of them. */
    struct wire_bytes seqs;
    bool branch; /* Ask for the branch of a proof; then seqs has only one number. */
};

struct wire_hashes {
    const uint8_t *author; /* GOSSIP_ID_SIZE */
    uint64_t have;         /* At most GOSSIP_COUNTER_MAX. */
    /* At most GOSSIP_HASHES_MAX entries of WIRE_HASHES_ENTRY_SIZE bytes. */
    struct wire_bytes entries;
    struct wire_bytes boot; /* More than 1 + GOSSIP_SIGNATURE_SIZE bytes, or absent. */
};

struct wire_addresses {
    struct wire_bytes ask;     /* Ids of GOSSIP_ID_SIZE bytes. */
    struct wire_bytes entries; /* Entries of GOSSIP_ID_SIZE + 18 bytes. */
};

/* At most one of hears and misses is present. Each has at most GOSSIP_SPREAD_IDS ids of
 * GOSSIP_ID_SIZE bytes. */
struct wire_spread {
    struct wire_bytes hears;
    struct wire_bytes misses;
    const uint8_t *prune; /* GOSSIP_ID_SIZE, or NULL. */
};

/* At least one of ranges and authors is present, and neither is empty. digest.h reads their
 * entries. */
struct wire_tree {
    const uint8_t *exchange; /* GOSSIP_NONCE_SIZE */
    struct wire_bytes ranges;
    struct wire_bytes authors;
};

struct wire_certificate {
    const uint8_t *key;     /* GOSSIP_KEY_SIZE */
    struct wire_bytes name; /* 1 to GOSSIP_NAME_MAX bytes. */
    uint32_t rights;
    const uint8_t *issuer; /* GOSSIP_KEY_SIZE, or NULL. */
    uint32_t generation;   /* 0 to GOSSIP_RENEWALS_MAX; 0 with an issuer. */
    bool is_limited;
    struct wire_bytes prefix;
};

struct wire_last_event {
    const uint8_t *epoch; /* GOSSIP_EPOCH_SIZE */
    uint64_t seq;         /* 1 to GOSSIP_COUNTER_MAX. */
    const uint8_t *hash;  /* GOSSIP_HASH_SIZE */
};

struct wire_eviction {
    const uint8_t *key;                                      /* GOSSIP_KEY_SIZE */
    struct wire_last_event last[GOSSIP_EVICTION_EPOCHS_MAX]; /* Ascending by epoch. */
    size_t last_count;
    const uint8_t *issuer; /* GOSSIP_KEY_SIZE, or NULL. */
    uint32_t generation;   /* As in a certificate. */
    const uint8_t *span;   /* Two epochs, or NULL. */
};

struct wire_branch {
    const uint8_t *previous; /* GOSSIP_HASH_SIZE */
    struct wire_bytes links; /* 1 to 64 links of 36 bytes. */
    const uint8_t *seal;     /* GOSSIP_SIGNATURE_SIZE */
};

struct wire_proof {
    const uint8_t *key;   /* GOSSIP_KEY_SIZE */
    const uint8_t *epoch; /* GOSSIP_EPOCH_SIZE */
    uint64_t seq;         /* 1 to GOSSIP_COUNTER_MAX. */
    struct wire_branch a;
    struct wire_branch b;
};

struct wire_proof_half {
    const uint8_t *key;   /* GOSSIP_KEY_SIZE */
    const uint8_t *epoch; /* GOSSIP_EPOCH_SIZE */
    uint64_t seq;         /* 1 to GOSSIP_COUNTER_MAX. */
    struct wire_branch branch;
};

/* Each returns whether data[size] is exactly one valid message of its kind. Empties the arena
 * first. */
bool wire_decode_hello(struct wire_arena *arena, const uint8_t *data, size_t size,
                       struct wire_hello *ret_hello);
bool wire_decode_digest(struct wire_arena *arena, const uint8_t *data, size_t size,
                        struct wire_digest *ret_digest);
bool wire_decode_pull(struct wire_arena *arena, const uint8_t *data, size_t size,
                      struct wire_pull *ret_pull);
bool wire_decode_part(struct wire_arena *arena, const uint8_t *data, size_t size,
                      struct wire_part *ret_part);
bool wire_decode_addresses(struct wire_arena *arena, const uint8_t *data, size_t size,
                           struct wire_addresses *ret_addresses);
bool wire_decode_hashes_ask(struct wire_arena *arena, const uint8_t *data, size_t size,
                            struct wire_hashes_ask *ret_ask);
bool wire_decode_hashes(struct wire_arena *arena, const uint8_t *data, size_t size,
                        struct wire_hashes *ret_hashes);
bool wire_decode_spread(struct wire_arena *arena, const uint8_t *data, size_t size,
                        struct wire_spread *ret_spread);
bool wire_decode_tree(struct wire_arena *arena, const uint8_t *data, size_t size,
                      struct wire_tree *ret_tree);
bool wire_decode_certificate(struct record_arena *arena, const uint8_t *data, size_t size,
                             struct wire_certificate *ret_certificate);
bool wire_decode_eviction(struct record_arena *arena, const uint8_t *data, size_t size,
                          struct wire_eviction *ret_eviction);
bool wire_decode_proof(struct record_arena *arena, const uint8_t *data, size_t size,
                       struct wire_proof *ret_proof);
bool wire_decode_proof_half(struct record_arena *arena, const uint8_t *data, size_t size,
                            struct wire_proof_half *ret_half);

/* Each writes one message to buffer[capacity]. Returns the size; 0 if the message does not fit. The
 * message must be valid for its decoder (asserted). */
size_t wire_encode_hello(const struct wire_hello *hello, uint8_t *buffer, size_t capacity);
size_t wire_encode_digest(const struct wire_digest *digest, uint8_t *buffer, size_t capacity);
size_t wire_encode_pull(const struct wire_pull *pull, uint8_t *buffer, size_t capacity);
size_t wire_encode_part(const struct wire_part *part, uint8_t *buffer, size_t capacity);
size_t wire_encode_addresses(const struct wire_addresses *addresses, uint8_t *buffer,
                             size_t capacity);
size_t wire_encode_hashes_ask(const struct wire_hashes_ask *ask, uint8_t *buffer, size_t capacity);
size_t wire_encode_hashes(const struct wire_hashes *hashes, uint8_t *buffer, size_t capacity);
size_t wire_encode_spread(const struct wire_spread *spread, uint8_t *buffer, size_t capacity);
size_t wire_encode_tree(const struct wire_tree *tree, uint8_t *buffer, size_t capacity);
size_t wire_encode_certificate(const struct wire_certificate *certificate, uint8_t *buffer,
                               size_t capacity);
size_t wire_encode_eviction(const struct wire_eviction *eviction, uint8_t *buffer, size_t capacity);
size_t wire_encode_proof(const struct wire_proof *proof, uint8_t *buffer, size_t capacity);
size_t wire_encode_proof_half(const struct wire_proof_half *half, uint8_t *buffer, size_t capacity);

#endif
