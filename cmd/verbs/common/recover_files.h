/*
 * Moves the old files of a store aside, under names with the time, and puts the new ones in their
 * place. After an interruption at any point, the next attempt can go on: new files get the ending
 * .recovered only when they are complete, and the old database is moved first.
 */
#ifndef CMD_RECOVER_FILES_H
#define CMD_RECOVER_FILES_H

#include "cmd/base/directory.h"
#include "cmd/base/exit.h"

/* File names during a recovery. */
#define ASIDE_SALVAGE   DIRECTORY_STORE ".salvage"    /* A copy of the old store, to read. */
#define ASIDE_BUILDING  DIRECTORY_STORE ".recovering" /* The new store, incomplete. */
#define ASIDE_RECOVERED DIRECTORY_STORE ".recovered"  /* The new store, complete. */
#define ASIDE_KEY       DIRECTORY_KEY ".recovered"    /* The new key, if any. */
#define ASIDE_WAITING   ASIDE_RECOVERED ".waiting"    /* Events that wait, if any. */

/* The final name of ASIDE_WAITING is that of the old store, the stamp, and this ending. */
#define ASIDE_WAITING_ENDING ".waiting"

constexpr int ASIDE_STAMP_SIZE = 40;

/* Locks the store, so that no node and no other verb can open it, until lock_release(). */
enum exit_code aside_lock(const struct directory *directory, int *ret_lock);

/* Whether a recovery was interrupted after it had begun to move the old files. */
enum exit_code aside_is_pending(const struct directory *directory, bool *ret_pending);

/* Removes the files of a recovery that was interrupted earlier than that. */
enum exit_code aside_clean(const struct directory *directory);

/* Copies the old database and its log to ASIDE_SALVAGE. With past_unreadable, replaces parts that
 * the disk cannot read with zeros; without, fails, because another try may succeed. */
enum exit_code aside_copy(const struct directory *directory, bool past_unreadable,
                          struct explanation *explanation);

/* Call this when the new store is complete and closed, after sqlite_store_empty_log(): only its
 * database is moved. */
enum exit_code aside_finish_building(const struct directory *directory);

/* Moves the old files aside and puts the new ones in their place, durably. ret_stamp is the ending
 * that the old files got. */
enum exit_code aside_switch(const struct directory *directory, char ret_stamp[ASIDE_STAMP_SIZE]);

#endif
