/*
 * `view PREFIX --follow -- COMMAND`: runs a program with all values of a prefix, after each batch
 * of changes.
 */
#ifndef CMD_VIEW_COMMAND_H
#define CMD_VIEW_COMMAND_H

#include "cmd/verbs/follow/program.h"
#include "cmd/verbs/follow/view_follow.h"

/* Goes on until a signal, an error or, without reconnects, the end of the node. */
enum exit_code view_command_run(struct view_follower *follower, struct program *program);

#endif
