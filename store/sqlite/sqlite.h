/*
 * The SQLite store on any file system, and what tests may ask of it beyond gossip/store.h.
 */
#ifndef GOSSIP_STORE_SQLITE_H
#define GOSSIP_STORE_SQLITE_H

#include "gossip/store.h"

#include "store/base/files.h"
#include "store/sqlite/sqlite_waiter.h"

#include <stdint.h>

/* Like gossip_sqlite_open(), for a path in files. files must outlive the store. */
int sqlite_store_open(struct file_system *files, const char *path, enum gossip_sqlite_mode mode,
                      char *ret_explanation, size_t size, struct gossip_store **ret_store);

/* Like gossip_store_remove(), for the path of an SQLite store in files. */
int sqlite_store_remove(struct file_system *files, const char *path, char *ret_explanation,
                        size_t size);

/* OK if no process has the store in the file path open. Asks for SQLite's own lock, so it works
 * even if somebody has removed the lock file. LOCKED, and the errors of opening a file. */
int sqlite_store_check_unused(struct file_system *files, const char *path, char *ret_explanation,
                              size_t size);

/* Examines the real file path, and reads which node's key it names, without a lock and without any
 * write. Returns 1; or 0 if only its log could tell. Errors of opening a store. */
int sqlite_store_peek(const char *path, char *ret_explanation, size_t size,
                      uint8_t ret_key[GOSSIP_KEY_SIZE]);

/* Like gossip_sqlite_salvage(), for a path in files. */
int sqlite_store_salvage(struct file_system *files, const char *path, gossip_record_visit *visit,
                         void *context, struct gossip_salvaged *ret_salvaged);

/* Whether a newer version of this program made the store in the file path: 1 or 0; NOMEM. A version
 * number that is greater only by a flipped bit does not count. SQLite may write to the file and to
 * its log, so give it a copy. */
int sqlite_store_is_newer(struct file_system *files, const char *path);

/* From now on, each save syncs through waiter. Does nothing to another kind of store. */
void sqlite_store_set_waiter(struct gossip_store *store, sqlite_waiter *waiter, void *context);

/* How many rows were inserted, changed or deleted since the store was opened. */
uint64_t sqlite_store_total_changes(struct gossip_store *store);

/* How many pages the log had after the last commit. After a checkpoint the log starts anew. */
uint64_t sqlite_store_wal_pages(struct gossip_store *store);

/* Lets the log grow to this many pages before each checkpoint, in place of the usual number. */
void sqlite_store_checkpoint_every(struct gossip_store *store, uint64_t pages);

/* Copies the log into the database, durably. Call this before you close a store whose database
 * will be moved: a close does not tell if it has left data in the log. FULL, DAMAGED, IO, NOMEM. */
[[nodiscard]] int sqlite_store_empty_log(struct gossip_store *store);

/* Gives all free room back at once, and lets a store of an earlier version shrink from then on.
 * FULL, DAMAGED, IO, NOMEM. */
[[nodiscard]] int sqlite_store_compact(struct gossip_store *store);

#endif
