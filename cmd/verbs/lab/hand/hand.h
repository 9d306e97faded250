/*
 * Experiments by hand: a background process owns the nodes and carries out single statements, as a
 * script would. It writes them to a script.
 *
 * A function that returns an enum exit_code has complained if something could not be done.
 */
#ifndef GOSSIP_LAB_HAND_H
#define GOSSIP_LAB_HAND_H

#include "cmd/base/exit.h"
#include "cmd/verbs/lab/run/run.h"

#define HAND_OUT "gossip-lab" /* The default of --out. */

/* Starts the nodes at wish's place, and shows what can be typed next. nodes is what a script has
 * after the word nodes; period and absent may be NULL for the default. After SIGINT, SIGTERM or
 * SIGHUP before that, nothing is left. */
enum exit_code hand_up(const struct run_wish *wish, const char *nodes, const char *period,
                       const char *absent);

/* Sends a line to the experiment in wish->out, and shows the answer. The line is a statement,
 * `status` or `down`. */
enum exit_code hand_ask(const struct run_wish *wish, const char *line);

#endif
