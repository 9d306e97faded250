/*
 * Reads the files that a user names. The path "-" is standard input. Functions that return an enum
 * exit_code or an enum gossip_error complain of each error.
 */
#ifndef CMD_INPUT_H
#define CMD_INPUT_H

#include "cmd/base/exit.h"
#include "cmd/base/output.h"
#include "cmd/base/text.h"

/* What messages call the file. */
const char *input_name(const char *path);

/* Returns what open() returns. */
int input_open(const char *path);

/* Adds the file to ret_data. Stops a few thousand bytes after maximum, so that the caller can see
 * that it is too large. next says what the user can do if it cannot be read. Returns an enum
 * gossip_error. */
int input_read_up_to(const char *path, size_t maximum, const char *next, struct text *ret_data);

/* Writes the whole file to output. */
enum exit_code input_copy(const char *path, struct output *output);

/* The same, but it ends after the first block that shows that the file does not begin with start.
 */
enum exit_code input_copy_if(const char *path, const char *start, struct output *output);

/* Adds a payload to ret_data, byte for byte. Fails if it is larger than any node accepts. */
enum exit_code input_read(const char *verb, const char *path, struct text *ret_data);

/* The same for a value or a payload. Empty standard input, or an empty pipe, is refused, because
 * that is what a program leaves that has failed before the pipe. */
enum exit_code input_read_data(const char *verb, const char *path, struct text *ret_data);

/* Adds the value of an option that takes a token: the token itself, or @FILE. Does nothing if
 * value is NULL. */
enum exit_code input_read_token(const char *value, struct text *ret_token);

/* Asks on a terminal, and says so if the answer is no. Without a terminal the answer is yes. */
bool input_confirm(const char *verb, const char *question);

#endif
