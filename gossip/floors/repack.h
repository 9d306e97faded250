/*
 * Packs the mentions and the floor that an earlier version has stored plain, a little at a time.
 * Both forms can be read, so a crash may come anywhere. Errors as in floor_store.h.
 */
#ifndef GOSSIP_REPACK_H
#define GOSSIP_REPACK_H

#include "gossip/floors/floor_store.h"

/* Finds whether there is work, after the floor is loaded. Then node->floor.repack is not NULL. */
int repack_start(struct gossip_node *node);

/* Saves at most one commit. Without room, or at damage, the rest waits for the next start. */
int repack_work(struct gossip_node *node);

void repack_end(struct gossip_node *node);

#endif
