/*
 * Copies the rows of a database to a new one, in steps. A copy of its pages would also have the
 * free ones, with all that was pruned. The functions return SQLite's codes.
 */
#ifndef GOSSIP_STORE_SQLITE_PACK_H
#define GOSSIP_STORE_SQLITE_PACK_H

#include <stddef.h>

struct sqlite3;

/* Set from and to, which is empty, and leave the rest zero. */
struct sqlite_pack {
    struct sqlite3 *from;
    struct sqlite3 *to;
    size_t object; /* Among schema_objects. */
    struct sqlite3_stmt *select;
    struct sqlite3_stmt *insert;
};

/* Whether a database has free pages or a floor. */
int sqlite_pack_is_needed(struct sqlite3 *db, bool *ret_is_needed);

int sqlite_pack_begin(struct sqlite_pack *pack);

/* Copies about so many bytes. SQLITE_DONE when all is copied and durable. */
int sqlite_pack_step(struct sqlite_pack *pack, size_t bytes);

/* Call this before the connections are closed. */
void sqlite_pack_clear(struct sqlite_pack *pack);

#endif
