#include "cmd/server/http/connections.h"

#include <limits.h>
#include <microhttpd.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include <unistd.h>

#include "cmd/base/now.h"
#include "cmd/server/http/hangups.h"
#include "gossip/base/least.h"

/* MHD_USE_NO_THREAD_SAFETY. Without it, version 1.0 counts a new connection only at its next
       run. */
constexpr int ONE_THREAD = 1 << 19;
constexpr int STREAM_BLOCK = 16384;
/* The library takes so much of a connection's memory for each argument of a query. */
constexpr int ARGUMENT_MEMORY = 64;
constexpr int HEADERS_MEMORY = 512; /* What the few headers of a plain client take. */
constexpr int FEW_ARGUMENTS = 32;

static_assert(CONNECTION_STREAM_ENDS == MHD_CONTENT_READER_END_OF_STREAM &&
                  CONNECTION_STREAM_BREAKS == MHD_CONTENT_READER_END_WITH_ERROR,
              "the library gets what a stream returns");

/* Without memory it returns NULL, and the connection ends. */
static struct connection *begin(struct connections *connections, struct MHD_Connection *handle)
{
    int descriptor = MHD_get_connection_info(handle, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
    struct connection *connection = calloc(1, connections->handlers->size);
    const struct lobby *lobby = &connections->lobby;

    if (!connection) {
        shutdown(descriptor, SHUT_RDWR);
        return nullptr;
    }
    *connection = (struct connection){.handle = handle,
                                      .descriptor = descriptor,
                                      .begun_ms = now_ms(),
                                      .is_extra = lobby->share->connections >= lobby_places(lobby),
                                      .next = connections->newest};
    connections->newest = connection;
    if (connections->handlers->opened)
        connections->handlers->opened(connections->context, connection);
    return connection;
}

static void end(struct connections *connections, struct connection *connection)
{
    struct connection **link = &connections->newest;

    while (*link != connection)
        link = &(*link)->next;
    *link = connection->next;
    if (connections->handlers->closed)
        connections->handlers->closed(connections->context, connection);
    free(connection);
}

static void notice(void *connections, struct MHD_Connection *handle, void **connection,
                   enum MHD_ConnectionNotificationCode code)
{
    if (code == MHD_CONNECTION_NOTIFY_STARTED)
        *connection = begin(connections, handle);
    else if (*connection)
        end(connections, *connection);
}

/* If the arguments of a query use up its memory, libmicrohttpd 0.9.75 sends no answer at all. So we
 * answer before it reads them. */
static void *check_query(void *context, const char *target, struct MHD_Connection *handle)
{
    static const char answer[] =
        "HTTP/1.1 414 URI Too Long\r\nConnection: close\r\nGossip-Exit: 2\r\n"
        "Content-Type: application/json\r\nContent-Length: 83\r\n\r\n"
        "{\"error\":\"the query has too many arguments; nothing was done\",\"hint\":\"send "
        "fewer\"}\n";
    const struct connections *connections = context;
    struct connection *connection;
    size_t count = 0;

    for (const char *at = target; at && (at = strchr(at, '&')) != nullptr; at++)
        count++;
    if (count < FEW_ARGUMENTS ||
        strlen(target) + count * ARGUMENT_MEMORY + HEADERS_MEMORY <= connections->memory)
        return nullptr;
    connection =
        MHD_get_connection_info(handle, MHD_CONNECTION_INFO_SOCKET_CONTEXT)->socket_context;
    if (connection) {
        (void)send(connection->descriptor, answer, sizeof(answer) - 1, MSG_NOSIGNAL);
        connection_drop(connection);
    }
    return nullptr;
}

static enum MHD_Result receive(void *context, struct MHD_Connection *handle, const char *path,
                               const char *method, const char *version, const char *data,
                               size_t *size, void **request)
{
    const struct connections *connections = context;
    struct connection *connection =
        MHD_get_connection_info(handle, MHD_CONNECTION_INFO_SOCKET_CONTEXT)->socket_context;
    const struct request_part part = {method, path, strcmp(version, MHD_HTTP_VERSION_1_0) == 0,
                                      data, *size};

    if (!connection || (connection->is_dropped && !*request))
        return MHD_NO;
    *size = 0;
    return connections->handlers->receive(connections->context, connection, &part, request)
               ? MHD_YES
               : MHD_NO;
}

static void complete(void *context, struct MHD_Connection *, void **request,
                     enum MHD_RequestTerminationCode code)
{
    const struct connections *connections = context;

    if (*request)
        connections->handlers->complete(*request, code == MHD_REQUEST_TERMINATED_COMPLETED_OK);
    *request = nullptr;
}

/* Whether a log line of libmicrohttpd says that a client has closed its connection. That is normal
 * and not worth logging. The text of the line is the only sign. */
static bool is_departure(const char *line)
{
    static const char *const signs[] = {
        "closed by remote",         "disconnected when reading", "closed when reading",
        "no longer available for ", "socket is not connected",
    };

    for (size_t i = 0; i < sizeof(signs) / sizeof(signs[0]); i++)
        if (strstr(line, signs[i]))
            return true;
    return false;
}

__attribute__((format(printf, 2, 0))) static void log_daemon(void *context, const char *format,
                                                             va_list arguments)
{
    struct log *log = context;
    char line[256];

    /* It tries the options of TCP on each connection that it has not accepted itself. */
    if (strstr(format, "option to %s state failed") || strstr(format, "Failed to push the data"))
        return;
    vsnprintf(line, sizeof(line), format, arguments);
    line[strcspn(line, "\n")] = '\0';
    if (is_departure(line))
        return;
    log_begin(log, MESSAGE_API);
    log_add(log, FIELD_MESSAGE, line);
    log_end(log);
}

int connections_open(struct connections *connections)
{
    const struct lobby_rules *rules = connections->lobby.rules;
    unsigned flags = MHD_USE_EPOLL | MHD_USE_NO_LISTEN_SOCKET | ONE_THREAD |
                     (connections->may_suspend ? MHD_ALLOW_SUSPEND_RESUME : 0) |
                     (connections->log ? MHD_USE_ERROR_LOG : 0);

    connections->daemon = MHD_start_daemon(
        flags, 0, nullptr, nullptr, receive, connections, MHD_OPTION_EXTERNAL_LOGGER,
        connections->log ? log_daemon : nullptr, connections->log, MHD_OPTION_NOTIFY_CONNECTION,
        notice, connections, MHD_OPTION_NOTIFY_COMPLETED, complete, connections,
        MHD_OPTION_URI_LOG_CALLBACK, check_query, connections, MHD_OPTION_CONNECTION_LIMIT,
        rules->places + rules->extra + connections->lent_max, MHD_OPTION_CONNECTION_TIMEOUT,
        connections->idle_seconds, MHD_OPTION_CONNECTION_MEMORY_LIMIT, connections->memory,
        MHD_OPTION_END);
    if (!connections->daemon)
        return GOSSIP_ERR_IO;
    connections->hangups =
        hangups_open(MHD_get_daemon_info(connections->daemon, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd,
                     connections->lobby.listener);
    if (connections->hangups >= 0)
        return GOSSIP_OK;
    MHD_stop_daemon(connections->daemon);
    return GOSSIP_ERR_IO;
}

void connections_close(struct connections *connections)
{
    lobby_close(&connections->lobby);
    MHD_stop_daemon(connections->daemon);
    close(connections->hangups);
}

void connections_disown(struct connections *connections)
{
    lobby_close(&connections->lobby);
    for (const struct connection *at = connections->newest; at; at = at->next)
        close(at->descriptor);
}

unsigned connections_count(const struct connections *connections)
{
    return MHD_get_daemon_info(connections->daemon, MHD_DAEMON_INFO_CURRENT_CONNECTIONS)
        ->num_connections;
}

void connections_let_in(struct connections *connections)
{
    const struct sockaddr unknown = {.sa_family = AF_UNIX};
    int descriptor;

    /* Without memory, the daemon closes the connection. */
    while ((descriptor = lobby_next(&connections->lobby, connections_count(connections))) >= 0)
        MHD_add_connection(connections->daemon, descriptor, &unknown, sizeof(unknown));
}

bool connections_run(struct connections *connections)
{
    return MHD_run(connections->daemon) == MHD_YES;
}

uint64_t connections_due_ms(struct connections *connections)
{
    uint64_t due_ms = lobby_due_ms(&connections->lobby);
    MHD_UNSIGNED_LONG_LONG timeout;

    if (MHD_get_timeout(connections->daemon, &timeout) == MHD_YES)
        due_ms = least(due_ms, now_ms() + least(timeout, INT_MAX));
    return due_ms;
}

void connection_drop(struct connection *connection)
{
    shutdown(connection->descriptor, SHUT_RDWR);
    connection->is_dropped = true;
}

void connection_suspend(struct connection *connection)
{
    MHD_suspend_connection(connection->handle);
}

void connection_resume(struct connection *connection)
{
    MHD_resume_connection(connection->handle);
}

void connection_set_idle_seconds(struct connection *connection, unsigned seconds)
{
    MHD_set_connection_option(connection->handle, MHD_CONNECTION_OPTION_TIMEOUT, seconds);
}

const char *connection_header(const struct connection *connection, const char *name)
{
    return MHD_lookup_connection_value(connection->handle, MHD_HEADER_KIND, name);
}

bool connection_has_argument(const struct connection *connection, const char *name)
{
    return MHD_lookup_connection_value_n(connection->handle, MHD_GET_ARGUMENT_KIND, name,
                                         strlen(name), nullptr, nullptr) == MHD_YES;
}

struct header_visit {
    const char *name;
    void (*visit)(void *context, const char *value);
    void *context;
};

static enum MHD_Result visit_header(void *context, enum MHD_ValueKind, const char *name,
                                    const char *value)
{
    const struct header_visit *visit = context;

    if (value && strcasecmp(name, visit->name) == 0)
        visit->visit(visit->context, value);
    return MHD_YES;
}

void connection_visit_header(const struct connection *connection, const char *name,
                             void (*visit)(void *context, const char *value), void *context)
{
    MHD_get_connection_values(connection->handle, MHD_HEADER_KIND, visit_header,
                              &(struct header_visit){name, visit, context});
}

static enum MHD_Result add_argument(void *context, enum MHD_ValueKind, const char *name,
                                    size_t name_size, const char *value, size_t size)
{
    struct api_argument **next = context;

    if (name_size > 0 || size > 0) /* Not the nothing between two &. */
        *(*next)++ = (struct api_argument){strlen(name) == name_size ? name : "%00", value, size};
    return MHD_YES;
}

struct api_argument *connection_arguments(const struct connection *connection, size_t *ret_count)
{
    int count =
        MHD_get_connection_values(connection->handle, MHD_GET_ARGUMENT_KIND, nullptr, nullptr);
    struct api_argument *arguments = malloc((size_t)(count > 0 ? count : 1) * sizeof(*arguments));
    struct api_argument *next = arguments;

    if (!arguments)
        return nullptr;
    MHD_get_connection_values_n(connection->handle, MHD_GET_ARGUMENT_KIND, add_argument, &next);
    *ret_count = (size_t)(next - arguments);
    return arguments;
}

bool connection_answer(struct connection *connection, const struct answer *answer)
{
    struct MHD_Response *response =
        answer->body
            ? MHD_create_response_from_buffer(answer->body->size, answer->body->data,
                                              MHD_RESPMEM_MUST_COPY)
            : MHD_create_response_from_callback(MHD_SIZE_UNKNOWN, STREAM_BLOCK, answer->read,
                                                answer->stream, answer->close);
    enum MHD_Result result = MHD_YES;

    if (!response) {
        if (!answer->body)
            answer->close(answer->stream);
        return false;
    }
    for (size_t i = 0; i < answer->header_count && result == MHD_YES; i++)
        if (answer->headers[i].value)
            result = MHD_add_response_header(response, answer->headers[i].name,
                                             answer->headers[i].value);
    if (result == MHD_YES)
        result = MHD_queue_response(connection->handle, (unsigned)answer->status, response);
    MHD_destroy_response(response);
    return result == MHD_YES;
}
