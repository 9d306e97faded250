/*
 * Reads text files that people write: cursors, faults, scripts.
 */
#ifndef CMD_TEXT_FILE_H
#define CMD_TEXT_FILE_H

#include "cmd/base/exit.h"
#include "cmd/base/text.h"

/* Reads a file as input_read_up_to() does, into an empty ret_text. Removes a byte-order mark, and
 * refuses UTF-16. */
int text_file_read(const char *path, size_t maximum, const char *next, struct text *ret_text);

#endif
