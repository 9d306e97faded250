/*
 * Builds the core from the store: at a start, and whenever it knows things that were not saved.
 * That happens after a full disk, a lack of memory, or a floor from a peer.
 */
#ifndef GOSSIP_REBUILD_H
#define GOSSIP_REBUILD_H

#include "gossip/state/state.h"

/* Makes the node from the store. The arguments are as in struct gossip_node_config. */
int rebuild_make_node(struct gossip *gossip, uint64_t boot_count, const struct lasting *lasting);

/* Saves what the start of the node has made: its boot, and what it found out about the store. */
[[nodiscard]] int rebuild_save_start(struct gossip *gossip);

/* Replaces a node that is ahead of its store by a new one, made from the store. Of the old node's
 * batch, nothing but requests for events has been sent. If this fails, the old node stays, marked
 * as stale. */
int rebuild_node(struct gossip *gossip);

/* Survives running out of memory twice in a row: drops the batch, keeps the publications, and lets
 * the next run make the node again. Any other error stops the node, and is returned. */
int rebuild_after_error(struct gossip *gossip, int error);

#endif
