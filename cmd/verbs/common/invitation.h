/* Takes an invitation from the command line or from standard input. */
#ifndef CMD_INVITATION_H
#define CMD_INVITATION_H

#include "cmd/base/exit.h"
#include "cmd/server/invite/line.h"

/* Reads an argument of verb: the line itself, or - for standard input. Prints an error. */
enum exit_code invite_line_take(const char *verb, const char *argument,
                                struct invite_line *ret_line);

#endif
