/*
 * Names the puts and deletes that a cut takes back, so that somebody can write them again.
 */
#ifndef GOSSIP_TAKEN_BACK_H
#define GOSSIP_TAKEN_BACK_H

#include "gossip/state/state.h"

/* Call this when an author gets a new cut. Gives notices of its puts and deletes from the cut up to
 * counted, the last event that counted before. DAMAGED, IO, NOMEM. */
int taken_back_tell(struct gossip_node *node, struct author *author, uint64_t counted);

/* Call this at the end of a batch. It names the values below the floor, by one search for all cuts
 * of the batch. The search is not spread over later batches, because a stop between them would lose
 * the names, and nothing else tells of these values. DAMAGED, IO, NOMEM. */
int taken_back_finish(struct gossip_node *node);

#endif
