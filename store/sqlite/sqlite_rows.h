/*
 * The rows of a store's database: the SQL statements, and how records become rows and back.
 */
#ifndef GOSSIP_STORE_SQLITE_ROWS_H
#define GOSSIP_STORE_SQLITE_ROWS_H

#include "gossip/store.h"
#include "store/sqlite/sqlite_room.h"

#include <stddef.h>
#include <stdint.h>

struct sqlite_rows;

/* Prepares all statements. The caller frees *ret_rows before it closes the connection. DAMAGED,
 * NOMEM, IO. */
int sqlite_rows_prepare(struct sqlite_database *database, struct sqlite_rows **ret_rows);

/* OK, or CHILD: this process is a child of the one that has opened the store. */
int sqlite_rows_check_process(struct sqlite_rows *rows);

/* NULL is allowed. */
void sqlite_rows_free(struct sqlite_rows *rows);

/* Like the operations of gossip/store.h. No visit may be running. CHILD: another process opened the
 * store, and this one is its child. */
int sqlite_rows_load(struct sqlite_rows *rows, gossip_record_visit *visit, void *context);
[[nodiscard]] int sqlite_rows_save(struct sqlite_rows *rows, const struct gossip_commit *commit,
                                   struct sqlite_room *room);
int sqlite_rows_read(struct sqlite_rows *rows, uint32_t author, uint64_t first, uint64_t last,
                     gossip_record_visit *visit, void *context);
int sqlite_rows_follow(struct sqlite_rows *rows, uint64_t after, gossip_record_visit *visit,
                       void *context);
int sqlite_rows_find_once(struct sqlite_rows *rows, const uint8_t *once, gossip_record_visit *visit,
                          void *context);
int sqlite_rows_scan(struct sqlite_rows *rows, uint32_t space, const uint8_t *from,
                     size_t from_size, gossip_entry_visit *visit, void *context);

/* Reads about so many more bytes of all rows, to check them as they are checked when they are
 * shown. *part is 0 at first. Returns 1 when all rows are checked. DAMAGED, IO, NOMEM. */
int sqlite_rows_check(struct sqlite_rows *rows, size_t *part, size_t bytes);

int sqlite_rows_has(struct sqlite_rows *rows, uint32_t author, uint64_t seq);

/* The delivery number of the last event that was committed. */
uint64_t sqlite_rows_last_delivery(const struct sqlite_rows *rows);

#endif
