/*
 * Stretches of keys without a value. The index lists a deleted key until its events are pruned, and
 * a listing would read each one again. This is only in memory: after a start, the first listing
 * or count of keys finds the stretches, and later deletes extend them.
 */
#ifndef GOSSIP_DELETED_H
#define GOSSIP_DELETED_H

#include "gossip/state/state.h"

struct deleted;

void deleted_destroy(struct deleted *deleted); /* NULL is allowed. */

/* Notes that a key has no value now. next is the next key in the index; NULL: there is none. NOMEM.
 */
int deleted_add(struct gossip_node *node, struct deleted **deleted, const char *key,
                const char *next);

/* Notes that a key may have a value again. next is as above. NOMEM. */
int deleted_remove(struct deleted *deleted, const char *key, const char *next);

/* If key is in a stretch in which no key had a value at this delivery, returns the key at which the
 * stretch ends; "" if it has no end. Else NULL. Lent until the next change. */
const char *deleted_find(struct gossip_node *node, struct deleted *deleted, const char *key,
                         uint64_t delivery);

#endif
