/*
 * Searches this node's store for its own events behind cuts, and makes them wait (originals.h).
 *
 * A branch can have more events than may wait. The search then leaves a bookmark, and goes on from
 * there when these are written. So it reads a branch twice, however long that is.
 */
#ifndef GOSSIP_STORED_BRANCHES_H
#define GOSSIP_STORED_BRANCHES_H

#include "gossip/state/state.h"

/* Does a slice of the search. Returns 1 if it must be called again before any copy is written.
 * DAMAGED, IO, NOMEM. */
int stored_branches_search(struct gossip_node *node);

/* Whether the last search has left a bookmark. */
bool stored_branches_have_rest(const struct reissue *reissue);

void stored_branches_end(struct reissue *reissue);

#endif
