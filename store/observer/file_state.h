/*
 * The state of a file store: all its records, as lines of text, in a file beside the clock.
 *
 *     gossip-file-store 1
 *     clock SIZE HASH                      the clock file that belongs to this state
 *     before SIZE HASH                     the clock file before this save
 *     meta NAME number N                   or: meta NAME bytes xHEX
 *     author N ID KEY EPOCH have N floor N cut N head HASH mentions N HASH unsealed N
 *     mentions AUTHOR INDEX N N N ...      the authors that AUTHOR has named, from INDEX on
 *     signed TYPE ID xHEX
 *     peer KEY ADDRESS
 *     check HASH                           BLAKE2b-256 of all lines before this one
 *
 * Numbers are decimal, everything else is lower-case hexadecimal. In a name, every character but
 * A-Z a-z 0-9 . _ - is written as %HEX. Any records have exactly one text, and any other text is
 * refused.
 */
#ifndef GOSSIP_STORE_FILE_STATE_H
#define GOSSIP_STORE_FILE_STATE_H

#include "gossip/base/explanation.h"
#include "gossip/store.h"

/* Identifies the content of a clock file. */
struct file_content {
    uint64_t size;
    uint8_t hash[GOSSIP_HASH_SIZE];
};

struct file_state {
    struct file_content clock;
    struct file_content before;
};

void file_content_of(const char *text, size_t size, struct file_content *ret_content);
bool file_content_equal(const struct file_content *a, const struct file_content *b);

/* Writes the records of a memory store. The caller frees *ret_text. NOMEM. */
[[nodiscard]] int file_state_write(struct gossip_store *records, const struct file_state *state,
                                   char **ret_text, size_t *ret_size);

/* Whether text begins like a state of any version. */
bool file_state_is(const char *text, size_t size);

/* Reads a state into an empty memory store. path is for explanations. FOREIGN (not a state, or one
 * of another version), DAMAGED, NOMEM. */
int file_state_read(const char *path, const char *text, size_t size, struct gossip_store *records,
                    struct file_state *ret_state, struct explanation *explanation);

#endif
