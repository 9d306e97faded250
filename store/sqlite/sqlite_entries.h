/*
 * The rows of table entries: what struct gossip_table_ops saves and shows.
 */
#ifndef GOSSIP_STORE_SQLITE_ENTRIES_H
#define GOSSIP_STORE_SQLITE_ENTRIES_H

#include "store/sqlite/sqlite_database.h"

struct sqlite3_stmt;

enum entry_statement {
    ENTRY_PUT,
    ENTRY_REMOVE,
    ENTRY_SCAN,
    ENTRY_CHECK,
    ENTRY_REMOVE_CONTEXTS,
    ENTRY_REMOVE_ONCES,
    ENTRY_REMOVE_EVENTS,
    ENTRY_STATEMENTS
};

/* To make one, set database and leave the rest zero. */
struct sqlite_entries {
    struct sqlite_database *database;
    struct sqlite3_stmt *statements[ENTRY_STATEMENTS]; /* NULL until first used. */
};

/* Call this before the connection is closed. */
void sqlite_entries_clear(struct sqlite_entries *entries);

/* Saves or removes one entry, inside a transaction. FULL, DAMAGED, IO, NOMEM. */
int sqlite_entries_put(struct sqlite_entries *entries, const struct gossip_entry *entry);

/* Like scan of struct gossip_table_ops. */
int sqlite_entries_scan(struct sqlite_entries *entries, uint32_t space, const uint8_t *from,
                        size_t from_size, gossip_entry_visit *visit, void *context);

/* Checks about so many more bytes of all rows. Returns 1 when all are checked. DAMAGED, IO,
 * NOMEM. */
int sqlite_entries_check(struct sqlite_entries *entries, size_t bytes);

/* Removes events for a commit of the table, inside its transaction. */
int sqlite_entries_remove_events(struct sqlite_entries *entries,
                                 const struct gossip_removal *removal);

#endif
