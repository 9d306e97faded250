/*
 * SQLite's connection to a store's database: its settings, the log and its checkpoints, and the
 * meaning of SQLite's errors.
 */
#ifndef GOSSIP_STORE_SQLITE_DATABASE_H
#define GOSSIP_STORE_SQLITE_DATABASE_H

#include "gossip/base/explanation.h"
#include "gossip/store.h"
#include "store/base/files.h"
#include "store/sqlite/sqlite_lengths.h"
#include "store/sqlite/sqlite_waiter.h"

#include <stddef.h>
#include <stdint.h>

struct sqlite3;

/* What the store was doing when SQLite failed. The same code can mean different things. */
enum sqlite_phase {
    PHASE_OPENING,
    PHASE_READING,
    PHASE_SAVING,
    PHASE_COMMITTING,
    PHASE_CHECKPOINTING,
};

struct sqlite_database {
    struct file_system *files;
    char *path;
    struct sqlite3 *db; /* NULL: not connected. */
    int pin;            /* From files->ops->pin(), or -1. */
    uint64_t page_size;
    uint64_t wal_pages;        /* Pages in the log after the last commit. */
    uint64_t checkpoint_at;    /* The next checkpoint comes at this many pages. */
    uint64_t checkpoint_pages; /* The present distance of checkpoints. */
    uint64_t checkpoint_usual; /* The same where no limit shortens it. */
    int failure;               /* What every later save returns; GOSSIP_OK: no error. */
    bool busy;                 /* A visit is running. */
    bool had_log;              /* There was a log when the file was opened. */
    bool is_renewal_due;       /* The log is not durable yet for lack of room: no saves. */
    bool is_migrating;         /* New tables are there, but not committed: see sqlite_file.h. */
    bool reads_old;            /* The old tables can be read as they are. */
    uint64_t old_version;      /* Of the tables before. */
    sqlite_waiter *waiter;     /* NULL: SQLite syncs each commit itself. */
    void *waiter_context;
    bool is_sync_off; /* SQLite may be set not to sync a commit. */
    struct sqlite_lengths lengths;
    struct explanation explanation;
};

/* Starts without a path and a connection. INVALID (SQLite is too old), NOMEM. */
int sqlite_database_begin(struct sqlite_database *database, struct file_system *files);

/* Connects to the file path and applies all settings. path is database->path, or a temporary one
 * while the file is made. The caller closes the connection, also after an error. LOCKED,
 * PERMISSION, NOT_FOUND, FULL, DAMAGED, NOMEM, IO. */
int sqlite_database_connect(struct sqlite_database *database, const char *path);

/* Keeps all other users of SQLite out of the file until the connection is closed. The connection
 * must have read the file. LOCKED, PERMISSION, IO. */
int sqlite_database_lock(struct sqlite_database *database);

/* The first makes SQLite write commits to a log (WAL). The second reads page_size, and counts the
 * log's pages from then on. */
int sqlite_database_use_log(struct sqlite_database *database);
int sqlite_database_count_log(struct sqlite_database *database);

/* Call the first before a save. If it returns true, SQLite leaves the sync of the next commit to
 * the waiter. Then the second must follow, with the result of the save; it syncs a commit that was
 * made, and returns the final result. IO: the outcome is unknown. */
[[nodiscard]] bool sqlite_database_defer_sync(struct sqlite_database *database);
[[nodiscard]] int sqlite_database_catch_up_sync(struct sqlite_database *database, int error);

/* Call this before any write. Makes sure that SQLite syncs commits itself again. NOMEM. */
[[nodiscard]] int sqlite_database_restore_sync(struct sqlite_database *database);

/* OK, or IO if somebody has shortened a file. Then failure is set, and explained. Each checkpoint
 * checks that by itself. */
int sqlite_database_check_lengths(struct sqlite_database *database, enum lengths_check check);

/* Gives the database's file the size that a checkpoint needs, or leaves it as it was. FULL, IO,
 * NOMEM. */
int sqlite_database_allocate(struct sqlite_database *database);

/* Copies the log into the database now, so that the next save uses the log's room again. FULL,
 * DAMAGED, IO, NOMEM. */
[[nodiscard]] int sqlite_database_copy_log(struct sqlite_database *database);

/* The same, and cuts the log's file to no bytes. */
[[nodiscard]] int sqlite_database_empty_log(struct sqlite_database *database);

/* Copies the log into the database when it has grown long. Lack of room or memory is no error: the
 * log grows on, and the next try comes when it has grown by as much again. DAMAGED, IO. Pruning
 * changes scattered pages, which take longer to copy: then a quarter is enough. */
[[nodiscard]] int sqlite_database_checkpoint(struct sqlite_database *database, bool is_scattered);
bool sqlite_database_log_is_long(const struct sqlite_database *database, bool is_scattered);

/* Three ways to close the connection, if there is one. No statement may be left. disconnect changes
 * no settings; abandon is for a store that could not be opened; close is for one that was in use.
 */
void sqlite_database_disconnect(struct sqlite_database *database);
void sqlite_database_abandon(struct sqlite_database *database);
void sqlite_database_close(struct sqlite_database *database);

/* Runs sql and writes the first column of its first row as text; empty if there is no row. */
int sqlite_database_ask(struct sqlite_database *database, const char *sql, char *ret_answer,
                        size_t size);

/* Like gossip_sqlite_check(). */
int sqlite_database_check(struct sqlite_database *database, gossip_sqlite_report *report,
                          void *context);

/* How many rows were inserted, changed or deleted by this connection. */
uint64_t sqlite_database_total_changes(struct sqlite_database *database);

/* Returns the enum gossip_error for SQLite's code. system_error is an errno, or 0. */
int sqlite_classify(enum sqlite_phase phase, int code, int system_error);

/* Tells the user what to do after an error of the database. */
const char *sqlite_advice(enum sqlite_phase phase, int error);

/* Explains SQLite's code. Sets failure if nothing may be written any more. Returns the enum
 * gossip_error. */
int sqlite_database_failed(struct sqlite_database *database, enum sqlite_phase phase, int code);

/* The same for a file that was used without the connection. system_error is an errno, or 0. */
int sqlite_database_failed_with(struct sqlite_database *database, enum sqlite_phase phase, int code,
                                int system_error);

/* Explains how a row of a table is damaged. Sets failure and returns DAMAGED. */
int sqlite_database_damaged(struct sqlite_database *database, const char *table, const char *how);

#endif
