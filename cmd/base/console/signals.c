#include "cmd/base/console/signals.h"

#include <assert.h>
#include <stddef.h>
#include <unistd.h>

static void add_unless_ignored(sigset_t *signals, int number)
{
    struct sigaction action;

    if (sigaction(number, nullptr, &action) < 0 || action.sa_handler != SIG_IGN)
        sigaddset(signals, number);
}

void signals_to_end(sigset_t *ret_signals)
{
    sigemptyset(ret_signals);
    sigaddset(ret_signals, SIGTERM);
    add_unless_ignored(ret_signals, SIGINT);
    add_unless_ignored(ret_signals, SIGHUP);
}

static void exit_as_by_signal(int number)
{
    _exit(128 + number);
}

signal_handler *signals_usual_handler(int number)
{
    return getpid() == 1 && (number == SIGTERM || number == SIGINT || number == SIGHUP)
               ? exit_as_by_signal
               : SIG_DFL;
}

void signals_end_first_process(void)
{
    sigset_t signals;

    signals_to_end(&signals);
    for (int number = 1; number < NSIG && getpid() == 1; number++)
        if (sigismember(&signals, number) == 1)
            signal(number, exit_as_by_signal);
}

const char *signals_name(int number)
{
    assert(number == SIGTERM || number == SIGINT || number == SIGHUP);
    return number == SIGTERM ? "TERM" : number == SIGINT ? "INT" : "HUP";
}

void signals_restore_for_command(void)
{
    signal(SIGPIPE, SIG_DFL);
    signal(SIGXFSZ, SIG_DFL);
}
