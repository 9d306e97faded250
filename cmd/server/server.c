#include "cmd/server/server.h"

#include <errno.h>
#include <fcntl.h>
#include <malloc.h>
#include <poll.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>

#include "cmd/answers/names.h"
#include "cmd/answers/plain.h"
#include "cmd/args/fault_lines.h"
#include "cmd/base/loopback.h"
#include "cmd/base/now.h"
#include "cmd/base/text_file.h"
#include "cmd/server/http/listener.h"
#include "cmd/server/http/microhttpd.h"
#include "cmd/server/api/tokens.h"
#include "cmd/server/node/lan_sockets.h"
#include "gossip/format/datagram.h"
#include "gossip/base/least.h"
#include "gossip/library/host.h"
#include "store/sqlite/sqlite.h"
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
    /* Whoever removes a socket may be removing its whole directory, which a new file would hinder.
     */
    SOCKET_GONE_MS = 2000,
    SOCKET_LOOK_MS = 500,
    SOCKET_RETRY_MS = 60000,
    TOKENS_LATE_MS = 200, /* A sync may put off the look at the file of tokens for so long. */
    /* A commit waits for writers at most so long, and at most one part in so many of a sync. */
    GATHER_MS = 5,
    GATHER_PART = 5,
    MUCH_HELD = 1 << 20,
};

#define COMES_LATE "the address may come late, as that of a VPN; this waits up to %d s"

/* ---- Opening. ---- */

static uint64_t now_us(void *context)
{
    struct timespec now;

    (void)context;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * 1000000 + (uint64_t)now.tv_nsec / 1000;
}

/* The port of --api must not serve a token for long that may have been revoked meanwhile. */
static bool may_serve_gets(const struct gossip_server *server, size_t door)
{
    return server->doors[door].http &&
           (door != API_BEARER || (!tokens_are_in_doubt(server->tokens) &&
                                   tokens_due_ms(server->tokens) + TOKENS_LATE_MS > now_ms()));
}

/* The store's waiter. On a slow disk, a thread syncs while the loop answers gets. */
static int await_sync(void *context, int (*sync)(void *file), void *file)
{
    struct gossip_server *server = context;
    struct pollfd waits[API_ASKERS + 1] = {{0}};

    if (!server->is_between_requests || !host_is_saving(server->gossip) ||
        !syncer_begin(&server->syncer, sync, file))
        return syncer_run(&server->syncer, sync, file);
    waits[API_ASKERS] = (struct pollfd){.fd = server->syncer.done, .events = POLLIN};
    do {
        for (unsigned i = 0; i < API_ASKERS; i++) {
            struct http *http = server->doors[i].http;

            host_serve(server->gossip, 1 + i);
            if (waits[i].fd >= 0 && may_serve_gets(server, i) && http_run_gets(http))
                waits[i] = (struct pollfd){.fd = http_poll_fd(http), .events = POLLIN};
            else
                waits[i].fd = -1;
        }
    } while (poll(waits, API_ASKERS + 1, -1) > 0 && waits[API_ASKERS].revents == 0);
    host_serve(server->gossip, 0);
    return syncer_end(&server->syncer);
}

/* Wraps the store, so that its calls are counted and timed for /metrics. */
static int count_calls(struct gossip_server *server)
{
    if (gossip_metrics_open(server->store, now_us, NULL, &server->store) == GOSSIP_OK)
        return GOSSIP_OK;
    complain("no memory to open the store; free some and try again");
    return GOSSIP_ERR_NOMEM;
}

/* Whether a node serves the socket of this directory: 1 or 0. */
static int is_served(const struct directory *directory)
{
    struct sockaddr_un address;
    socklen_t size;
    int descriptor = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    bool is;

    if (descriptor < 0)
        return complain_of_errno("cannot make a socket for", directory->path,
                                 "close something and try again");
    directory_address(directory, DIRECTORY_SOCKET, &address, &size);
    is = connect(descriptor, (const struct sockaddr *)&address, size) == 0 || errno == EAGAIN;
    close(descriptor);
    return is;
}

/* Opens the store. If another node uses it, fails at once. If only a verb uses it,
 * tries again for a moment. */
static int open_store(struct gossip_server *server)
{
    struct complaint complaint;
    int error;

    for (int i = 1; (error = directory_try_store(&server->directory, &complaint, &server->store)) ==
                    GOSSIP_ERR_LOCKED;
         i++) {
        if (i == LOCKED_TRIES || is_served(&server->directory) != 0)
            return complain_of(error, &complaint);
        nanosleep(&(struct timespec){.tv_nsec = LOCKED_WAIT_MS * 1000000L}, NULL);
    }
    if (error >= 0 && server->is_command)
        sqlite_store_set_waiter(server->store, await_sync, server);
    return error < 0 ? error : count_calls(server);
}

/* A node that runs has its files and addresses, so a check cannot try them. */
static int check_store(struct gossip_server *server)
{
    struct complaint complaint;
    int is_running = is_served(&server->directory);

    server->is_running = is_running == 1;
    if (is_running != 0)
        return is_running < 0 ? is_running : GOSSIP_OK;
    return complain_of(directory_check_store(server->directory.path, server->identity, &complaint),
                       &complaint);
}

/* Sets the faults in the file before the first datagram. */
static int read_faults(struct gossip_server *server, const char *path)
{
    static const char hint[] = "name a file of faults, as POST /v1/faults takes them";
    struct fault *faults = calloc(FAULTS_MAX, sizeof(*faults));
    struct text lines = {0};
    struct text explanation = {0};
    int error;

    if (faults) {
        error = text_file_read(path, FAULTS_FILE_MAX - 1, hint, &lines);
    } else {
        complain("no memory for the faults in %s; free some and try again", path);
        error = GOSSIP_ERR_NOMEM;
    }
    if (error == GOSSIP_OK && lines.size >= FAULTS_FILE_MAX) {
        complain("%s has more than %d bytes; %s", path, FAULTS_FILE_MAX, hint);
        error = GOSSIP_ERR_DAMAGED;
    } else if (error == GOSSIP_OK && !fault_lines_read(lines.data, lines.size, faults,
                                                       &server->fault_count, &explanation)) {
        complain("%s, %s", path, explanation.failed ? hint : explanation.data);
        error = GOSSIP_ERR_DAMAGED;
    }
    if (error == GOSSIP_OK)
        faults_set(server->transport, faults, server->fault_count);
    text_clear(&explanation);
    text_clear(&lines);
    free(faults);
    return error;
}

static int open_faults(struct gossip_server *server, const struct node_options *options)
{
    int error;

    if (!options->allow_faults)
        return GOSSIP_OK;
    error = faults_open(server->transport, gossip_system_time(), &server->transport);
    if (error < 0) {
        complain("cannot put faults around the transport: %s; close something and try again",
                 gossip_strerror(error));
        return error;
    }
    server->allows_faults = true;
    return options->faults ? read_faults(server, options->faults) : GOSSIP_OK;
}

/* Another node may have been given the same directory, and this one's socket is not made yet. */
static int check_shared(const struct gossip_server *server, const struct door *door)
{
    struct stat status;
    struct stat other;
    int served;

    if (fstat(door->directory.descriptor, &status) < 0)
        return complain_of_errno("cannot look at", door->directory.path, "check the disk");
    for (const struct door *before = server->doors; before < door; before++) {
        if (before->directory.path && fstat(before->directory.descriptor, &other) == 0 &&
            other.st_dev == status.st_dev && other.st_ino == status.st_ino) {
            complain("--dir, --readers and --writers need a directory each, and %s is named twice",
                     door->directory.path);
            return GOSSIP_ERR_INVALID;
        }
    }
    if (server->options.is_check &&
        faccessat(door->directory.descriptor, ".", W_OK, AT_EACCESS) < 0)
        return complain_of_errno("cannot write to", door->directory.path, "check who may do that");
    served = server->is_running ? 0 : is_served(&door->directory);
    if (served <= 0)
        return served;
    complain("another node serves %s/%s; give each node a directory of its own",
             door->directory.path, DIRECTORY_SOCKET);
    return GOSSIP_ERR_LOCKED;
}

static int open_shared(struct gossip_server *server, const struct node_options *options)
{
    int error = GOSSIP_OK;

    server->doors[API_OPERATOR].directory = server->directory;
    for (size_t i = API_WRITER; i <= API_READER && error == GOSSIP_OK; i++) {
        const char *path = i == API_WRITER ? options->writers : options->readers;
        int descriptor = path ? open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;

        if (!path)
            continue;
        if (descriptor < 0)
            return complain_of_errno("cannot open", path,
                                     "make it with `install -d -m 2750 -o USER -g GROUP`");
        server->doors[i].directory = (struct directory){.path = path, .descriptor = descriptor};
        error = check_shared(server, &server->doors[i]);
        if (error == GOSSIP_OK && options->is_check)
            error = listener_check(&server->doors[i].directory);
        else if (error == GOSSIP_OK)
            error = listener_open(&server->doors[i].directory, true, &server->doors[i].listener);
    }
    return error;
}

/* Waits as open_transport() does. */
static int await_port(const char *option, const struct gossip_address *address)
{
    uint64_t end_ms = now_ms() + ADDRESS_WAIT_MS;
    char text[GOSSIP_ADDRESS_TEXT_MAX];

    if (!loopback_lacks_address(address))
        return GOSSIP_OK;
    gossip_address_to_text(address, text);
    complain("%s %s: " COMES_LATE, option, text, ADDRESS_WAIT_MS / 1000);
    while (now_ms() < end_ms) {
        nanosleep(&(struct timespec){.tv_nsec = ADDRESS_TRY_MS * 1000000L}, NULL);
        if (!loopback_lacks_address(address))
            return GOSSIP_OK;
    }
    complain("%s %s: this machine does not have the address; start the node when it has, or choose "
             "another",
             option, text);
    return GOSSIP_ERR_LOCKED;
}

static int await_ports(const struct node_options *options)
{
    int error = options->has_http ? await_port("--http", &options->http) : GOSSIP_OK;

    if (error == GOSSIP_OK && options->has_page)
        error = await_port("--page", &options->page);
    if (error == GOSSIP_OK && options->api_text)
        error = await_port("--api", &options->api);
    return error;
}

static int open_tcp(struct gossip_server *server, const struct node_options *options)
{
    int error = GOSSIP_OK;

    if (options->has_http)
        error = loopback_listen("--http", &options->http, &server->probes.listener,
                                &server->probes.address);
    if (error == GOSSIP_OK && options->has_page)
        error = loopback_listen("--page", &options->page, &server->page.listener,
                                &server->page.address);
    if (error == GOSSIP_OK && options->api_text)
        error = loopback_listen("--api", &options->api, &server->doors[API_BEARER].listener,
                                &server->api_address);
    return error;
}

static bool advertises_any(const struct gossip_server *server)
{
    return server->advertised.port != 0 && address_is_any(&server->advertised);
}

static int open_gossip(struct gossip_server *server, const struct node_options *options)
{
    struct gossip_options node = options->node;
    struct complaint complaint;
    int error;

    node.store = server->store;
    node.transport = server->transport;
    node.identity = server->identity;
    node.joins = joins_addresses(server->joins, &node.join_count);
    node.joins_awaited = joins_awaited(server->joins);
    node.advertised = options->advertise ? &server->advertised : NULL;
    gossip_system_boot(node.machine_boot);
    error =
        directory_start(server->directory.path, node, &complaint, &server->saver, &server->gossip);
    if (error >= 0) {
        inviter_lend_key(server->inviter, server->gossip);
        host_switch_off(server->gossip, options->without);
    }
    return complain_of(error, &complaint);
}

static int open_api(struct gossip_server *server, const struct node_options *options)
{
    int error = listener_open(&server->directory, false, &server->doors[API_OPERATOR].listener);

    if (error < 0)
        return error;
    error = notices_copy_from_now(server->gossip);
    if (error == GOSSIP_OK)
        error = log_open(options->log_fd, options->log_format, gossip_system_time(), &server->log);
    if (error == GOSSIP_OK)
        error = api_create(
            &(struct api_options){.gossip = server->gossip,
                                  .identity = server->identity,
                                  .transport = server->transport,
                                  .store = server->store,
                                  .counted = server->store,
                                  .directory = &server->directory,
                                  .home = &server->home,
                                  .turns = &server->turns,
                                  .payload_max = options->node.payload_max,
                                  .joins = joins_list(server->joins),
                                  .inviter = server->inviter,
                                  .tokens = server->tokens,
                                  .listen = options->listen,
                                  .advertise = advertises_any(server) ? NULL : options->advertise,
                                  .keep = options->keep,
                                  .unheard_ms = options->unheard_ms,
                                  .has_lan = options->is_lan,
                                  .period_ms = options->node.period_ms,
                                  .faults = server->allows_faults ? server->transport : NULL},
            &server->api);
    for (enum api_asker i = 0; i < API_ASKERS && error == GOSSIP_OK; i++)
        if (server->doors[i].listener >= 0)
            error = http_open(server->doors[i].listener, i, server->api, server->log,
                              &server->doors[i].http);
    if (error == GOSSIP_OK && server->directory.owner.is_known)
        http_admit(server->doors[API_OPERATOR].http, server->directory.owner.user);
    if (error == GOSSIP_OK && options->has_http)
        error = http_tcp_open(server->probes.listener, server->api, NULL, options->is_http_open,
                              &server->probes.server);
    if (error == GOSSIP_OK && options->has_page)
        error = http_tcp_open(server->page.listener, server->api, options->page_hosts, false,
                              &server->page.server);
    if (error < 0)
        complain("cannot serve requests on %s/%s: %s; close something and try again",
                 server->directory.path, DIRECTORY_SOCKET, gossip_strerror(error));
    return error;
}

/* Reads the ways to the inviter. The node may join the one at which it was admitted. */
static int find_inviter(struct gossip_server *server)
{
    struct inviter_file *file = &server->inviter_file;
    struct node_options *options = &server->options;
    struct complaint complaint;
    int error =
        complain_of(inviter_file_read(server->directory.path,
                                      "remove it, and name a node with --join", &complaint, file),
                    &complaint);

    if (options->join_count == 0 && file->count > 0 &&
        directory_needs_inviter(file->ways[0], server->store))
        options->joins[options->join_count++] = file->ways[0];
    /* The error is printed. A node that knows where others are can do without the file. */
    return error < 0 && options->join_count == 0 && !directory_has_met(server->store) ? error
                                                                                      : GOSSIP_OK;
}

/* A check does not open the store, so it cannot tell whether the node joins its inviter. */
static int open_joins(struct gossip_server *server, struct node_options *options)
{
    int error = options->is_check ? GOSSIP_OK : find_inviter(server);

    if (error == GOSSIP_OK)
        error = surroundings_open(&server->around);
    if (error == GOSSIP_OK)
        error = joins_open(options->joins, options->join_count, server->around, &server->joins);
    if (error == GOSSIP_OK)
        error = joins_add_ways(server->joins, &server->inviter_file);
    if (error == GOSSIP_OK &&
        faccessat(server->directory.descriptor, DIRECTORY_CLUSTER, F_OK, 0) == 0)
        joins_note_founder(server->joins);
    return error;
}

/* `gossip node` starts without a name server. A check and a program get the error instead. */
static bool advertises_later(const struct gossip_server *server, const struct node_options *options)
{
    return options->advertise && address_is_name(options->advertise) && server->is_command &&
           !options->is_check;
}

static int try_addresses(struct gossip_server *server, const struct node_options *options,
                         char explanation[EXPLANATION_SIZE])
{
    int error = GOSSIP_OK;

    if (options->advertise && !advertises_later(server, options))
        error = gossip_udp_resolve(options->advertise, &server->advertised, 1, explanation,
                                   EXPLANATION_SIZE);
    return error < 0 ? error
                     : gossip_udp_open(options->listen, explanation, EXPLANATION_SIZE,
                                       &server->transport);
}

/* LOCKED if an address does not come: a service is started again after that error. */
static int open_transport(struct gossip_server *server, const struct node_options *options)
{
    char explanation[EXPLANATION_SIZE];
    uint64_t end_ms = now_ms() + ADDRESS_WAIT_MS;
    int error = try_addresses(server, options, explanation);

    if (error == GOSSIP_ERR_IN_USE && server->is_running)
        error = gossip_udp_open(":0", explanation, sizeof(explanation), &server->transport);
    if (error < 0)
        complain("%s", explanation);
    if (error != GOSSIP_ERR_NOT_FOUND)
        return error;
    if (options->is_check)
        return GOSSIP_ERR_LOCKED;
    complain(COMES_LATE, ADDRESS_WAIT_MS / 1000);
    while (error == GOSSIP_ERR_NOT_FOUND && now_ms() < end_ms) {
        nanosleep(&(struct timespec){.tv_nsec = ADDRESS_TRY_MS * 1000000L}, NULL);
        error = try_addresses(server, options, explanation);
    }
    if (error < 0)
        complain("%s", explanation);
    return error == GOSSIP_ERR_NOT_FOUND ? GOSSIP_ERR_LOCKED : error;
}

static int find_store_max(const struct directory *directory, struct node_options *options)
{
    struct statvfs volume;
    uint64_t kib;

    if (fstatvfs(directory->descriptor, &volume) < 0)
        return complain_of_errno("cannot measure the volume of", directory->path,
                                 "give --store-max a size");
    kib = (uint64_t)volume.f_blocks * volume.f_frsize / 1024;
    options->node.store_max = kib * options->store_percent / 100 >> 10 << 20;
    /* The room that the manual leaves for repairs: two more stores, within nine tenths. */
    if (options->store_percent < 90)
        options->node.store_spare =
            kib * least(2 * options->store_percent, 90 - options->store_percent) / 100 >> 10 << 20;
    if (options->node.store_max >= GOSSIP_STORE_MAX_LEAST)
        return GOSSIP_OK;
    complain(
        "--store-max %u%% of the volume of %s is less than 4MiB; give a larger share, or a size",
        (unsigned)options->store_percent, directory->path);
    return GOSSIP_ERR_INVALID;
}

static int open_node(struct gossip_server *server, struct node_options *options)
{
    const char *failure = microhttpd_load();
    int error = directory_identity(&server->directory, &server->identity);

    if (error == GOSSIP_OK && failure) {
        complain("a node needs libmicrohttpd: %s; install it, on Debian as libmicrohttpd12",
                 failure);
        error = GOSSIP_ERR_INVALID;
    }
    if (error == GOSSIP_OK && options->store_percent > 0)
        error = find_store_max(&server->directory, options);
    if (error == GOSSIP_OK)
        error = options->is_check ? check_store(server) : open_store(server);
    if (error == GOSSIP_OK)
        directory_tell_of_renewals(&server->directory, server->identity);
    if (error == GOSSIP_OK)
        error = open_joins(server, options);
    if (error == GOSSIP_OK && advertises_later(server, options))
        server->advertised = *joins_advertise(server->joins, options->advertise);
    if (error == GOSSIP_OK)
        error = open_transport(server, options);
    if (error == GOSSIP_OK)
        error = joins_check_families(server->joins, server->transport, options->listen);
    if (error == GOSSIP_OK)
        server->transport->ops->address(server->transport, &server->bound);
    if (error == GOSSIP_OK && options->is_lan)
        error = lan_sockets_open(&server->bound, &server->lan.medium);
    if (error == GOSSIP_OK)
        error = inviter_open(&server->directory, server->identity, &server->transport,
                             &server->inviter);
    if (error == GOSSIP_OK)
        error = open_faults(server, options);
    if (error == GOSSIP_OK)
        error = open_shared(server, options);
    if (error == GOSSIP_OK && options->api_tokens)
        error = tokens_open(options->api_tokens, &server->tokens);
    if (error == GOSSIP_OK && server->is_command)
        error = await_ports(options);
    if (error == GOSSIP_OK && server->before_start)
        error = server->before_start(server);
    if (error == GOSSIP_OK && !server->is_running)
        error = open_tcp(server, options);
    if (error < 0 || options->is_check)
        return error < 0 ? error : listener_check(&server->directory);
    /* This counts a start of the node, so do it after all other checks. */
    error = open_gossip(server, options);
    if (error == GOSSIP_OK)
        error = open_api(server, options);
    return error;
}

static void close_port(struct port *port)
{
    http_tcp_close(port->server);
    if (port->listener >= 0)
        close(port->listener);
}

/* Closes the store last. Whoever can open it then finds the socket and the port free too. */
static void close_node(struct gossip_server *server)
{
    close_port(&server->page);
    close_port(&server->probes);
    for (size_t i = 0; i < API_ASKERS; i++)
        http_close(server->doors[i].http);
    api_destroy(server->api);
    tokens_close(server->tokens);
    log_close(server->log);
    for (size_t i = 0; i < API_ASKERS; i++) {
        struct door *door = &server->doors[i];

        if (door->listener >= 0 && i == API_BEARER)
            close(door->listener);
        else if (door->listener >= 0)
            listener_close(&door->directory, door->listener);
        if (i != API_OPERATOR && door->directory.path)
            directory_close(&door->directory);
    }
    gossip_destroy(server->gossip);
    gossip_saver_close(server->saver);
    if (server->epoll >= 0)
        close(server->epoll);
    if (server->transport)
        server->transport->ops->close(server->transport);
    if (server->store)
        server->store->ops->close(server->store);
    syncer_close(&server->syncer);
    troubles_clear(&server->troubles);
    joins_close(server->joins);
    surroundings_close(server->around);
    lan_sockets_close(server->lan.medium);
    gossip_identity_destroy(server->identity);
    api_response_clear(&server->answer);
    directory_close(&server->directory);
    process_mark_clear(&server->process);
    free(server->path);
}

/* ---- Running. ---- */

/* As a URL, which terminals let people click. */
static void log_page(struct gossip_server *server)
{
    char address[GOSSIP_ADDRESS_TEXT_MAX];
    char url[GOSSIP_ADDRESS_TEXT_MAX + sizeof("http:///")];

    gossip_address_to_text(&server->page.address, address);
    snprintf(url, sizeof(url), "http://%s/", address);
    log_add(server->log, FIELD_PAGE, url);
}

static void log_ready(struct gossip_server *server)
{
    struct gossip_stats stats;
    struct names *names;
    struct text clock = {0};

    gossip_stats(server->gossip, &stats);
    log_begin(server->log, MESSAGE_READY);
    log_add(server->log, FIELD_NODE, gossip_identity_name(server->identity));
    log_add_address(server->log, FIELD_ADDRESS, &server->bound);
    log_add_number(server->log, FIELD_BOOT, stats.boot);
    if (names_of(server->gossip, &names) == GOSSIP_OK) {
        clock.failed = names_fold(names, server->gossip, FOLD_MANY) < 0;
        plain_clock(names, gossip_clock(server->gossip), &clock);
        if (!clock.failed)
            log_add(server->log, FIELD_CLOCK, clock.data);
        text_clear(&clock);
        names_destroy(names);
    }
    if (server->probes.server)
        log_add_address(server->log, FIELD_HTTP, &server->probes.address);
    if (server->page.server)
        log_page(server);
    if (server->tokens)
        log_add_address(server->log, FIELD_API, &server->api_address);
    log_add(server->log, FIELD_DIR, server->directory.path);
    log_add_number(server->log, FIELD_PID, (uint64_t)getpid());
    log_add(server->log, FIELD_VERSION, gossip_version());
    if (stats.boot == 1 && server->options.node.store_max == 0)
        log_add(server->log, FIELD_NEXT,
                "the store has no limit, and can fill the disk; --store-max 30% sets one");
    log_end(server->log);
}

/* Warns about --allow-faults, so that nobody has to wonder why the node loses datagrams. */
static void log_faults(struct gossip_server *server)
{
    if (!server->allows_faults)
        return;
    log_begin(server->log, MESSAGE_FAULTS_ALLOWED);
    log_add(server->log, FIELD_NEXT,
            "for experiments only: whoever can use the socket can make this node lose, delay and "
            "duplicate datagrams; start any other node without --allow-faults");
    log_add_number(server->log, FIELD_COUNT, server->fault_count);
    log_end(server->log);
}

static void log_advertised(struct gossip_server *server)
{
    if (!advertises_any(server))
        return;
    log_begin(server->log, MESSAGE_ADVERTISE_IGNORED);
    log_add_address(server->log, FIELD_ADDRESS, &server->advertised);
    log_add(server->log, FIELD_NEXT,
            "this names no machine: give --advertise the address at which others reach this node");
    log_end(server->log);
}

static void log_groups(struct gossip_server *server)
{
    for (size_t i = API_WRITER; i <= API_READER; i++) {
        if (!server->doors[i].http || listener_admits_group(&server->doors[i].directory))
            continue;
        log_begin(server->log, MESSAGE_GROUP_LOCKED_OUT);
        log_add(server->log, FIELD_DIR, server->doors[i].directory.path);
        log_add(server->log, FIELD_NEXT,
                "open the directory to its group and give it the setgid bit (chmod g+rxs, as "
                "root), and start the node again");
        log_end(server->log);
    }
}

static void log_notices(struct gossip_server *server)
{
    struct gossip_notice notice;
    struct names *names;

    while (host_notice_pop(server->gossip, &notice) == 1) {
        bool named = notice.dot.seq != 0 && names_of(server->gossip, &names) == GOSSIP_OK;
        const char *name = "?";

        /* After a fatal error the names cannot be read, but we know the node's own name. */
        if (named && notice.dot.author < names_count(names))
            name = names_get(names, notice.dot.author);
        else if (notice.dot.author == gossip_self(server->gossip))
            name = gossip_identity_name(server->identity);
        if (host_tells_of_stop(server->gossip, &notice))
            log_stop_of_peer(server->log, &notice);
        else
            log_notice(server->log, &notice, name,
                       notice.kind == GOSSIP_NOTICE_DISK_FULL
                           ? host_store_explanation(server->gossip)
                           : host_notice_text(server->gossip));
        if (named)
            names_destroy(names);
    }
    log_settle(server->log);
}

static void log_failure(struct gossip_server *server, int error, const char *next)
{
    log_begin(server->log, MESSAGE_FAILED);
    log_add(server->log, FIELD_REASON, gossip_strerror(error));
    /* CLONED is no failure of the store, so its last message would mislead. */
    if (error != GOSSIP_ERR_CLONED)
        log_add(server->log, FIELD_STORE, server->store->ops->explain(server->store));
    log_add(server->log, FIELD_NEXT, next);
    log_end(server->log);
}

/* glibc keeps small blocks that were freed, and a catch-up may have held megabytes of them. The
 * heap of another program is not ours to trim. */
static void give_memory_back(struct gossip_server *server)
{
    size_t held = host_held_memory(server->gossip);

#ifdef __GLIBC__
    if (held == 0 && server->has_held_much && server->is_command)
        malloc_trim(0);
#endif
    server->has_held_much = held > (server->has_held_much ? 0 : MUCH_HELD);
}

/* Runs the gossip: it commits and sends. Then answers the requests that waited for this. */
static int run_gossip(struct gossip_server *server, bool is_last)
{
    struct gossip_result result;
    int error;

    server->is_between_requests = true;
    error = gossip_run(server->gossip);
    server->is_between_requests = false;
    if (error == GOSSIP_OK && is_last) {
        queue_stop(server->gossip);
        unconfirmed_settle(server->gossip, true);
    }
    if (error == GOSSIP_OK)
        inviter_run(server->inviter, server->gossip, server->log);
    while (error == GOSSIP_OK && host_result_pop(server->gossip, &result) == 1)
        for (size_t i = 0; i < API_ASKERS; i++)
            if (server->doors[i].http)
                http_finish(server->doors[i].http, &result);
    if (error == GOSSIP_OK)
        api_note_turn(server->api);
    if (error == GOSSIP_OK)
        give_memory_back(server);
    log_notices(server);
    shares_tend(server->api, server->log);
    for (size_t i = 0; i < API_ASKERS && error == GOSSIP_OK; i++)
        if (server->doors[i].http)
            http_wake(server->doors[i].http);
    if (error == GOSSIP_OK)
        troubles_run(&server->troubles,
                     (struct subject){.gossip = server->gossip,
                                      .identity = server->identity,
                                      .transport = server->transport,
                                      .home = &server->home,
                                      .has_lan = server->options.is_lan},
                     gossip_system_time(), server->log);
    return error;
}

static int earlier(int a_ms, int b_ms)
{
    if (a_ms < 0 || b_ms < 0)
        return a_ms < 0 ? b_ms : a_ms;
    return a_ms < b_ms ? a_ms : b_ms;
}

/* NULL also for the port of --api while its tokens are in doubt. */
static struct http *open_door(const struct gossip_server *server, size_t index)
{
    return index == API_BEARER && tokens_are_in_doubt(server->tokens) ? NULL
                                                                      : server->doors[index].http;
}

/* Cleaners of temporary files remove sockets, and nobody could even stop the node then. */
static int keep_sockets(struct gossip_server *server)
{
    uint64_t now = now_ms();

    if (now < server->doors_ms)
        return GOSSIP_OK;
    server->doors_ms = now + SOCKET_LOOK_MS;
    for (size_t i = API_OPERATOR; i <= API_READER; i++) {
        struct door *door = &server->doors[i];

        if (!door->http || !listener_is_gone(&door->directory) ||
            host_store_files(server->gossip, false) != STORE_FILES_KEPT)
            door->remake_ms = 0;
        else if (door->remake_ms == 0)
            door->remake_ms = now + SOCKET_GONE_MS;
        if (door->remake_ms == 0 || door->remake_ms > now)
            continue;
        door->remake_ms = now + SOCKET_RETRY_MS;
        if (listener_replace(&door->directory, i != API_OPERATOR, door->listener) < 0)
            continue;
        door->remake_ms = 0;
        if (!http_listen_again(door->http))
            return GOSSIP_ERR_NOMEM;
    }
    return GOSSIP_OK;
}

static int sockets_timeout_ms(const struct gossip_server *server)
{
    for (size_t i = API_OPERATOR; i <= API_READER; i++)
        if (server->doors[i].remake_ms != 0)
            return timeout_until(server->doors_ms);
    return -1;
}

static int http_timeouts_ms(struct gossip_server *server)
{
    int timeout_ms = http_tcp_timeout_ms(server->probes.server);

    for (size_t i = 0; i < API_ASKERS; i++)
        if (open_door(server, i))
            timeout_ms = earlier(timeout_ms, http_timeout_ms(server->doors[i].http));
    if (tokens_are_in_doubt(server->tokens))
        timeout_ms = earlier(timeout_ms, timeout_until(tokens_due_ms(server->tokens)));
    return timeout_ms;
}

static int refresh_tokens(struct gossip_server *server)
{
    struct http *port = server->doors[API_BEARER].http;
    bool was_in_doubt = tokens_are_in_doubt(server->tokens);

    if (tokens_refresh(server->tokens, server->log)) {
        host_serve(server->gossip, 1 + API_BEARER);
        http_review(port);
    }
    host_hold_share(server->gossip, tokens_are_in_doubt(server->tokens) ? 1 + API_BEARER : 0);
    if (server->epoll < 0 || tokens_are_in_doubt(server->tokens) == was_in_doubt)
        return GOSSIP_OK;
    /* Requests that nobody serves would wake a program's loop without end. */
    return epoll_ctl(server->epoll, EPOLL_CTL_MOD, http_poll_fd(port),
                     &(struct epoll_event){.events = was_in_doubt ? EPOLLIN : 0}) < 0
               ? GOSSIP_ERR_IO
               : GOSSIP_OK;
}

static int run_http(struct gossip_server *server)
{
    int error = server->tokens ? refresh_tokens(server) : GOSSIP_OK;

    _Static_assert(1 + API_ASKERS == HOST_SHARES, "the program and each socket have a share");
    for (unsigned i = 0; i < API_ASKERS && error == GOSSIP_OK; i++) {
        host_serve(server->gossip, 1 + i);
        if (open_door(server, i))
            error = http_run(server->doors[i].http);
    }
    host_serve(server->gossip, 0);
    return error == GOSSIP_OK ? http_tcp_run(server->probes.server) : error;
}

/* Those of clients come first. */
enum { WAIT_PROBES = API_ASKERS, WAIT_PAGE, WAIT_GOSSIP, WAIT_JOINS, WAIT_LAN, WAIT_OWN, WAITS };

static void list_waits(struct gossip_server *server, struct pollfd ret_waits[WAITS])
{
    for (size_t i = 0; i < WAITS; i++)
        ret_waits[i] = (struct pollfd){.fd = i < API_ASKERS && server->doors[i].http
                                                 ? http_poll_fd(server->doors[i].http)
                                                 : -1,
                                       .events = POLLIN};
    if (!open_door(server, API_BEARER))
        ret_waits[API_BEARER].events = 0;
    ret_waits[WAIT_PROBES].fd = http_tcp_poll_fd(server->probes.server);
    ret_waits[WAIT_PAGE].fd = http_tcp_poll_fd(server->page.server);
    ret_waits[WAIT_GOSSIP].fd = gossip_poll_fd(server->gossip);
    ret_waits[WAIT_JOINS].fd = server->around->poll_fd;
    ret_waits[WAIT_LAN].fd = server->lan.medium ? server->lan.medium->poll_fd : -1;
    ret_waits[WAIT_OWN].fd = server->own;
}

int gossip_server_poll_fd(struct gossip_server *server)
{
    struct pollfd waits[WAITS];

    if (process_is_child(&server->process))
        return GOSSIP_ERR_CHILD;
    if (server->epoll >= 0)
        return server->epoll;
    list_waits(server, waits);
    server->epoll = epoll_create1(EPOLL_CLOEXEC);
    for (size_t i = 0; i < WAITS && server->epoll >= 0; i++) {
        if (waits[i].fd >= 0 &&
            epoll_ctl(server->epoll, EPOLL_CTL_ADD, waits[i].fd,
                      &(struct epoll_event){.events = waits[i].events ? EPOLLIN : 0}) < 0) {
            close(server->epoll);
            server->epoll = -1;
        }
    }
    return server->epoll < 0 ? GOSSIP_ERR_NOMEM : server->epoll;
}

int gossip_server_timeout_ms(struct gossip_server *server)
{
    int timeout_ms;

    if (process_is_child(&server->process))
        return 0; /* The run tells. */
    timeout_ms = earlier(gossip_timeout_ms(server->gossip), http_timeouts_ms(server));
    timeout_ms = earlier(timeout_ms, http_tcp_timeout_ms(server->page.server));
    timeout_ms = earlier(timeout_ms, sockets_timeout_ms(server));
    timeout_ms = earlier(timeout_ms, joins_timeout_ms(server->joins));
    timeout_ms = earlier(timeout_ms, lan_timeout_ms(&server->lan));
    timeout_ms = earlier(timeout_ms, api_prune_timeout_ms(server->api));
    timeout_ms = earlier(timeout_ms, api_count_timeout_ms(server->api));
    timeout_ms = earlier(timeout_ms, inviter_timeout_ms(server->inviter));
    timeout_ms = earlier(timeout_ms, troubles_timeout_ms(&server->troubles));
    return api_backs_up(server->api) ? 0 : timeout_ms;
}

static void note_work(struct gossip_server *server, const char *work)
{
    turns_note(&server->turns, work, now_us(NULL));
}

static bool awaits_writers(const struct gossip_server *server)
{
    for (size_t i = 0; i < API_ASKERS; i++)
        if (server->doors[i].http && http_awaits_writers(server->doors[i].http))
            return true;
    return false;
}

/* On a slow disk, the writers that were just answered get a moment to join those that wait.
 * Otherwise they would form two groups, and each write would wait for two syncs. */
static int gather_writers(struct gossip_server *server)
{
    uint64_t end_ms = now_ms() + least(server->syncer.took_us / 1000 / GATHER_PART, GATHER_MS);
    struct pollfd waits[WAITS];
    int error = GOSSIP_OK;

    while (error == GOSSIP_OK && awaits_writers(server) && now_ms() < end_ms &&
           gossip_timeout_ms(server->gossip) == 0) {
        list_waits(server, waits);
        poll(waits, API_ASKERS, 1);
        error = run_http(server);
    }
    for (size_t i = 0; i < API_ASKERS; i++)
        if (server->doors[i].http)
            http_forget_writers(server->doors[i].http);
    return error;
}

/* Handles requests first, so that all their events share one commit. The next turn starts at once
 * and sends their answers. */
static int run_turn(struct gossip_server *server, int wait_ms)
{
    bool is_page_due = http_tcp_timeout_ms(server->page.server) == 0;
    struct pollfd waits[WAITS];
    int ready;
    int error;

    list_waits(server, waits);
    ready = poll(waits, WAITS, earlier(gossip_server_timeout_ms(server), wait_ms));
    if (ready < 0 && errno != EINTR && errno != ENOMEM)
        return GOSSIP_ERR_IO;
    server->is_own_ready = waits[WAIT_OWN].revents != 0;
    turns_begin(&server->turns, now_us(NULL));
    error = run_http(server);
    if (error == GOSSIP_OK)
        error = gather_writers(server);
    note_work(server, "requests");
    if (error == GOSSIP_OK) {
        api_prune(server->api);
        note_work(server, "pruning");
        error = run_gossip(server, false);
        note_work(server, "events");
    }
    if (error == GOSSIP_OK)
        error = joins_run(server->joins, waits[WAIT_JOINS].revents != 0, server->gossip,
                          server->transport, server->log);
    if (error == GOSSIP_OK)
        lan_run(&server->lan, waits[WAIT_LAN].revents != 0, server->gossip, &server->bound,
                server->log);
    if (error == GOSSIP_OK)
        error = keep_sockets(server);
    note_work(server, "joins");
    if (error == GOSSIP_OK && (waits[WAIT_PAGE].revents != 0 || is_page_due))
        error = http_tcp_run(server->page.server);
    note_work(server, "page");
    if (error == GOSSIP_OK && api_backs_up(server->api))
        api_back_up(server->api);
    note_work(server, "backup");
    if (error == GOSSIP_OK && ready == 0)
        api_count(server->api);
    note_work(server, "counting");
    turns_end(&server->turns, server->log);
    return error;
}

/* Neither glibc nor musl needs memory for this locale. */
locale_t server_enter(void)
{
    return uselocale(newlocale(LC_ALL_MASK, "C", (locale_t)0));
}

void server_leave(locale_t before)
{
    locale_t own = uselocale(before);

    if (own != before)
        freelocale(own);
}

int gossip_server_run(struct gossip_server *server, int wait_ms)
{
    locale_t before;

    if (process_is_child(&server->process))
        return GOSSIP_ERR_CHILD;
    before = server_enter();
    if (server->error == GOSSIP_OK)
        server->error = run_turn(server, wait_ms);
    server_leave(before);
    if (server->error < 0)
        api_fail(server->api, server->error);
    return server->error < 0 ? server->error : !api_stop_asked(server->api);
}

static bool is_idle(struct gossip_server *server)
{
    for (size_t i = 0; i < API_ASKERS; i++)
        if (server->doors[i].http && !http_idle(server->doors[i].http))
            return false;
    return http_tcp_idle(server->probes.server);
}

/* Gives clients a moment to read their answers. */
static void drain(struct gossip_server *server)
{
    uint64_t end_ms = now_ms() + DRAIN_MS;
    struct pollfd waits[WAITS];

    for (size_t i = 0; i < API_ASKERS; i++)
        if (server->doors[i].http)
            http_give_up(server->doors[i].http);
    while (run_http(server) == GOSSIP_OK && !is_idle(server)) {
        uint64_t now = now_ms();

        if (now >= end_ms)
            return;
        list_waits(server, waits);
        poll(waits, WAIT_PROBES + 1, earlier((int)(end_ms - now), http_timeouts_ms(server)));
    }
}

/* The store's explanation of lost files ends with the step. */
static const char *step_after(enum store_files files, const char *explanation)
{
    switch (files) {
    case STORE_FILES_STRANDED:
        return "the writes that were only in the lost file are gone, unless other members have "
               "them; run gossip verify, or restore a backup";
    case STORE_FILES_IN_PLACE:
    case STORE_FILES_LACKING:
    case STORE_FILES_COPIED:
        return strstr(explanation, "; ") ? strstr(explanation, "; ") + 2 : explanation;
    default:
        return "look at the disk and the memory, and start the node again";
    }
}

int server_end(struct gossip_server *server)
{
    int error = server->error;
    enum store_files files;

    /* Commit and answer what was accepted before the end. */
    if (error == GOSSIP_OK) {
        api_refuse_publications(server->api);
        error = run_gossip(server, true);
    }
    files = host_store_files(server->gossip, true);
    if (error == GOSSIP_OK && files > STORE_FILES_MOVED)
        error = GOSSIP_ERR_IO;
    if (error < 0)
        api_fail(server->api, error);
    /* A stop that was asked for has lost nothing then, and needs no step. */
    if (server->error == GOSSIP_OK && files == STORE_FILES_IN_PLACE)
        error = GOSSIP_OK;
    if (error == GOSSIP_ERR_DAMAGED)
        log_failure(server, error, "run gossip verify");
    else if (error == GOSSIP_ERR_CLONED)
        log_failure(
            server, error,
            "nothing if this is a copy that was started by accident; if you want this one, end the "
            "other first, or make this one a node of its own with gossip recover --new-key");
    else if (error < 0)
        log_failure(server, error, step_after(files, host_store_explanation(server->gossip)));
    /* A client that keeps its connection open must not delay the goodbyes. */
    host_send_rest(server->gossip);
    drain(server);
    log_begin(server->log, MESSAGE_STOPPED);
    log_add_number(server->log, FIELD_CODE, (uint64_t)exit_for(error));
    log_end(server->log);
    close_node(server);
    return error;
}

int server_start(struct gossip_server *server)
{
    struct node_options *options = &server->options;
    int error = directory_find(options->directory, &server->directory);

    if (error < 0)
        return error;
    server->directory.files = &server->files;
    server->own = server->epoll = server->probes.listener = server->page.listener = -1;
    for (size_t i = 0; i < API_ASKERS; i++)
        server->doors[i].listener = -1;
    process_mark_make(&server->process);
    server->path = file_anchor(file_system_real(), server->directory.path);
    if (!server->path)
        complain("no memory to start a node; free some and try again");
    server->home = (struct node_home){server->path, server->directory.descriptor};
    error = server->path ? open_node(server, options) : GOSSIP_ERR_NOMEM;
    if (error < 0 || options->is_check) {
        close_node(server);
        return error < 0 ? error : server->is_running;
    }
    log_ready(server);
    log_faults(server);
    log_advertised(server);
    log_groups(server);
    host_compare_clocks(server->gossip);
    server->directory.path = server->path; /* Messages have named it as the user did. */
    api_note_turn(server->api);
    return GOSSIP_OK;
}
