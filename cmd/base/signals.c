#include "cmd/base/signals.h"

#include <assert.h>
#include <stddef.h>

static void add_unless_ignored(sigset_t *signals, int number)
{
    struct sigaction action;

    if (sigaction(number, NULL, &action) < 0 || action.sa_handler != SIG_IGN)
        sigaddset(signals, number);
}

void signals_to_end(sigset_t *ret_signals)
{
    sigemptyset(ret_signals);
    sigaddset(ret_signals, SIGTERM);
    add_unless_ignored(ret_signals, SIGINT);
    add_unless_ignored(ret_signals, SIGHUP);
}

const char *signals_name(int number)
{
    assert(number == SIGTERM || number == SIGINT || number == SIGHUP);
    return number == SIGTERM ? "TERM" : number == SIGINT ? "INT" : "HUP";
}
