/*
 * Finds the keys whose old value a fork may hide from an undo.
 *
 * Say a price is 1, a good write makes it 2, and a wrong one makes it 20. Then a fork cuts the good
 * write off. Its owner copies it without its key, since it was replaced (publish/lineage.h). Among
 * the events that count, the value before the wrong write is now 1, and undo must not put that.
 *
 * This can happen only if the context of the range reaches behind a fork's cut. It is harmless for
 * a write whose copy the range had seen. Having seen the epoch of the copies is not enough, because
 * they come in parts, and those of another branch can come much later.
 *
 * A context names numbers and no branch, so only the writer of the range knows which writes it had
 * seen. Other nodes refuse the whole range, and so does a writer whose floor may have swallowed a
 * part of the branch.
 *
 * Errors: IO, DAMAGED, NOMEM.
 */
#ifndef GOSSIP_UNDO_FORKS_H
#define GOSSIP_UNDO_FORKS_H

#include "gossip/library/reads/undo.h"

struct gossip_node;
struct undo_forks;

/* The range must be stored. Returns UNDO_FORKED, or UNDO_POSSIBLE with *ret_forks, which is the
 * caller's to close. */
int undo_forks_open(struct gossip_node *node, struct undo_range range,
                    struct undo_forks **ret_forks);

/* Reads a few events of the members that have forked. Returns 1, or 0 once all are read. PRUNED. */
int undo_forks_read(struct gossip_node *node, struct undo_forks *forks);

/* Call this after all are read. */
bool undo_forks_hide(const struct undo_forks *forks, const char *key);

void undo_forks_close(struct undo_forks *forks); /* NULL is allowed. */

#endif
