/*
 * The signals that ask a process to end.
 */
#ifndef CMD_SIGNALS_H
#define CMD_SIGNALS_H

#include <signal.h>

/* Collects SIGTERM, SIGINT and SIGHUP: to be blocked and then waited for. Leaves out SIGINT and
 * SIGHUP if whoever started the process has them ignored, as a shell does with SIGINT for jobs in
 * the background, and nohup with SIGHUP. Blocked, they would be reported all the same. */
void signals_to_end(sigset_t *ret_signals);

/* The name of one of these three, without "SIG". */
const char *signals_name(int number);

#endif
