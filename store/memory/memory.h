/*
 * The memory store, which ends with the process, and what tests may ask of it beyond
 * gossip/store.h.
 */
#ifndef GOSSIP_STORE_MEMORY_H
#define GOSSIP_STORE_MEMORY_H

#include "gossip/store.h"

#include <stddef.h>

/* Before a save: OK, or CHILD if this process is a child of the one that has opened the store. */
int memory_store_check_process(struct gossip_store *store);

/* For tests: after count more allocations all others fail. SIZE_MAX: no limit. */
void memory_store_limit_allocations(struct gossip_store *store, size_t count);

/* Saves records, and then calls commit, in which a load shows them all. If commit fails, the save
 * is undone and returns the error of commit. In commit, a load also shows signed records without
 * bytes: those that this save removes. */
typedef int memory_store_commit(void *context);
[[nodiscard]] int memory_store_save(struct gossip_store *store, const struct gossip_record *records,
                                    size_t count, memory_store_commit *commit, void *context);

/* Removes events, which cannot fail. */
void memory_store_remove(struct gossip_store *store, const struct gossip_removal *removals,
                         size_t count);

#endif
