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

/* The first process of a container gets no signal for which it has no handler. So this gives it one
 * for these three, which ends it. */
void signals_end_first_process(void);

/* That handler, or SIG_DFL: what a signal has if no verb has taken it over. */
typedef void signal_handler(int number);
signal_handler *signals_usual_handler(int number);

/* The name of one of these three, without "SIG". */
const char *signals_name(int number);

/* main() ignores SIGPIPE and SIGXFSZ. Call this in a child that is to become a user's command. */
void signals_restore_for_command(void);

#endif
