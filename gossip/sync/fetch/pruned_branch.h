/*
 * Reads what a peer has left of a branch of ours whose beginning it has pruned: the values below
 * its floor, then the events above. No pull can bring these, so they come as excerpts, at the end
 * of a comparison of values (audit.h). docs/reference/protocol.md, "The owner writes again".
 */
#ifndef GOSSIP_PRUNED_BRANCH_H
#define GOSSIP_PRUNED_BRANCH_H

#include "gossip/format/page.h"
#include "gossip/state/state.h"

/* All zero: before the first author. */
struct pruned_branch {
    struct lineage *lineage;
    uint32_t authors; /* How many authors we have looked at. The last of them is being read. */
    /* 0 while we read the peer's kept values. Then the seq of its floor, and later of the last
     * event read. */
    uint64_t seq;
    uint8_t hash[GOSSIP_HASH_SIZE]; /* The hash of the event at seq. */
};

/* Whether we look for such a branch. */
bool pruned_branch_is_sought(const struct gossip_node *node);

/* Begins with the next own author that has forked. Returns 1 and its first query, or 0 if none is
 * left. Call it only if reissue_rests(): a whole branch gives better copies. NOMEM. */
int pruned_branch_begin(struct gossip_node *node, struct pruned_branch *branch,
                        struct query *ret_query);

/* Reads the answer to *query after its version, and notes the events to be written again. Returns 1
 * and the next query, or 0 at the author's end or if no more events can wait. FORGED, DAMAGED, IO,
 * NOMEM. */
int pruned_branch_read(struct gossip_node *node, struct pruned_branch *branch, struct reader page,
                       struct query *query);

/* Lets the node write what was noted. */
void pruned_branch_end(struct gossip_node *node, struct pruned_branch *branch);

#endif
