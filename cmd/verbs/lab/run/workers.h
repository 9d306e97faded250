/*
 * Copies of this process, which play on other cores or keep a crash away from this one. The
 * simulator has global state, so threads cannot do that.
 */
#ifndef GOSSIP_LAB_WORKERS_H
#define GOSSIP_LAB_WORKERS_H

#include <sys/types.h>

#include "cmd/base/text.h"

constexpr int WORKERS_MAX = 256;

/* How many runs of so many nodes fit the cores and the memory at once; at least 1. */
unsigned workers_fitting(unsigned node_count);

/* Like fork(). The copy gets the signal death when this process ends. */
pid_t worker_fork(int death);

/* Adds "has ended with 65" or "was ended by signal 9 (Killed)", for a code of child_wait(). */
void worker_print_end(int code, struct text *text);

#endif
