/*
 * Row checksums. They show that a bit of a stored row has flipped. They do not stop anybody from
 * changing a row on purpose: hashes and seals do that, but to check them takes a whole chain.
 */
#ifndef GOSSIP_STORE_CHECKSUM_H
#define GOSSIP_STORE_CHECKSUM_H

#include "gossip/store.h"

#include <stddef.h>
#include <stdint.h>

/* The checksum of a row of table events, over all its other columns. */
int64_t checksum_event(uint64_t delivery, uint32_t author, uint64_t seq, const void *hash_seal,
                       size_t hash_seal_size, const void *body, size_t body_size);

/* The checksum of a row of table contexts. */
int64_t checksum_context(uint64_t delivery, const void *context, size_t context_size);

/* The checksum of a row of table entries. */
int64_t checksum_entry(const struct gossip_entry *entry);

/* Whether the stored checksum fits the row. Checksums of table version 3 are accepted too. */
bool checksum_fits_event(int64_t checksum, uint64_t delivery, uint32_t author, uint64_t seq,
                         const void *hash_seal, size_t hash_seal_size, const void *body,
                         size_t body_size);
bool checksum_fits_context(int64_t checksum, uint64_t delivery, const void *context,
                           size_t context_size);

#endif
