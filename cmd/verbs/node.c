/* What a node does as a process of its own: signals, the service manager and exit codes. */
#include "cmd/args/command.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "cmd/base/signals.h"
#include "cmd/server/node/notify.h"
#include "cmd/server/server.h"

/* SIGHUP ends the node like SIGTERM, because its terminal has closed. */
static enum exit_code open_signals(struct gossip_server *server)
{
    sigset_t signals;

    signals_to_end(&signals);
    if (sigprocmask(SIG_BLOCK, &signals, NULL) == 0)
        server->own = signalfd(-1, &signals, SFD_NONBLOCK | SFD_CLOEXEC);
    if (server->own < 0)
        return complain_of_system("cannot wait for signals on", server->directory.path,
                                  "close something and try again");
    return EXIT_OK;
}

static bool is_signalled(struct gossip_server *server)
{
    struct signalfd_siginfo signal;
    bool is = false;

    while (server->is_own_ready &&
           read(server->own, &signal, sizeof(signal)) == (ssize_t)sizeof(signal)) {
        log_begin(server->log, MESSAGE_SIGNAL);
        log_add(server->log, FIELD_SIGNAL, sigabbrev_np((int)signal.ssi_signo));
        log_end(server->log);
        is = true;
    }
    return is;
}

static void notify(struct gossip_server *server, const char *state)
{
    const char *reason = notify_manager(state) ? NULL : strerror(errno);

    if (!reason)
        return;
    log_begin(server->log, MESSAGE_NOTIFY_FAILED);
    log_add(server->log, FIELD_REASON, reason);
    log_end(server->log);
}

static enum exit_code run(const struct command *command, int argc, char **argv)
{
    struct gossip_server server = {.before_start = open_signals, .own = -1};
    struct command_line line;
    enum exit_code code;

    command_line_start(&line, command, argc, argv);
    if (!node_options_read(&line, &server.options))
        return line.code;
    keep_secrets_from_dumps();
    code = server_start(&server, &server.options);
    if (code == EXIT_OK) {
        notify(&server, "READY=1");
        while (gossip_server_run(&server, -1) == 1 && !is_signalled(&server))
            continue;
        notify(&server, "STOPPING=1");
        code = server_end(&server);
    }
    if (server.own >= 0)
        close(server.own);
    return code == EXIT_NO_NODE ? EXIT_CONFIGURATION : code;
}

const struct command command_node = {
    .name = "node",
    .group = GROUP_RUN,
    .summary = "run a node in the foreground",
    .usage = "--dir D --listen ADDR:PORT [--join ADDR:PORT]... [--period MS] [--fanout N]\n"
             "                   [--payload-max BYTES] [--choice HOW] [--alone-after TIME]\n"
             "                   [--budget NAME=N]... [--log-format FORMAT] [--http ADDR:PORT]\n"
             "                   [--keep AMOUNT]... [--store-max SIZE] [--absent-after TIME]\n"
             "                   [--advertise ADDR:PORT] [--rate-max SPEED]\n"
             "                   [--unheard-after TIME] [--http-open]\n"
             "                   [--page ADDR:PORT] [--page-host NAME]...\n"
             "                   [--readers DIR] [--writers DIR] [--log-fd N]\n"
             "                   [--allow-faults] [--faults FILE]",
    .text =
        "Runs the node of the directory D until SIGTERM, SIGINT, SIGHUP or `gossip stop`. Its log\n"
        "goes to standard error. The first line, event=ready, has the address. Other verbs talk\n"
        "to the node through D/api.sock.\n",
    .options = node_option_table,
    .examples =
        "  gossip node --dir n1 --listen 127.0.0.1:7001\n"
        "  gossip node --dir n2 --listen [::1]:7002 --join localhost:7001\n"
        "  gossip node --dir n3 --listen :7003 --http 127.0.0.1:9464 --page 127.0.0.1:8080\n",
    .run = run,
};
