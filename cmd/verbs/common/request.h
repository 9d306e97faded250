/*
 * Verbs that are one request: struct command_request says all that they do.
 */
#ifndef CMD_REQUEST_H
#define CMD_REQUEST_H

#include "cmd/base/args/command.h"

enum exit_code request_run(struct command_line *line);

#endif
