/*
 * Blobs: values of any size in the store's table. A blob has an entry for each chunk, under its key
 * and one more byte that counts the chunks. The last chunk is shorter than the others. No key of a
 * space may begin with another.
 *
 * Errors: DAMAGED, IO, NOMEM.
 */
#ifndef GOSSIP_BLOBS_H
#define GOSSIP_BLOBS_H

#include "gossip/base/bytes.h"
#include "gossip/values/segment.h"

struct blob_key {
    uint32_t space;
    const uint8_t *bytes;
    size_t size;
};

/* Reads a blob into a writer that can grow, in the place of what that held. Returns 1, or 0 if
 * there is none. */
int blob_get(struct gossip_table *table, struct blob_key key, struct writer *blob);

/* Adds a blob to changes. old_size is that of the blob that it replaces, or 0. NOMEM also if the
 * writer has failed. */
int blob_put(struct table_changes *changes, struct blob_key key, const struct writer *blob,
             size_t old_size);

/* The same, if the old size is not known. */
int blob_replace(struct gossip_table *table, struct table_changes *changes, struct blob_key key,
                 const struct writer *blob);

int blob_remove(struct table_changes *changes, struct blob_key key, size_t size);

/* Adds the removal of a space's entries to changes, until these have limit entries. Returns 1 if
 * more are left. */
int blobs_remove_all(struct gossip_table *table, uint32_t space, size_t limit,
                     struct table_changes *changes);

#endif
