/*
 * Reads what a verb is to write. These functions print an error unless they return EXIT_OK.
 */
#ifndef CMD_INPUT_H
#define CMD_INPUT_H

#include "cmd/base/exit.h"
#include "cmd/base/text.h"

/* Adds the file path to ret_data, byte for byte; "-" is standard input. Fails if it is larger than
 * any node accepts. */
enum exit_code input_read(const char *verb, const char *path, struct text *ret_data);

/* Adds the value of an option that takes a token: the token itself, or @FILE. Does nothing if
 * value is NULL. */
enum exit_code input_read_token(const char *value, struct text *ret_token);

#endif
