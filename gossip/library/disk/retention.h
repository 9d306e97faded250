/*
 * Pruning by the program's rules, and the work on floors between two batches.
 */
#ifndef GOSSIP_DISK_RETENTION_H
#define GOSSIP_DISK_RETENTION_H

#include "gossip/retention.h"

/* Reads a program's struct. False if its size is wrong. */
bool retention_read(const struct gossip_retention *given, struct gossip_retention *ret_retention);

/* Saves a slice of what concerns the floor, right after a batch. DAMAGED, IO, NOMEM. */
bool retention_has_work(const struct gossip *gossip);
int retention_work(struct gossip *gossip);

/* The last part of that work: a look at the room, if one is due. */
int retention_look_at_room(struct gossip *gossip);

#endif
