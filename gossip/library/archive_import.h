/*
 * The steps of an import that floors and recoveries share.
 */
#ifndef GOSSIP_ARCHIVE_IMPORT_H
#define GOSSIP_ARCHIVE_IMPORT_H

#include "gossip/gossip.h"

struct archive_block;

/* Gives a block to the node of a gossip without transport, and commits when the batch is full.
 * Counts blocks that the node refuses in *refused. */
int import_block(struct gossip *gossip, const struct archive_block *block, uint64_t *refused);

/* Commits what the node has made of the blocks so far. */
[[nodiscard]] int import_commit(struct gossip *gossip);

#endif
