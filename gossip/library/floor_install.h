/*
 * Drives floors/take.h on a node without a transport, for imports and recoveries. The order of
 * calls and the errors are as there.
 */
#ifndef GOSSIP_FLOOR_INSTALL_H
#define GOSSIP_FLOOR_INSTALL_H

#include "gossip/floors/take.h"
#include "gossip/library/handle.h"

/* Opens a batch, unless one is open, so that the node may be changed. */
int floor_install_step(struct gossip *gossip);

/* Like take_accept(). Also returns PRUNED if the store cannot have a floor. */
int floor_install_accept(struct gossip *gossip, struct take *take);
int floor_install_kept(struct gossip *gossip, struct take *take, const struct page_item *item);

/* Saves all that waits. After take_end(), that is the floor. */
[[nodiscard]] int floor_install_save(struct gossip *gossip, struct take *take);

/* Destroys a take after floor_install_accept(), done or not, and makes the node again. Returns
 * error if that is one. */
int floor_install_close(struct gossip *gossip, struct take *take, int error);

#endif
