/*
 * Kept values that a listing has read ahead. To list a key takes four scans of the table. With this
 * copy of neighbouring entries, one scan serves many keys.
 */
#ifndef GOSSIP_AHEAD_H
#define GOSSIP_AHEAD_H

#include "gossip/values/kept.h"

/* NULL: nothing is read yet. Its owner calls free(). */
struct ahead;

/* Reads up to count entries from key on, unless the first few are there. DAMAGED, IO, NOMEM. */
int ahead_read(const struct gossip_node *node, struct ahead **ahead, const char *key, size_t count);

/* Like kept_of(), only for reading. It uses the copy unless the floor has changed since. */
struct kept ahead_kept(const struct gossip_node *node, struct ahead *ahead);

#endif
