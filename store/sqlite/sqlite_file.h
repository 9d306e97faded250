/*
 * The file of a store's database, and the files that SQLite leaves beside it. These functions check
 * the file before SQLite touches it, and make, open, migrate and remove it.
 *
 * All but the last need a database that has a path. sqlite_database_abandon() or
 * sqlite_database_close() closes what they open.
 */
#ifndef GOSSIP_STORE_SQLITE_FILE_H
#define GOSSIP_STORE_SQLITE_FILE_H

#include "gossip/base/explanation.h"
#include "store/base/files.h"
#include "store/sqlite/sqlite_database.h"

/* OK if a new store can be made at the path. EXISTS, PERMISSION, NOMEM, IO. */
int sqlite_file_check_free(struct sqlite_database *database);

/* OK if no log or journal is left at the path. SQLite would apply it to a new file there. EXISTS,
 * PERMISSION, NOMEM, IO. */
int sqlite_file_check_log(struct sqlite_database *database);

/* OK unless a rescued copy stands beside path (sqlite_names.h). INVALID, NOMEM. */
int sqlite_file_check_rescued(struct file_system *files, const char *path,
                              struct explanation *explanation);

/* Checks the file as far as possible before SQLite touches it or the files beside it. NOT_FOUND,
 * FOREIGN, DAMAGED, PERMISSION, NOMEM, IO. */
int sqlite_file_examine(struct sqlite_database *database);

/* OK if no process has the database open. Asks for SQLite's own lock, so it works even if the lock
 * file was removed under a running node. LOCKED, NOT_FOUND, PERMISSION, NOMEM, IO. */
int sqlite_file_check_unused(struct sqlite_database *database);

/* Makes the file, complete and durable, or nothing. The caller holds the lock file. */
[[nodiscard]] int sqlite_file_create(struct sqlite_database *database);

/* Opens the file: takes SQLite's lock on it, makes durable what is left in its log, migrates old
 * tables and checks all tables. The new tables can be used, but are not committed yet: the caller
 * may still refuse the store, which then stays as it was. The caller holds the lock file. LOCKED:
 * nothing was written. */
int sqlite_file_open(struct sqlite_database *database);

/* Commits new tables, if there are any. Comes before anything else is written. FULL: nothing was
 * changed. NOMEM, IO. */
[[nodiscard]] int sqlite_file_settle(struct sqlite_database *database);

/* The same for a caller that only reads. Old tables that can be read stay, so that their release
 * can still open the store. */
[[nodiscard]] int sqlite_file_end_transaction(struct sqlite_database *database);

/* Comes before each save. Makes the log durable if there was no room for that when the file was
 * opened, and commits new tables. FULL: there is still no room. NOMEM, IO. */
[[nodiscard]] int sqlite_file_renew(struct sqlite_database *database);

/* Called last, when nothing can refuse the file any more. Makes the names of the log and of the
 * file durable: SQLite does not do that for the log, and whoever made the file may have been killed
 * before. From here on the pages of the log are counted. */
[[nodiscard]] int sqlite_file_keep(struct sqlite_database *database);

/* OK if an interrupted removal has left something at the path, but not the file. NOT_FOUND: there
 * is nothing, or the file. PERMISSION, NOMEM, IO. */
int sqlite_file_check_rest(struct sqlite_database *database);

/* Removes the store: the file, and everything beside it except the lock file. The caller holds the
 * lock. */
int sqlite_file_remove(struct sqlite_database *database);

/* Removes a database that is not a store, or no longer one: path, if it exists, and what SQLite may
 * have left beside it. PERMISSION, NOMEM, IO. */
int sqlite_file_discard(struct file_system *files, const char *path,
                        struct explanation *explanation);

#define SELECT_OWN_KEY "SELECT lower(hex(value)) FROM meta WHERE name = 'key'"

/* Like sqlite_database_ask(), for a database without a connection, which another process may use.
 * It changes no file. Unless reads_log, the answer is as of the last checkpoint. */
int sqlite_file_ask(struct sqlite_database *database, bool reads_log, const char *sql,
                    char *ret_answer, size_t size);

/* Like sqlite_store_peek(), after sqlite_file_examine(). */
int sqlite_file_peek(struct sqlite_database *database, uint8_t ret_key[GOSSIP_KEY_SIZE]);

#endif
