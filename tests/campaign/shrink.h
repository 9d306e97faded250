/*
 * Shrinking reduces a failing plan to what it needs to fail in the same way. Each candidate runs in
 * its own process, so that one that crashes can be shrunk too.
 */
#ifndef GOSSIP_LAB_SHRINK_H
#define GOSSIP_LAB_SHRINK_H

#include "tests/campaign/campaign.h"

/* Carries out plan in another process. ret_violation gets the invariant and the time; a process
 * that crashes violates INVARIANT_BOUNDS. False if there can be no process. */
bool shrink_try(const struct plan *plan, struct violation *ret_violation);

/* Removes from plan what a violation of the same invariant does not need: time, kinds of actions,
 * single actions, nodes, bad links. Runs at most tries candidates, and returns how many. Calls
 * progress after each step, unless it is NULL. */
typedef void shrink_progress(void *context, const char *line);
unsigned shrink_plan(struct plan *plan, enum invariant invariant, unsigned tries,
                     shrink_progress *progress, void *context);

#endif
