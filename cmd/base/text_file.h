/*
 * Reads text files that people write: cursors, faults, scripts.
 */
#ifndef CMD_TEXT_FILE_H
#define CMD_TEXT_FILE_H

#include "cmd/base/exit.h"
#include "cmd/base/text.h"

/* Reads the file path into ret_text, which must be empty. Removes a byte-order mark. Stops
 * a few thousand bytes after maximum, so that the caller can see that the file is too
 * large. Prints an error if the file cannot be read or is UTF-16; next says what the user
 * can do if it cannot be read. */
enum exit_code text_file_read(const char *path, size_t maximum, const char *next,
                              struct text *ret_text);

#endif
