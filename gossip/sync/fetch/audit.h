/*
 * Finds values that are missing below our floor. A floor that we took may have left some out, and a
 * cut below the floor brings back values that we have removed.
 *
 * A peer that has all events up to our floor lists its present values. Those of them that lie below
 * our floor are values as of our floor too, so we take what we lack. This happens once with each
 * peer, and again when one of us has got a floor, a value or a cut.
 *
 * Most comparisons find nothing, as after an eviction that cuts no event. But a node cannot know
 * that beforehand: the peer may have had events behind the cut that the node never saw. So it first
 * asks for the hash of each range of the list, and reads only the ranges in which its own values
 * have another hash.
 *
 * A node that takes values in this way can be lied to. So those of its peers that lack no value
 * read its list too, and delete again what they know to be replaced (floors/revived.h).
 *
 * The owner of a fork then reads what the peer has left of its branches (pruned_branch.h).
 */
#ifndef GOSSIP_AUDIT_H
#define GOSSIP_AUDIT_H

#include "gossip/base/bytes.h"
#include "gossip/state/state.h"

/* Whether this node may lack values below its floor, as after it has taken a floor. */
bool audit_is_needed(const struct gossip_node *node);

/* Whether we compare values with this peer, for our sake or for its own. */
bool audit_concerns(const struct gossip_node *node, const struct peer *peer);

/* Whether this peer may still bring a pruned branch of ours. */
bool audit_awaits_branch(const struct gossip_node *node, const struct peer *peer);

/* Begins to compare with peer, if that is due. DAMAGED, IO, NOMEM. */
int audit_review(struct gossip_node *node, uint32_t peer);

enum gossip_verdict audit_receive_page(struct gossip_node *node, uint32_t peer,
                                       struct reader message, int *ret_error);

int audit_time(struct gossip_node *node);
uint64_t audit_deadline(const struct gossip_node *node);
void audit_check(const struct gossip_node *node, const struct sample *sample);

/* For the driver, right after each batch: saves what was found. Returns 1 and a notice if there
 * were values. Errors as in floor_store.h. */
bool audit_has_work(const struct gossip_node *node);
int audit_work(struct gossip_node *node, struct gossip_notice *ret_notice);

/* Ends the comparison, if there is one. */
void audit_clear(struct gossip_node *node);

#endif
