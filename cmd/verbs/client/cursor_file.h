/*
 * Keeps a cursor in a file. The file is always replaced as a whole, so after a power cut it has the
 * old cursor or the new one.
 */
#ifndef CMD_CURSOR_FILE_H
#define CMD_CURSOR_FILE_H

#include "cmd/base/exit.h"
#include "cmd/base/text.h"

/* Locks a file beside the cursor's, whose name has this ending. Close *ret_lock to release it.
 * Prints errors; if is_quiet, not that another process has the lock (EXIT_LOCKED). */
enum exit_code cursor_file_lock(const char *path, const char *ending, bool is_quiet, int *ret_lock);

/* Reads a cursor. If there is no file, ret_cursor stays empty. Prints errors. */
enum exit_code cursor_file_read(const char *path, struct text *ret_cursor);

/* Writes a cursor durably. Prints errors. */
[[nodiscard]] enum exit_code cursor_file_write(const char *path, const char *cursor);

#endif
