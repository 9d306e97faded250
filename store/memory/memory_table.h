/*
 * The table of the memory store.
 */
#ifndef GOSSIP_STORE_MEMORY_TABLE_H
#define GOSSIP_STORE_MEMORY_TABLE_H

#include "gossip/base/explanation.h"
#include "gossip/store.h"

struct memory_entry;

struct memory_table {
    struct gossip_table base;
    struct gossip_store *store;
    struct explanation *explanation; /* The store's. */
    struct memory_entry **entries;   /* Ascending by space and key. */
    size_t count;
    size_t capacity;
};

void memory_table_start(struct memory_table *table, struct gossip_store *store,
                        struct explanation *explanation);
void memory_table_clear(struct memory_table *table);

#endif
