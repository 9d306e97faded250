/*
 * How a node finds the table of a built-in store. struct gossip_store_ops cannot grow, and a store
 * of a user may claim any ability. So a built-in store is known by a function that no user can
 * name: its explain is builtin_store_explain().
 */
#ifndef GOSSIP_BUILTIN_STORE_H
#define GOSSIP_BUILTIN_STORE_H

#include "gossip/store.h"

/* Whether the next start would find what a store saves now. The last four states are final, but a
 * stranded store still reaches one of the last three. */
enum store_files {
    STORE_FILES_KEPT,
    STORE_FILES_MOVED, /* Its whole directory was removed or renamed. Saves go on. */
    /* A file has lost its name, and the rescue has failed. Each save is FULL, also the one that has
     * found the loss, although the open files have that one. */
    STORE_FILES_STRANDED,
    /* In these states each save is IO, and the explanation ends with the step to take. */
    STORE_FILES_IN_PLACE, /* The next start finds all that was acknowledged. */
    STORE_FILES_COPIED,   /* A copy beside the store has all. */
    STORE_FILES_LACKING,  /* A file was shortened, or the path leads to an older copy. */
};

/* A built-in store that can have a table embeds this as its first member. */
struct builtin_store {
    struct gossip_store base;
    struct gossip_table *table; /* NULL: it has none. */
    const char *(*explain)(struct gossip_store *store);
    int (*check_process)(struct gossip_store *store);
    enum store_files (*files)(struct gossip_store *store, bool looks); /* NULL: it has none. */
    bool (*is_removed)(struct gossip_store *store);                    /* Likewise. */
};

/* Whether no start would find what the store saves now, because its files were removed with their
 * directory. This looks anew, which takes one system call. */
bool builtin_store_is_removed(struct gossip_store *store);

/* The state that the store knows. If looks, it first looks anew and rescues, which can take long.
 */
enum store_files builtin_store_files(struct gossip_store *store, bool looks);

/* CHILD if a built-in store belongs to the parent of this process. */
int builtin_store_check_process(struct gossip_store *store);

const char *builtin_store_explain(struct gossip_store *store);

#endif
