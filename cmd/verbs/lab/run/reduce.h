/*
 * Reduces a failing script to the statements that it needs to fail in the same way. Each candidate
 * is played in its own process, so that one that crashes does no harm.
 */
#ifndef GOSSIP_LAB_REDUCE_H
#define GOSSIP_LAB_REDUCE_H

#include "cmd/lab/sim/play/report.h"

/* Called with a line of text after each step. May be NULL. */
typedef void reduce_progress(void *context, const char *line);

/* Marks the statements as dropped that the first failure does not need. script is a copy of that of
 * failed, a run on the simulator, where the same seed repeats the run. Returns how many candidates
 * were played; 0: there can be no process, or the script did not fail again. */
unsigned reduce(struct script *script, const struct report *failed, reduce_progress *progress,
                void *context);

#endif
