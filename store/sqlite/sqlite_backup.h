/*
 * Backups of a store that is in use. SQLite's backup functions copy some pages at a time through
 * the store's only connection. So the copy also gets what is saved meanwhile. Then the events in
 * the copy are checked for damage. https://sqlite.org/backup.html
 */
#ifndef GOSSIP_STORE_SQLITE_BACKUP_H
#define GOSSIP_STORE_SQLITE_BACKUP_H

#include "store/base/files.h"

struct sqlite3;
struct sqlite_backup;

/* Begins to copy db to a new file path. EXISTS, LOCKED (another backup is being written there),
 * NOT_FOUND, PERMISSION, FULL, NOMEM, IO. */
int sqlite_backup_begin(struct sqlite3 *db, struct file_system *files, const char *path,
                        struct explanation *explanation, struct sqlite_backup **ret_backup);

/* Copies or checks some more. Returns 1 when the copy is complete, durable and has its name; 0
 * while there is more. After 1 or an error, call sqlite_backup_end(). EXISTS, FULL, NOMEM, IO;
 * DAMAGED: the store is damaged. sqlite_database_check() finds more kinds of damage. */
[[nodiscard]] int sqlite_backup_step(struct sqlite_backup *backup, struct explanation *explanation);

/* Frees the backup, and removes the copy unless it has its name already. NULL is allowed. */
void sqlite_backup_end(struct sqlite_backup *backup);

#endif
