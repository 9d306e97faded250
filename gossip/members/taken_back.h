/*
 * Names the puts and deletes that a cut takes back, so that somebody can write them again.
 */
#ifndef GOSSIP_TAKEN_BACK_H
#define GOSSIP_TAKEN_BACK_H

#include "gossip/state/state.h"

/* Call this when an author gets a new cut. Gives notices of its puts and deletes from the cut up to
 * counted, the last event that counted before. DAMAGED, IO, NOMEM. */
int taken_back_tell(struct gossip_node *node, const struct author *author, uint64_t counted);

#endif
