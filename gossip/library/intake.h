/*
 * Drives floors/take.h on a node without a transport, for imports and recoveries. The order of
 * calls and the errors are as there.
 */
#ifndef GOSSIP_INTAKE_H
#define GOSSIP_INTAKE_H

#include "gossip/floors/take.h"
#include "gossip/library/service.h"

/* Opens a batch, unless one is open, so that the node may be changed. */
int intake_step(struct gossip *gossip);

/* Like take_accept(). Also returns PRUNED if the store cannot have a floor. */
int intake_accept(struct gossip *gossip, struct take *take);
int intake_kept(struct gossip *gossip, struct take *take, const struct page_item *item);

/* Saves all that waits. After take_end(), that is the floor. */
int intake_save(struct gossip *gossip, struct take *take);

/* Destroys a take after intake_accept(), done or not, and makes the node again. Returns error if
 * that is one. */
int intake_close(struct gossip *gossip, struct take *take, int error);

#endif
