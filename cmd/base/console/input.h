/*
 * Reads the files that a user names. The path "-" is standard input. Its functions complain of
 * each error.
 */
#ifndef CMD_INPUT_H
#define CMD_INPUT_H

#include "cmd/base/console/output.h"
#include "cmd/base/exit.h"
#include "cmd/base/text.h"
#include "cmd/base/text_file.h"

/* Writes the whole file to output. But it ends after the first block that shows that the file does
 * not begin with start, which may be empty. */
enum exit_code input_copy_if(const char *path, const char *start, struct output *output);

/* Adds a payload to ret_data, byte for byte. Fails if it is larger than any node accepts. */
enum exit_code input_read(const char *verb, const char *path, struct text *ret_data);

/* The same for a value or a payload. Empty standard input, or an empty pipe, is refused, because
 * that is what a program leaves that has failed before the pipe. */
enum exit_code input_read_data(const char *verb, const char *path, struct text *ret_data);

/* Adds the value of an option that takes a token: the token itself, or @FILE. Does nothing if
 * value is NULL. */
enum exit_code input_read_token(const char *value, struct text *ret_token);

/* Asks on a terminal, and says so if the answer is no. Without a terminal it is no. */
bool input_confirm(const char *verb, const char *question);

#endif
