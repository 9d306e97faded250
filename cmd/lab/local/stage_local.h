/*
 * The places where a script is played on real processes.
 */
#ifndef CMD_STAGE_LOCAL_H
#define CMD_STAGE_LOCAL_H

#include "cmd/lab/sim/play/stage.h"

/* Processes of this program on 127.77.1.1, 127.77.1.2 and so on, with their files in a temporary
 * directory. SIGINT, SIGTERM and SIGHUP end the run; they are blocked until the stage is closed. */
extern const struct stage_place stage_local;

/* Like stage_local, but each node is in its own network namespace, on 10.77.1.1 and so on, and the
 * kernel cuts links and loses datagrams. This process moves to a namespace too, and stays there. */
extern const struct stage_place stage_netns;

/* Removes the temporary directories of runs that were killed, and says so. */
void stage_clear_killed(warner *warn);

#endif
