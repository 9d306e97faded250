/*
 * How a node becomes read-only when a save finds no room, and how it finds back. room.h has the
 * states and the rules.
 */
#ifndef GOSSIP_READ_ONLY_H
#define GOSSIP_READ_ONLY_H

#include "gossip/gossip.h"

/* Call this when a save has found no room. Fails the batch's publications, unless the reserve may
 * take them, and rebuilds the node. is_floor: a floor was being taken. Errors as of rebuild_node().
 */
int read_only_begin(struct gossip *gossip, bool is_floor);

/*
 * Goes on although the disk is too full to save this start. The node shows what the store holds,
 * writes nothing, and sends nothing, because its next start would not remember this boot. Evidence
 * that the store was set back is left for a start that can be saved. FULL if the store is empty:
 * there is nothing to show.
 */
int read_only_start(struct gossip *gossip);

/* Makes a read-only node writable again, if that is due and there is room. Errors as of the store,
 * but never FULL. */
int read_only_retry(struct gossip *gossip);

/* Tells the user that the disk is full, or no longer, unless the last notice has said so. A retry
 * that finds room proves little, so only a saved event ends a full disk for the user. */
void read_only_tell(struct gossip *gossip, bool is_full);

/* Saves on a full disk that a member is back, from the room that is held for pruning. Otherwise the
 * next start would count on from the member's old absence, and give it up too early. */
[[nodiscard]] int read_only_save_returns(struct gossip *gossip);

#endif
