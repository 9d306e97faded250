/*
 * `watch -- COMMAND`: runs a program for one event, until it succeeds.
 */
#ifndef CMD_WATCH_COMMAND_H
#define CMD_WATCH_COMMAND_H

#include "cmd/verbs/follow/program.h"

/* Runs the program for the event in line[size], a line of `watch --json`. cursor_file may be NULL.
 * signals_to_end() must be blocked. Sets *ret_is_done if the program has succeeded. Prints an error
 * unless it returns EXIT_OK; then the event is done, or the program was interrupted, or both. */
enum exit_code watch_command_run(struct program *program, const char *cursor_file, const char *line,
                                 size_t size, bool *ret_is_done);

#endif
