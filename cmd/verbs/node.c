#include "cmd/args/command.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <time.h>
#include <unistd.h>

#include "cmd/answers/names.h"
#include "cmd/answers/plain.h"
#include "cmd/args/amount.h"
#include "cmd/args/fault_lines.h"
#include "cmd/base/loopback.h"
#include "cmd/base/now.h"
#include "cmd/base/signals.h"
#include "cmd/base/text_file.h"
#include "cmd/client/client.h"
#include "cmd/client/directory.h"
#include "cmd/client/files.h"
#include "cmd/server/api/api.h"
#include "cmd/server/api/http.h"
#include "cmd/server/api/http_tcp.h"
#include "cmd/server/api/listener.h"
#include "cmd/server/node/inviter.h"
#include "cmd/server/node/joins.h"
#include "cmd/server/node/log.h"
#include "cmd/server/node/notify.h"
#include "cmd/server/node/options.h"
#include "cmd/server/node/troubles.h"
#include "transport/address.h"
#include "transport/faults.h"

enum {
    /* At the end, clients have so long to read their last answers. */
    DRAIN_MS = 1000,
    EXPLANATION_SIZE = 1024,
    /* Other verbs use the store of a stopped node for a moment. Try again so often. */
    LOCKED_TRIES = 200,
    LOCKED_WAIT_MS = 5,
    FAULTS_FILE_MAX = 65536,
    /* At boot an interface may get its address, and a resolver its network, after we start. */
    ADDRESS_WAIT_MS = 10000,
    ADDRESS_TRY_MS = 200,
};

/* A TCP port, of --http or --page. */
struct port {
    int listener; /* -1: the option is not given. */
    struct gossip_address address;
    struct http_tcp *server;
};

/* A running node. The fields are in the order in which they are opened. */
struct node {
    struct directory directory;
    struct gossip_identity *identity;
    struct gossip_store *store; /* Counts and times the calls of the real store. */
    struct text inviter_address;
    struct joins *joins;
    struct gossip_transport *transport;
    struct gossip_address advertised;
    struct inviter *inviter; /* Belongs to transport. */
    bool allows_faults;      /* transport is then one of faults_open(). */
    size_t fault_count;
    int signals;
    struct gossip_saver *saver;
    struct gossip *gossip;
    struct log *log;
    struct api *api;
    int listener;
    struct http *http;
    struct port probes;
    struct port page;
    struct troubles troubles;
    bool stopping;
};

/* ---- Opening. ---- */

static uint64_t now_us(void *context)
{
    struct timespec now;

    (void)context;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * 1000000 + (uint64_t)now.tv_nsec / 1000;
}

/* Wraps the store, so that its calls are counted and timed for /metrics. */
static enum exit_code count_calls(struct node *node)
{
    if (gossip_metrics_open(node->store, now_us, NULL, &node->store) == GOSSIP_OK)
        return EXIT_OK;
    complain("no memory to open the store; free some and try again");
    return EXIT_MEMORY;
}

/* Opens the store. If another node uses it, fails at once. If only a verb uses it,
 * tries again for a moment. */
static enum exit_code open_store(struct node *node)
{
    char explanation[EXPLANATION_SIZE];
    struct client client;
    enum exit_code code = EXIT_LOCKED;

    for (int i = 0; i < LOCKED_TRIES; i++) {
        if (i > 0)
            nanosleep(&(struct timespec){.tv_nsec = LOCKED_WAIT_MS * 1000000L}, NULL);
        code =
            directory_try_store(&node->directory, explanation, sizeof(explanation), &node->store);
        if (code != EXIT_LOCKED)
            return code == EXIT_OK ? count_calls(node) : code;
        if (client_connect(&node->directory, &client) == EXIT_OK) {
            client_close(&client);
            break;
        }
    }
    complain("%s", explanation);
    return code;
}

enum family { FAMILY_IPV4 = 1, FAMILY_IPV6 = 2, FAMILY_BOTH = 3 };

static enum family family_of(const struct gossip_address *address)
{
    static const uint8_t any[16];

    if (memcmp(address->ip, any, sizeof(any)) == 0)
        return FAMILY_BOTH; /* It listens on all addresses. */
    return address_is_ipv4(address) ? FAMILY_IPV4 : FAMILY_IPV6;
}

/* A socket for IPv6 alone cannot reach IPv4 addresses, and the reverse. So refuse such options at
 * once. A name is allowed, since it may get an address of the other kind. */
static enum exit_code check_families(const struct node *node, const struct node_options *options)
{
    size_t count;
    const struct gossip_address *joins = joins_addresses(node->joins, &count);
    struct gossip_address bound;
    unsigned reachable = 0;

    node->transport->ops->address(node->transport, &bound);
    for (size_t i = 0; i < count; i++)
        reachable |= family_of(&bound) & family_of(&joins[i]);
    if (count == 0 || reachable != 0 || joins_have_names(node->joins))
        return EXIT_OK;
    complain("--listen %s and --join %s: one is IPv4 and the other IPv6; listen on :PORT for both, "
             "or join an address of the same kind",
             options->listen, options->joins[0]);
    return EXIT_CONFIGURATION;
}

/* Sets the faults in the file before the first datagram. */
static enum exit_code read_faults(struct node *node, const char *path)
{
    static const char hint[] = "name a file of faults, as POST /v1/faults takes them";
    struct fault *faults = calloc(FAULTS_MAX, sizeof(*faults));
    struct text lines = {0};
    struct text explanation = {0};
    enum exit_code code;

    if (faults) {
        code = text_file_read(path, FAULTS_FILE_MAX - 1, hint, &lines);
    } else {
        complain("no memory for the faults in %s; free some and try again", path);
        code = EXIT_MEMORY;
    }
    if (code == EXIT_OK && lines.size >= FAULTS_FILE_MAX) {
        complain("%s has more than %d bytes; %s", path, FAULTS_FILE_MAX, hint);
        code = EXIT_DAMAGED;
    } else if (code == EXIT_OK && !fault_lines_read(lines.data, lines.size, faults,
                                                    &node->fault_count, &explanation)) {
        complain("%s, %s", path, explanation.failed ? hint : explanation.data);
        code = EXIT_DAMAGED;
    }
    if (code == EXIT_OK)
        faults_set(node->transport, faults, node->fault_count);
    text_clear(&explanation);
    text_clear(&lines);
    free(faults);
    return code;
}

static enum exit_code open_faults(struct node *node, const struct node_options *options)
{
    int error;

    if (!options->allow_faults)
        return EXIT_OK;
    error = faults_open(node->transport, gossip_system_time(), &node->transport);
    if (error < 0) {
        complain("cannot put faults around the transport: %s; close something and try again",
                 gossip_strerror(error));
        return exit_for(error);
    }
    node->allows_faults = true;
    return options->faults ? read_faults(node, options->faults) : EXIT_OK;
}

/* SIGHUP ends the node like SIGTERM, because its terminal has closed. */
static enum exit_code open_signals(struct node *node)
{
    sigset_t signals;

    signals_to_end(&signals);
    if (sigprocmask(SIG_BLOCK, &signals, NULL) == 0)
        node->signals = signalfd(-1, &signals, SFD_NONBLOCK | SFD_CLOEXEC);
    if (node->signals < 0)
        return complain_of_system("cannot wait for signals on", node->directory.path,
                                  "close something and try again");
    return EXIT_OK;
}

static enum exit_code open_tcp(struct node *node, const struct node_options *options)
{
    enum exit_code code = EXIT_OK;

    if (options->has_http)
        code = loopback_listen("--http", &options->http, &node->probes.listener,
                               &node->probes.address);
    if (code == EXIT_OK && options->has_page)
        code = loopback_listen("--page", &options->page, &node->page.listener, &node->page.address);
    return code;
}

static enum exit_code open_gossip(struct node *node, const struct node_options *options)
{
    size_t join_count;
    const struct gossip_address *joins = joins_addresses(node->joins, &join_count);
    struct gossip_options complete = {
        .size = sizeof(complete),
        .store = node->store,
        .transport = node->transport,
        .time = gossip_system_time(),
        .identity = node->identity,
        .joins = joins,
        .join_count = join_count,
        .joins_awaited = joins_awaited(node->joins),
        .period_ms = options->period_ms,
        .payload_max = options->payload_max,
        .fanout = options->fanout,
        .alone_after_ms = options->alone_after_ms,
        .absent_ms = options->absent_ms,
        .store_max = options->store_max,
        .rate_max = options->rate_max,
        .advertised = options->advertise ? &node->advertised : NULL,
        .flags = GOSSIP_ASK_VERSIONS | (options->is_restorable ? GOSSIP_RESTORABLE : 0),
        .retention = amount_has_rule(&options->keep) ? &options->keep : NULL,
        .choice = options->choice};
    int error = gossip_saver_open(node->directory.path, &node->saver);

    complete.saver = node->saver;
    memcpy(complete.budgets, options->budgets, sizeof(complete.budgets));
    gossip_system_boot(complete.machine_boot);
    if (error >= 0)
        error = gossip_create(&complete, &node->gossip);
    if (error >= 0)
        inviter_lend_key(node->inviter, node->gossip);
    return error < 0 ? files_complain_of_start(&node->directory, node->store, error) : EXIT_OK;
}

static enum exit_code open_api(struct node *node, const struct node_options *options)
{
    enum exit_code code = listener_open(&node->directory, &node->listener);
    int error;

    if (code != EXIT_OK)
        return code;
    error = log_open(STDERR_FILENO, options->log_format, gossip_system_time(), &node->log);
    if (error == GOSSIP_OK)
        error = api_create(
            &(struct api_options){.gossip = node->gossip,
                                  .identity = node->identity,
                                  .transport = node->transport,
                                  .store = node->store,
                                  .counted = node->store,
                                  .directory = &node->directory,
                                  .payload_max = options->payload_max,
                                  .joins = joins_list(node->joins),
                                  .inviter = node->inviter,
                                  .advertise = options->advertise,
                                  .keep = options->keep,
                                  .unheard_ms = options->unheard_ms,
                                  .period_ms = options->period_ms,
                                  .faults = node->allows_faults ? node->transport : NULL},
            &node->api);
    if (error == GOSSIP_OK)
        error = http_open(node->listener, node->api, node->log, &node->http);
    if (error == GOSSIP_OK && node->directory.owner.is_known)
        http_admit(node->http, node->directory.owner.user);
    if (error == GOSSIP_OK && options->has_http)
        error = (options->is_http_open ? http_tcp_open_to_all : http_tcp_open)(
            node->probes.listener, node->api, &node->probes.server);
    if (error == GOSSIP_OK && options->has_page)
        error = http_tcp_open_page(node->page.listener, node->api, options->page_hosts,
                                   &node->page.server);
    if (error < 0)
        complain("cannot serve requests on %s/%s: %s; close something and try again",
                 node->directory.path, DIRECTORY_SOCKET, gossip_strerror(error));
    return exit_for(error);
}

/* Without --join, a node that was invited first joins its inviter. */
static enum exit_code open_joins(struct node *node, struct node_options *options)
{
    enum exit_code code = EXIT_OK;

    if (options->join_count == 0)
        code = files_find_inviter(&node->directory, node->store, &node->inviter_address);
    if (node->inviter_address.size > 0)
        options->joins[options->join_count++] = node->inviter_address.data;
    if (code == EXIT_OK)
        code = joins_open(options->joins, options->join_count, &node->joins);
    if (code == EXIT_OK && faccessat(node->directory.descriptor, DIRECTORY_CLUSTER, F_OK, 0) == 0)
        joins_note_founder(node->joins);
    return code;
}

static int try_addresses(struct node *node, const struct node_options *options,
                         char explanation[EXPLANATION_SIZE])
{
    int error = GOSSIP_OK;

    if (options->advertise)
        error = gossip_udp_resolve(options->advertise, &node->advertised, 1, explanation,
                                   EXPLANATION_SIZE);
    return error < 0
               ? error
               : gossip_udp_open(options->listen, explanation, EXPLANATION_SIZE, &node->transport);
}

/* Ends with a code after which a service is started again, if an address does not come. */
static enum exit_code open_transport(struct node *node, const struct node_options *options)
{
    char explanation[EXPLANATION_SIZE];
    uint64_t end_ms = now_ms() + ADDRESS_WAIT_MS;
    int error = try_addresses(node, options, explanation);

    if (error < 0)
        complain("%s", explanation);
    if (error != GOSSIP_ERR_NOT_FOUND)
        return exit_for(error);
    complain("the address may come late, as that of a VPN; this waits up to %d s",
             ADDRESS_WAIT_MS / 1000);
    while (error == GOSSIP_ERR_NOT_FOUND && now_ms() < end_ms) {
        nanosleep(&(struct timespec){.tv_nsec = ADDRESS_TRY_MS * 1000000L}, NULL);
        error = try_addresses(node, options, explanation);
    }
    if (error < 0)
        complain("%s", explanation);
    return error == GOSSIP_ERR_NOT_FOUND ? EXIT_LOCKED : exit_for(error);
}

static enum exit_code open_node(struct node *node, struct node_options *options)
{
    enum exit_code code = directory_identity(&node->directory, &node->identity);

    if (code == EXIT_OK)
        code = open_store(node);
    if (code == EXIT_OK)
        directory_tell_of_renewals(&node->directory, node->identity);
    if (code == EXIT_OK)
        code = open_joins(node, options);
    if (code == EXIT_OK)
        code = open_transport(node, options);
    if (code == EXIT_OK)
        code = check_families(node, options);
    if (code == EXIT_OK)
        code = inviter_open(&node->directory, node->identity, &node->transport, &node->inviter);
    if (code == EXIT_OK)
        code = open_faults(node, options);
    if (code == EXIT_OK)
        code = open_signals(node);
    if (code == EXIT_OK)
        code = open_tcp(node, options);
    /* This counts a start of the node, so do it after all other checks. */
    if (code == EXIT_OK)
        code = open_gossip(node, options);
    if (code == EXIT_OK)
        code = open_api(node, options);
    return code;
}

static void close_port(struct port *port)
{
    http_tcp_close(port->server);
    if (port->listener >= 0)
        close(port->listener);
}

/* Closes the store last. Whoever can open it then finds the socket and the port free too. */
static void close_node(struct node *node)
{
    close_port(&node->page);
    close_port(&node->probes);
    http_close(node->http);
    api_destroy(node->api);
    log_close(node->log);
    if (node->listener >= 0)
        listener_close(&node->directory, node->listener);
    gossip_destroy(node->gossip);
    gossip_saver_close(node->saver);
    if (node->signals >= 0)
        close(node->signals);
    if (node->transport)
        node->transport->ops->close(node->transport);
    if (node->store)
        node->store->ops->close(node->store);
    troubles_clear(&node->troubles);
    joins_close(node->joins);
    text_clear(&node->inviter_address);
    gossip_identity_destroy(node->identity);
    directory_close(&node->directory);
}

/* ---- Running. ---- */

/* As a URL, which terminals let people click. */
static void log_page(struct node *node)
{
    char address[GOSSIP_ADDRESS_TEXT_MAX];
    char url[GOSSIP_ADDRESS_TEXT_MAX + sizeof("http:///")];

    gossip_address_to_text(&node->page.address, address);
    snprintf(url, sizeof(url), "http://%s/", address);
    log_add(node->log, FIELD_PAGE, url);
}

static void log_ready(struct node *node)
{
    struct gossip_address address;
    struct gossip_stats stats;
    struct names *names;
    struct text clock = {0};

    node->transport->ops->address(node->transport, &address);
    gossip_stats(node->gossip, &stats);
    log_begin(node->log, MESSAGE_READY);
    log_add(node->log, FIELD_NODE, gossip_identity_name(node->identity));
    log_add_address(node->log, FIELD_ADDRESS, &address);
    log_add_number(node->log, FIELD_BOOT, stats.boot);
    if (names_of(node->gossip, &names) == GOSSIP_OK) {
        plain_clock(names, gossip_clock(node->gossip), &clock);
        if (!clock.failed)
            log_add(node->log, FIELD_CLOCK, clock.data);
        text_clear(&clock);
        names_destroy(names);
    }
    if (node->probes.server)
        log_add_address(node->log, FIELD_HTTP, &node->probes.address);
    if (node->page.server)
        log_page(node);
    log_add(node->log, FIELD_DIR, node->directory.path);
    log_add_number(node->log, FIELD_PID, (uint64_t)getpid());
    log_add(node->log, FIELD_VERSION, gossip_version());
    log_end(node->log);
}

/* Warns about --allow-faults, so that nobody has to wonder why the node loses datagrams. */
static void log_faults(struct node *node)
{
    if (!node->allows_faults)
        return;
    log_begin(node->log, MESSAGE_FAULTS_ALLOWED);
    log_add(node->log, FIELD_NEXT,
            "for experiments only: whoever can use the socket can make this node lose, delay and "
            "duplicate datagrams; start any other node without --allow-faults");
    log_add_number(node->log, FIELD_COUNT, node->fault_count);
    log_end(node->log);
}

static void notify(struct node *node, const char *state)
{
    const char *reason = notify_manager(state) ? NULL : strerror(errno);

    if (!reason)
        return;
    log_begin(node->log, MESSAGE_NOTIFY_FAILED);
    log_add(node->log, FIELD_REASON, reason);
    log_end(node->log);
}

static void log_notices(struct node *node)
{
    struct gossip_notice notice;
    struct names *names;

    while (gossip_notice_pop(node->gossip, &notice) == 1) {
        bool named = notice.dot.seq != 0 && names_of(node->gossip, &names) == GOSSIP_OK;
        const char *name = "?";

        /* After a fatal error the names cannot be read, but we know the node's own name. */
        if (named && notice.dot.author < names_count(names))
            name = names_get(names, notice.dot.author);
        else if (notice.dot.author == gossip_self(node->gossip))
            name = gossip_identity_name(node->identity);
        log_notice(node->log, &notice, name, gossip_notice_text(node->gossip));
        if (named)
            names_destroy(names);
    }
    log_settle(node->log);
}

static void log_failure(struct node *node, int error, const char *next)
{
    log_begin(node->log, MESSAGE_FAILED);
    log_add(node->log, FIELD_REASON, gossip_strerror(error));
    /* CLONED is no failure of the store, so its last message would mislead. */
    if (error != GOSSIP_ERR_CLONED)
        log_add(node->log, FIELD_STORE, node->store->ops->explain(node->store));
    log_add(node->log, FIELD_NEXT, next);
    log_end(node->log);
}

/* Runs the gossip: it commits and sends. Then answers the requests that waited for this. */
static int run_gossip(struct node *node)
{
    struct gossip_result result;
    int error = gossip_run(node->gossip);

    if (error == GOSSIP_OK)
        inviter_run(node->inviter, node->gossip, node->log);
    if (error == GOSSIP_OK)
        while (gossip_result_pop(node->gossip, &result) == 1)
            http_finish(node->http, &result);
    if (error == GOSSIP_OK) {
        api_note_turn(node->api);
        http_wake(node->http);
    }
    log_notices(node);
    if (error == GOSSIP_OK)
        troubles_run(&node->troubles,
                     (struct view){.gossip = node->gossip,
                                   .identity = node->identity,
                                   .transport = node->transport},
                     node->log);
    return error;
}

static void read_signals(struct node *node)
{
    struct signalfd_siginfo signal;

    while (read(node->signals, &signal, sizeof(signal)) == (ssize_t)sizeof(signal)) {
        log_begin(node->log, MESSAGE_SIGNAL);
        log_add(node->log, FIELD_SIGNAL, sigabbrev_np((int)signal.ssi_signo));
        log_end(node->log);
        node->stopping = true;
    }
}

static int earlier(int a_ms, int b_ms)
{
    if (a_ms < 0 || b_ms < 0)
        return a_ms < 0 ? b_ms : a_ms;
    return a_ms < b_ms ? a_ms : b_ms;
}

static int http_timeouts_ms(struct node *node)
{
    return earlier(http_timeout_ms(node->http), http_tcp_timeout_ms(node->probes.server));
}

/* Handles requests first, so that all their events share one commit. The next round starts at once
 * and sends their answers. */
static int run_node(struct node *node)
{
    enum { JOINS = 4, PAGE };
    int error = GOSSIP_OK;

    api_note_turn(node->api);
    while (error == GOSSIP_OK && !node->stopping) {
        struct pollfd waits[] = {
            {.fd = gossip_poll_fd(node->gossip), .events = POLLIN},
            {.fd = http_poll_fd(node->http), .events = POLLIN},
            {.fd = http_tcp_poll_fd(node->probes.server), .events = POLLIN},
            {.fd = node->signals, .events = POLLIN},
            [JOINS] = {.fd = joins_poll_fd(node->joins), .events = POLLIN},
            [PAGE] = {.fd = http_tcp_poll_fd(node->page.server), .events = POLLIN},
        };
        int page_ms = http_tcp_timeout_ms(node->page.server);
        int timeout_ms =
            earlier(earlier(gossip_timeout_ms(node->gossip), http_timeouts_ms(node)),
                    earlier(joins_timeout_ms(node->joins), api_prune_timeout_ms(node->api)));

        timeout_ms = earlier(timeout_ms, inviter_timeout_ms(node->inviter));
        timeout_ms = earlier(timeout_ms, troubles_timeout_ms(&node->troubles));
        if (poll(waits, sizeof(waits) / sizeof(waits[0]),
                 api_backs_up(node->api) ? 0 : earlier(timeout_ms, page_ms)) < 0 &&
            errno != EINTR && errno != ENOMEM)
            return GOSSIP_ERR_IO;
        read_signals(node);
        error = http_run(node->http);
        if (error == GOSSIP_OK)
            error = http_tcp_run(node->probes.server);
        if (error == GOSSIP_OK) {
            api_prune(node->api);
            error = run_gossip(node);
        }
        if (error == GOSSIP_OK)
            error = joins_run(node->joins, waits[JOINS].revents != 0, node->gossip, node->transport,
                              node->log);
        if (error == GOSSIP_OK && (waits[PAGE].revents != 0 || page_ms == 0))
            error = http_tcp_run(node->page.server);
        if (error == GOSSIP_OK && api_backs_up(node->api))
            api_back_up(node->api);
        node->stopping = node->stopping || api_stop_asked(node->api);
    }
    return error;
}

/* Gives clients a moment to read their answers. */
static void drain(struct node *node)
{
    struct gossip_time *time = gossip_system_time();
    uint64_t end_ms = time->ops->monotonic_ms(time) + DRAIN_MS;

    http_give_up(node->http);
    while (http_run(node->http) == GOSSIP_OK && http_tcp_run(node->probes.server) == GOSSIP_OK &&
           !(http_idle(node->http) && http_tcp_idle(node->probes.server))) {
        uint64_t now_ms = time->ops->monotonic_ms(time);
        struct pollfd waits[] = {
            {.fd = http_poll_fd(node->http), .events = POLLIN},
            {.fd = http_tcp_poll_fd(node->probes.server), .events = POLLIN},
        };

        if (now_ms >= end_ms)
            return;
        poll(waits, sizeof(waits) / sizeof(waits[0]),
             earlier((int)(end_ms - now_ms), http_timeouts_ms(node)));
    }
}

static enum exit_code finish_node(struct node *node, int error)
{
    notify(node, "STOPPING=1");
    /* Commit and answer what was accepted before the end. */
    if (error == GOSSIP_OK) {
        api_refuse_publications(node->api);
        error = run_gossip(node);
    }
    if (error < 0)
        api_fail(node->api, error);
    if (error == GOSSIP_ERR_DAMAGED)
        log_failure(node, error, "run gossip verify");
    else if (error == GOSSIP_ERR_CLONED)
        log_failure(
            node, error,
            "nothing if this is a copy that was started by accident; if you want this one, end the "
            "other first, or make this one a node of its own with gossip recover --new-key");
    else if (error < 0)
        log_failure(node, error, "look at the disk and the memory, and start the node again");
    drain(node);
    log_begin(node->log, MESSAGE_STOPPED);
    log_add_number(node->log, FIELD_CODE, (uint64_t)exit_for(error));
    log_end(node->log);
    return exit_for(error);
}

static enum exit_code run(const struct command *command, int argc, char **argv)
{
    struct node *node;
    struct node_options options;
    struct command_line line;
    enum exit_code code;

    command_line_start(&line, command, argc, argv);
    if (!node_options_read(&line, &options))
        return line.code;
    keep_secrets_from_dumps();
    node = calloc(1, sizeof(*node));
    if (!node) {
        complain("no memory to start a node; free some and try again");
        return EXIT_MEMORY;
    }
    node->signals = node->listener = node->probes.listener = node->page.listener = -1;
    code = directory_open(line.directory, EXIT_CONFIGURATION, &node->directory);
    if (code != EXIT_OK) {
        free(node);
        return code;
    }
    code = open_node(node, &options);
    if (code == EXIT_OK) {
        log_ready(node);
        log_faults(node);
        notify(node, "READY=1");
        code = finish_node(node, run_node(node));
    }
    close_node(node);
    free(node);
    return code;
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
