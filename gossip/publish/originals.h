/*
 * The own events that wait to be written again.
 *
 * Errors: DAMAGED, IO, NOMEM.
 */
#ifndef GOSSIP_ORIGINALS_H
#define GOSSIP_ORIGINALS_H

#include "gossip/publish/lineage.h"

/* Whether an author is ours and has forked. An eviction does not count: it was made on purpose. */
bool is_forked_own(const struct gossip_node *node, const struct author *author);

/* Notes the events behind cuts that this node has stored. */
int originals_find_stored(struct gossip_node *node);

/* Notes the next event of a branch, if it has a payload or a key and was not written again yet. */
int originals_note(struct gossip_node *node, struct lineage *lineage, uint64_t seq,
                   const uint8_t hash[GOSSIP_HASH_SIZE], const struct frame *frame);

/* Drops all that wait. Peers are asked for their branches again. */
void originals_forget(struct gossip_node *node);

void original_clear(struct original *original);

#endif
