/*
 * Reads the files that a user names, such as cursors, faults and scripts. The path "-" is standard
 * input.
 */
#ifndef CMD_TEXT_FILE_H
#define CMD_TEXT_FILE_H

#include <sys/types.h>

#include "cmd/base/text.h"
#include "gossip/base/explanation.h"
#include "gossip/gossip.h"

/* What messages call the file. */
const char *input_name(const char *path);

/* Returns what open() returns. */
int input_open(const char *path);

/* Like read(), but it waits also if the file does not block. */
ssize_t input_read_some(int file, void *block, size_t size);

/* Adds the file to ret_data. Stops a few thousand bytes after maximum, so that the caller can see
 * that it is too large. next says what the user can do if it cannot be read. Returns an enum
 * gossip_error. */
int input_read_up_to(const char *path, size_t maximum, const char *next, struct text *ret_data,
                     struct explanation *explanation);

/* Reads a file as input_read_up_to() does, into an empty ret_text. Removes a byte-order mark, and
 * refuses UTF-16. */
int text_file_read(const char *path, size_t maximum, const char *next, struct text *ret_text,
                   struct explanation *explanation);

#endif
