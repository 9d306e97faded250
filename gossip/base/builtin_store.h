/*
 * How a node finds the table of a built-in store. struct gossip_store_ops cannot grow, and a store
 * of a user may claim any ability. So a built-in store is known by a function that no user can
 * name: its explain is builtin_store_explain().
 */
#ifndef GOSSIP_BUILTIN_STORE_H
#define GOSSIP_BUILTIN_STORE_H

#include "gossip/store.h"

/* A built-in store that can have a table embeds this as its first member. */
struct builtin_store {
    struct gossip_store base;
    struct gossip_table *table; /* NULL: it has none. */
    const char *(*explain)(struct gossip_store *store);
    int (*check_process)(struct gossip_store *store);
};

/* CHILD if a built-in store belongs to the parent of this process. */
int builtin_store_check_process(struct gossip_store *store);

const char *builtin_store_explain(struct gossip_store *store);

#endif
