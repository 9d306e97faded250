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

/* Notes the next event of a branch, if it has a payload or a key and was not written again yet. */
int originals_note(struct gossip_node *node, struct lineage *lineage, uint64_t seq,
                   const uint8_t hash[GOSSIP_HASH_SIZE], const struct frame *frame);

/* Notes a later event of a branch that has its copy already. It may have replaced waiting ones. */
void originals_note_copied(struct reissue *reissue, const struct lineage *lineage,
                           const struct frame *frame);

/* Whether an original of so many bytes finds no room. Then none does until all are written. */
bool originals_close_if_full(struct reissue *reissue, size_t bytes);

/* Drops all that wait. Peers are asked for their branches again. */
void originals_forget(struct gossip_node *node);

void original_clear(struct original *original);

#endif
