/* What a node does as a process of its own: signals, the service manager and exit codes. */
#include "cmd/base/args/command.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include "cmd/base/console/complain.h"
#include "cmd/base/console/output.h"
#include "cmd/base/console/signals.h"
#include "cmd/base/secrets.h"
#include "cmd/server/machine/notify.h"
#include "cmd/server/machine/process.h"
#include "cmd/server/server.h"

/* SIGHUP ends the node like SIGTERM, because its terminal has closed. */
static int open_signals(struct gossip_server *server)
{
    sigset_t signals;

    signals_to_end(&signals);
    if (sigprocmask(SIG_BLOCK, &signals, nullptr) == 0)
        server->own = signalfd(-1, &signals, SFD_NONBLOCK | SFD_CLOEXEC);
    if (server->own < 0)
        return explain_given(&server->explanation, "cannot wait for signals on",
                             server->directory.path, "close something and try again");
    return GOSSIP_OK;
}

static bool is_signalled(struct gossip_server *server)
{
    struct signalfd_siginfo signal;
    bool is = false;

    while (server->is_own_ready &&
           read(server->own, &signal, sizeof(signal)) == (ssize_t)sizeof(signal)) {
        log_begin(server->log, MESSAGE_SIGNAL);
        log_add(server->log, FIELD_SIGNAL, signals_name((int)signal.ssi_signo));
        log_end(server->log);
        is = true;
    }
    return is;
}

static void notify(struct gossip_server *server, const char *state)
{
    const char *reason = notify_manager(state) ? nullptr : strerror(errno);

    if (!reason)
        return;
    log_begin(server->log, MESSAGE_NOTIFY_FAILED);
    log_add(server->log, FIELD_REASON, reason);
    log_end(server->log);
}

/* What it prints is a configuration file. */
static enum exit_code check(struct gossip_server *server, const struct command_line *line)
{
    struct text text = {};
    enum exit_code code;
    int result;

    settings_print(&server->options.settings, line, &server->options, &text);
    code = output_print(&text);
    result = complain_of(server_start(server), &server->explanation);
    if (code != EXIT_OK || result < 0)
        return result < 0 ? exit_for(result) : code;
    text_add(&text, result == 0
                        ? "# The node would start. `gossip verify` checks what it has stored.\n"
                        : "# The node would start after it has stopped. It runs now, so its "
                          "ports and its store were not tried.\n");
    return output_print(&text);
}

static int serve(struct gossip_server *server)
{
    int error;

    process_allow_descriptors(HTTP_DESCRIPTORS_WANTED);
    server->before_start = open_signals;
    server->is_command = true;
    error = complain_of(server_start(server), &server->explanation);
    if (error == GOSSIP_OK) {
        notify(server, "READY=1");
        while (gossip_server_run(server, -1) == 1 && !is_signalled(server))
            continue;
        notify(server, "STOPPING=1");
        error = server_end(server);
    }
    if (server->own >= 0)
        close(server->own);
    return error;
}

static enum exit_code run(struct command_line *line)
{
    struct gossip_server server = {.own = -1, .warn = complain};
    int error = node_options_read(line, &server.options);
    enum exit_code code = line->ended ? line->code : exit_for(error);

    keep_secrets_from_dumps();
    if (error == GOSSIP_OK)
        code = server.options.is_check ? check(&server, line) : exit_for(serve(&server));
    settings_clear(&server.options.settings);
    return code;
}

const struct command command_node = {
    .name = "node",
    .group = GROUP_RUN,
    .summary = "run a node in the foreground",
    .text =
        "A node signs its events, and saves its vector clock with each. It pushes them to its\n"
        "peers, and exchanges digests with them to find what is missing.\n"
        "\n"
        "Runs the node of the directory D until SIGTERM, SIGINT, SIGHUP or `gossip stop`. It\n"
        "listens on UDP port 7001 unless you give --listen. Its log goes to standard error, and\n"
        "the first line, event=ready, has the address and the directory.\n"
        "Other verbs talk to the node through D/api.sock.\n",
    .notes =
        "A configuration file has lines such as `store-max = 10GB` and `restorable = no`, and\n"
        "comments after #. Its relative paths begin at its own directory. A later file wins over\n"
        "an earlier one, and the command line over all, as with `--restorable=no`. The winner\n"
        "replaces a whole list, such as all joins, but only the budgets that it names. An empty\n"
        "value in a file brings the default back.\n",
    .options = node_option_table,
    .examples =
        "  gossip node\n"
        "  gossip node --dir n1 --listen 127.0.0.1:7001\n"
        "  gossip node --dir n2 --listen [::1]:7002 --join localhost:7001\n"
        "  gossip node --dir n3 --listen :7003 --http 127.0.0.1:9464 --page 127.0.0.1:8080\n"
        "  gossip node --dir n1 --config n1.conf --check\n",
    .run = run,
};
