/*
 * Migrations: SQL that turns the tables of each earlier version into those of the next.
 *
 * When the store opens a file, it runs all the steps needed in one transaction, and checks the
 * tables before it commits. So a crash leaves the old tables or the new ones, and a file with wrong
 * tables stays as it was. The SQL may call event_checksum(delivery, author, seq, hash_seal, body)
 * and context_checksum(delivery, context), which are the functions of checksum.h.
 *
 * There may be millions of events, and little memory and disk space. SQLite keeps each page that a
 * statement changes in memory until the statement ends. So:
 *   - Never copy events. Add a column (ALTER TABLE), fill it, and write the table's text from
 *     schema.c into sqlite_schema.
 *   - Add WHERE delivery BETWEEN ?1 AND ?2 to a statement that changes many rows. The store runs it
 *     for one range of events after the other.
 *   - DELETE FROM a table before DROP TABLE. DELETE needs no such memory, and then DROP TABLE has
 *     nothing to keep in memory.
 *
 * Every version must change the text of some table, if only a comment in it. By that text `recover`
 * tells the store of a newer version from a store whose version number has a flipped bit.
 */
#ifndef GOSSIP_STORE_MIGRATION_H
#define GOSSIP_STORE_MIGRATION_H

#include <stddef.h>

/* The step from version to version + 1. */
struct migration {
    int version;
    const char *sql; /* One or more statements. */
};

/* The step from version to the next; NULL: there is none. */
const struct migration *migration_from(int version);

/* Version 5 had an early form, without floors. The first SQL answers 1 for such a file; the second
 * turns it into the released form. */
extern const char migration_is_early_5[];
extern const char migration_from_early_5[];

/* For tests: uses these steps, which are lent, in place of our own. NULL: our own again. */
void migration_replace(const struct migration *steps, size_t count);

#endif
