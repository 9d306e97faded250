/*
 * The frame at the start of an event's body: stamp, kind and context, in a strict form of our own.
 * Every node refuses what is refused here, for ever: see docs/reference/protocol.md, "Body". Also
 * the fields after the frame, for which no event is ever refused.
 */
#ifndef GOSSIP_FRAME_H
#define GOSSIP_FRAME_H

#include "gossip/limits.h"

#include <stddef.h>
#include <stdint.h>

/* A frame that has been read. Lent from the body. */
struct frame {
    uint64_t hlc;
    uint64_t kind;
    uint32_t known_count; /* Entries with a mention number; they come first. */
    uint32_t new_count;   /* Entries with an id. */
    const uint8_t *entries;
    size_t entries_size;
    const uint8_t *fields; /* The bytes after the frame. */
    size_t fields_size;
};

/* One entry of a context. */
struct frame_entry {
    uint64_t mention;  /* Number of the mention; 0: see id. */
    const uint8_t *id; /* GOSSIP_ID_SIZE, or NULL. */
    uint64_t seq;
};

/* The position of a walk over the entries of a frame. */
struct frame_entries {
    const uint8_t *next;
    const uint8_t *end;
    uint32_t knowns;
    uint32_t news;
    uint64_t mention;
};

/* Whether body[size] begins with a valid frame, as far as its bytes alone can tell. What depends on
 * the author's earlier events is checked at delivery. */
bool frame_read(const uint8_t *body, size_t size, struct frame *ret_frame);

/* Walks over the entries in order. frame_read() must have accepted the frame. */
struct frame_entries frame_entries(const struct frame *frame);
bool frame_next(struct frame_entries *entries, struct frame_entry *ret_entry);

/* The author's wall clock when it wrote the event, in milliseconds since 1970. It is the time of
 * the stamp, unless a field says how far the stamp was ahead of the wall clock. */
uint64_t frame_time_ms(const struct frame *frame);

/* Size of a frame with these entries, and its writing. First come the entries with a mention
 * number, ascending by number, then those with an id, ascending by id (asserted when written). */
size_t frame_size(uint64_t kind, const struct frame_entry *entries, size_t count);
void frame_write(uint8_t *ret_bytes, uint64_t hlc, uint64_t kind, const struct frame_entry *entries,
                 size_t count);

/* Size of the field that holds a payload, and its writing. */
size_t payload_field_size(size_t payload_size);
void payload_field_write(uint8_t *ret_bytes, const void *payload, size_t payload_size);

/* Finds the payload: the last field 3. Ignores unknown fields. Returns false if the fields are
 * unreadable or there is no payload. */
bool payload_find(const struct frame *frame, const uint8_t **ret_payload, size_t *ret_size);

/* The field of a reissued event: its author wrote the original in an epoch that forked. The field
 * holds the hash of the original. Written before the payload. */
constexpr int SUPERSEDES_FIELD_SIZE = 4 + GOSSIP_HASH_SIZE;
void supersedes_field_write(uint8_t ret_bytes[SUPERSEDES_FIELD_SIZE],
                            const uint8_t hash[GOSSIP_HASH_SIZE]);

/* Finds that hash, lent from the frame. Returns whether there is one. */
bool supersedes_find(const struct frame *frame, const uint8_t **ret_hash);

/* The field of a copy whose original was written under a former key of the node. It holds that key.
 * *ret_key is lent from the frame. Written after the ttl. */
constexpr int ORIGIN_FIELD_SIZE = 2 + GOSSIP_KEY_SIZE;
void origin_field_write(uint8_t ret_bytes[ORIGIN_FIELD_SIZE], const uint8_t key[GOSSIP_KEY_SIZE]);
bool origin_field_find(const struct frame *frame, const uint8_t **ret_key);

/* The fields of a list of copies (copy_list.h). It supersedes the hash of zeros, so that it counts
 * as a copy. */
size_t list_fields_size(size_t list_size);
void list_fields_write(uint8_t *ret_bytes, const uint8_t *list, size_t list_size);
bool list_field_find(const struct frame *frame, const uint8_t **ret_list, size_t *ret_size);

/* Whether the event stays below a floor under the empty key. */
bool frame_is_copy_or_list(const struct frame *frame);

/* The field for an event that must be written only once, even if the user repeats the request. It
 * holds the key by which the author recognises the request. Written after the payload. */
size_t once_field_size(size_t once_size);
void once_field_write(uint8_t *ret_bytes, const uint8_t *once, size_t once_size);

/* Finds that key, lent from the frame. Returns whether there is one, of 1 to GOSSIP_ONCE_MAX
 * bytes. */
bool once_field_find(const struct frame *frame, const uint8_t **ret_once, size_t *ret_size);

/* Whether this can be the key of a value: 1 to GOSSIP_VALUE_KEY_MAX bytes of UTF-8 without NUL. */
bool key_is_valid(const void *key, size_t size);

/* The field that makes an application event a put or a delete. Written first. */
size_t key_field_size(const char *key);
void key_field_write(uint8_t *ret_bytes, const char *key);

/* Find that key: lent from the frame, or copied with a final NUL. They return whether this is an
 * application event with a valid key. */
bool key_field_find(const struct frame *frame, const uint8_t **ret_key, size_t *ret_size);
bool frame_copy_key(const struct frame *frame, char ret_key[GOSSIP_VALUE_KEY_MAX + 1]);

/* Whether the event has this key; with "", whether it has none. */
bool frame_has_key(const struct frame *frame, const char *key);

constexpr int BESIDE_HASH_SIZE = 16;

/* The events that a put or delete does not replace although they are in its context, by the first
 * bytes of their hashes. */
struct beside {
    size_t count;
    uint8_t hashes[GOSSIP_BESIDE_MAX][BESIDE_HASH_SIZE];
};

bool beside_names(const struct beside *beside, const uint8_t *hash);

/* Their field. Written after the once key, and only if it names any. */
size_t beside_field_size(const struct beside *beside);
void beside_field_write(uint8_t *ret_bytes, const struct beside *beside);

/* Reads it. Bytes past the last whole hash, or past GOSSIP_BESIDE_MAX hashes, mean nothing. */
void beside_field_find(const struct frame *frame, struct beside *ret_beside);

/* The field of a put that expires, and of the delete that ends it. Written after beside, and only
 * if ttl_ms is not 0. */
size_t ttl_field_size(uint64_t ttl_ms);
void ttl_field_write(uint8_t *ret_bytes, uint64_t ttl_ms);

/* Reads it. 0: the event has none, or no key. */
uint64_t frame_ttl_ms(const struct frame *frame);

/* The field for a stamp that is ahead of its author's wall clock: the difference in milliseconds.
 * Written last. Without this field, the stamp has the time of the wall clock. */
constexpr int AHEAD_FIELD_MAX = 1 + 10;
size_t ahead_field_size(uint64_t ahead_ms);
void ahead_field_write(uint8_t *ret_bytes, uint64_t ahead_ms);

#endif
