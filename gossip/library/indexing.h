/*
 * When the index of keys (values/key_index.h) is brought up to date, and saved.
 */
#ifndef GOSSIP_INDEXING_H
#define GOSSIP_INDEXING_H

#include "gossip/gossip.h"

/* Whether indexing_work() has something to do. */
bool indexing_has_work(struct gossip *gossip);

/* Works on the index of keys for a moment, between two batches. Without room the index stays in
 * memory; the next batch that has no room tells the user. */
int indexing_work(struct gossip *gossip);

/* Does all work on the index of keys that is due. The batch must be saved. DAMAGED, IO, NOMEM. */
int indexing_complete(struct gossip *gossip);

/* Whether the index of keys has yet to read delivered events. */
bool host_is_indexing(const struct gossip *gossip);

#endif
