/*
 * Shows on a terminal that long work goes on: one line on standard error, from the first second on.
 * A thread draws it, so the work needs no callbacks.
 */
#ifndef CMD_TICKER_H
#define CMD_TICKER_H

#include <stdint.h>
#include <sys/types.h>

/* Does nothing if standard error is no terminal. verb is lent until ticker_stop(). */
void ticker_start(const char *verb);
void ticker_stop(void);

/* From now on it shows what this process reads and writes: a node does the work. */
void ticker_follow(pid_t pid);

/* From now on it shows "DONE of TOTAL things" instead. total is 0 if it is not known. */
void ticker_count(const char *things, uint64_t done, uint64_t total);

/* Call this before other text goes to the terminal. The line comes back after a second. */
void ticker_erase(void);

#endif
