/*
 * Names the puts and deletes that a cut takes back, so that somebody can write them again.
 */
#ifndef GOSSIP_TAKEN_BACK_H
#define GOSSIP_TAKEN_BACK_H

#include "gossip/state/state.h"

/* The author has a new cut. Its events up to counted had counted before. DAMAGED, IO, NOMEM. */
int taken_back_tell(struct gossip_node *node, const struct author *author, uint64_t counted);

#endif
