/*
 * `watch -- COMMAND`: runs a program for one event, until it succeeds.
 */
#ifndef CMD_WATCH_COMMAND_H
#define CMD_WATCH_COMMAND_H

#include "cmd/base/exit.h"

#include <signal.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct watch_command {
    char **words;            /* NULL ends the list. NULL: there is no command. */
    const char *directory;   /* The node's. */
    const char *cursor_file; /* Or NULL. */
    uint32_t pause_ms;       /* After the first failure; it doubles. */
    uint64_t tries;          /* For each event; 0: no limit. */
    sigset_t mask;           /* The signal mask that the program gets. */
    bool is_interrupted;     /* A signal has asked this process to end. */
};

/* Call this once, after mask is set. directory is lent. */
void watch_command_prepare(struct watch_command *command, const char *directory);

/* Runs the program for the event in line[size], a line of `watch --json`. signals_to_end() must be
 * blocked. Sets *ret_is_done if the program has succeeded. Prints an error unless it returns
 * EXIT_OK; then the event is done, or the command was interrupted, or both. */
enum exit_code watch_command_run(struct watch_command *command, const char *line, size_t size,
                                 bool *ret_is_done);

#endif
