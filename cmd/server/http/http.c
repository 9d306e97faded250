#include "cmd/server/http/http.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include <unistd.h>

#include "cmd/base/now.h"
#include "cmd/server/http/http_state.h"
#include "cmd/server/machine/process.h"
#include "gossip/base/least.h"

/* We close a connection that is silent for so long. Streams have no such limit, since
 * a reader may be slow. */
constexpr int IDLE_SECONDS = 30;
constexpr int RUNS_MAX = 8; /* Of libmicrohttpd, before the node commits. */
/* For the request line and headers. libmicrohttpd clears all of it after each request, which
 * is a twentieth of the cost of a get. A long cursor or context can stand in the body. */
constexpr int HEAD_MEMORY = 32768;
/* TCP asks after so long whether the machine of a silent client is still there. */
constexpr int KEEPALIVE_SECONDS = 30;
/* For the store, the usual places, writes that wait, and the first watchers of each socket. */
constexpr int UNWATCHED_DESCRIPTORS = 2560;

static bool is_probe(const char *head)
{
    static const char *const paths[] = {" /healthz", " /readyz", " /metrics"};

    for (size_t i = 0; i < sizeof(paths) / sizeof(paths[0]); i++)
        if (strncmp(head + strcspn(head, " "), paths[i], strlen(paths[i])) == 0)
            return true;
    return false;
}

static bool is_probe_or_verb(const char *head)
{
    return is_probe(head) || strstr(head, "\r\nUser-Agent: gossip\r\n");
}

/* The operator's socket, any two of the others and the ports of http_tcp.c together stay below the
 * usual limit of 1024 descriptors a process. With HTTP_DESCRIPTORS, each of them has as many places
 * again for writes that wait, and places for watchers. */
static const struct lobby_rules own_rules = {512, 24, 2000, is_probe_or_verb};
static const struct lobby_rules shared_rules = {160, 4, 2000, is_probe};
static const struct lobby_rules port_rules = {160, 4, 2000, is_probe, ANONYMOUS_MS};

/* Only three users may ask: the one who runs this process, the owner of the node's files, and root.
 * The mode of the socket ensures that too, but somebody may have changed it. */
static bool is_foreign(const struct http *http, int descriptor)
{
    struct ucred peer;
    socklen_t size = sizeof(peer);

    return getsockopt(descriptor, SOL_SOCKET, SO_PEERCRED, &peer, &size) < 0 ||
           (peer.uid != geteuid() && peer.uid != http->owner && peer.uid != 0);
}

static void begin_caller(void *context, struct connection *connection)
{
    struct http *http = context;
    struct caller *caller = (struct caller *)connection;

    caller->is_foreign = http->asker == API_OPERATOR && is_foreign(http, connection->descriptor);
    bearer_begin(http, caller);
}

static void end_caller(void *context, struct connection *connection)
{
    struct http *http = context;
    struct caller *caller = (struct caller *)connection;

    bearer_end(http, caller);
    http->giving_way -= caller->gives_way;
}

/* A header that makes a write depend on something, or asks for a part of it. */
static const char *find_condition(struct connection *connection)
{
    static const char *const names[] = {"If-Match", "If-None-Match", "If-Unmodified-Since",
                                        "Content-Range"};

    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
        if (connection_header(connection, names[i]))
            return names[i];
    return nullptr;
}

static bool has_other(struct connection *connection, const char *header, const char *usual)
{
    const char *value = connection_header(connection, header);

    return value && *value && strcasecmp(value, usual) != 0;
}

static bool is_encoded(struct connection *connection)
{
    return has_other(connection, "Content-Encoding", "identity") ||
           has_other(connection, "Transfer-Encoding", "chunked");
}

/* After the HEAD of a stream, libmicrohttpd 0.9.75 sends a last chunk, which a client would take
 * for its next answer. */
static bool ends_connection(const struct exchange *exchange)
{
    const struct lobby *lobby = &exchange->http->connections.lobby;

    /* A watcher has given its place to others, and would need it again after its end. */
    if (exchange->has_watched && lobby->lent > 0 &&
        lobby->share->connections > lobby->rules->places)
        return true;
    return exchange->connection->is_extra || exchange->caller->gives_way ||
           exchange->response.status == 401 || (exchange->is_head && exchange->streamed);
}

static bool send_with_headers(struct exchange *exchange, struct answer answer)
{
    const struct api_response *from = &exchange->response;
    char code[16] = "0";
    char error[16];
    const struct answer_header headers[] = {
        {"Content-Type", from->type},
        {"Gossip-Exit", code},
        {"Gossip-Error", from->error < 0 ? error : nullptr},
        /* nginx would hold lines back until its buffer is full. */
        {"X-Accel-Buffering", exchange->streamed ? "no" : nullptr},
        {"Cache-Control", exchange->streamed ? "no-store, no-transform" : nullptr},
        {"WWW-Authenticate", from->status == 401 ? bearer_challenge(exchange) : nullptr},
        {"Connection", ends_connection(exchange) ? "close" : nullptr},
        {"Gossip-Notice", from->notice.size > 0 ? from->notice.data : nullptr},
        {"Gossip-Complete", from->complete},
        {"Allow", *from->allow ? from->allow : nullptr},
    };

    if (from->exit_code != EXIT_OK)
        snprintf(code, sizeof(code), "%d", (int)from->exit_code);
    if (from->error < 0)
        snprintf(error, sizeof(error), "%d", from->error);
    answer.headers = headers;
    answer.header_count = sizeof(headers) / sizeof(headers[0]);
    return connection_answer(exchange->connection, &answer);
}

/* Returns false without memory. */
static bool send_response(struct exchange *exchange)
{
    struct api_response *from = &exchange->response;
    struct answer answer = {.status = from->status};
    bool is_sent;

    exchange->http->has_moved = true;
    if (exchange->is_untimed)
        connection_set_idle_seconds(exchange->connection, IDLE_SECONDS);
    if (from->stream)
        return streams_begin(exchange, &answer) && send_with_headers(exchange, answer);
    answer.body = &from->body;
    body_count_answer(exchange);
    is_sent = send_with_headers(exchange, answer);
    text_clear(&from->body);
    return is_sent;
}

static int process_of(struct connection *connection)
{
    struct ucred peer;
    socklen_t size = sizeof(peer);

    return getsockopt(connection->descriptor, SOL_SOCKET, SO_PEERCRED, &peer, &size) < 0 ? 0
                                                                                         : peer.pid;
}

/* Returns false without memory. */
static bool handle(struct exchange *exchange, const char *method, const char *path)
{
    size_t count = 0;
    struct api_argument *arguments = connection_arguments(exchange->connection, &count);
    size_t watchers = exchange->http->api->watchers.all[exchange->http->asker];
    bool is_verb = http_is_verb(exchange);

    if (!arguments)
        return false;
    api_handle(
        exchange->http->api,
        &(struct api_request){.method = method,
                              .path = path,
                              .arguments = arguments,
                              .argument_count = count,
                              .condition = find_condition(exchange->connection),
                              .is_encoded = exchange->size > 0 && is_encoded(exchange->connection),
                              .asker = exchange->http->asker,
                              .permit = exchange->caller->permit,
                              .is_verb = is_verb,
                              .may_wait = !exchange->is_retried,
                              .put_off_at = exchange->is_retried ? &exchange->put_off_at : nullptr,
                              .wants_events = accept_prefers_events(&exchange->accept),
                              .last_id = connection_header(exchange->connection, "Last-Event-ID"),
                              .body = exchange->body,
                              .size = exchange->size,
                              .plain = exchange->plain},
        &exchange->response);
    exchange->has_watched |= exchange->http->api->watchers.all[exchange->http->asker] > watchers;
    if (exchange->response.stream)
        api_stream_set_process(exchange->response.stream, process_of(exchange->connection));
    free(arguments);
    /* A read can be repeated. The answer to a write is always given. */
    if (!is_verb)
        body_find_room(exchange, method);
    return true;
}

static void read_accept(void *accept, const char *value)
{
    accept_add(accept, value);
}

static bool receive_head(struct http *http, struct connection *connection, const char *method,
                         void **request)
{
    struct exchange *exchange = *request = calloc(1, sizeof(*exchange));

    if (!exchange)
        return false;
    exchange->http = http;
    exchange->connection = connection;
    exchange->caller = (struct caller *)connection;
    exchange->is_head = strcmp(method, "HEAD") == 0;
    connection_visit_header(connection, "Accept", read_accept, &exchange->accept);
    exchange->plain = accept_prefers_text(&exchange->accept);
    http->has_moved = true;
    http->answered_writers -= http->answered_writers > 0 && strcmp(method, "GET") != 0;
    bearer_read_token(exchange);
    if (!exchange->caller->is_foreign)
        return !body_is_refused(exchange) || send_response(exchange);
    log_begin(http->log, MESSAGE_API_REFUSED);
    log_add(http->log, FIELD_REASON, "another user");
    log_end(http->log);
    api_answer_error(&exchange->response, 403, EXIT_PERMISSION,
                     "this socket serves only the node's user and root",
                     "ask its operator to start the node with --readers or --writers");
    return send_response(exchange);
}

static bool receive(void *http, struct connection *connection, const struct request_part *part,
                    void **request)
{
    struct exchange *exchange = *request;

    if (!exchange)
        return saving_puts_off_head(http, (struct caller *)connection, part) ||
               receive_head(http, connection, part->method, request);
    saving_rejudge(exchange);
    if (part->size > 0)
        return body_take(exchange, part);
    if (saving_puts_off(exchange, part))
        return true;
    if (!exchange->answered) {
        if (bearer_lacks_token(exchange)) {
            bearer_refuse(exchange);
            return send_response(exchange);
        }
        if (exchange->is_unkept) {
            body_refuse_unkept(exchange, part);
            return send_response(exchange);
        }
        if (exchange->failed || !handle(exchange, part->method, part->path))
            return false;
        if (saving_takes_back(exchange))
            return true;
        if (exchange->response.retry == 0)
            body_forget(exchange);
        exchange->answered = true;
        if (exchange->response.pending)
            waiting_begin(exchange);
    }
    return exchange->waits ? waiting_hold(exchange) : send_response(exchange);
}

static void release(struct exchange *exchange)
{
    api_abandon(exchange->http->api, &exchange->response);
    api_response_clear(&exchange->response);
    body_release(exchange);
    free(exchange);
}

static void release_ended(struct http *http)
{
    while (http->ended) {
        struct exchange *exchange = http->ended;

        http->ended = exchange->next;
        release(exchange);
    }
    streams_release_closed(http);
}

static void complete(void *request, bool is_answered)
{
    struct exchange *exchange = request;

    /* The next request on this connection gets the idle timeout again. */
    if (exchange->streamed && is_answered)
        connection_set_idle_seconds(exchange->connection, IDLE_SECONDS);
    waiting_end(exchange);
    if (!exchange->http->is_saving || !(exchange->response.pending || exchange->response.stream)) {
        release(exchange);
        return;
    }
    exchange->next = exchange->http->ended;
    exchange->http->ended = exchange;
    exchange->http->resumed = true;
}

/* Connections inherit these options. If one cannot be set, they only work less well. */
static void tune_port(int listener)
{
    const int yes = 1;
    const int seconds = KEEPALIVE_SECONDS;
    const int unsent = SHARE_BYTES_SMALL;

    /* Otherwise the kernel takes megabytes for each client that does not read, and no share counts
     * them. Unlike a small SO_SNDBUF, this does not slow down a client that is far away. */
    setsockopt(listener, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &unsent, sizeof(unsent));
    setsockopt(listener, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof(yes));
    setsockopt(listener, SOL_SOCKET, SO_KEEPALIVE, &yes, sizeof(yes));
    setsockopt(listener, IPPROTO_TCP, TCP_KEEPIDLE, &seconds, sizeof(seconds));
    setsockopt(listener, IPPROTO_TCP, TCP_KEEPINTVL, &seconds, sizeof(seconds));
}

int http_open(int listener, enum api_asker asker, struct api *api, struct log *log,
              struct http **ret_http)
{
    static const struct connection_handlers handlers = {sizeof(struct caller), begin_caller,
                                                        end_caller, receive, complete};
    const struct lobby_rules *rules = asker == API_OPERATOR ? &own_rules
                                      : asker == API_BEARER ? &port_rules
                                                            : &shared_rules;
    struct http *http = calloc(1, sizeof(*http));
    bool has_many = process_descriptors_max() >= HTTP_DESCRIPTORS;
    int error;

    if (!http)
        return GOSSIP_ERR_NOMEM;
    api->watchers.spare = has_many
                              ? (size_t)least(process_descriptors_max(), HTTP_DESCRIPTORS_WANTED) -
                                    UNWATCHED_DESCRIPTORS
                              : 0;
    if (asker == API_BEARER)
        tune_port(listener);
    http->api = api;
    http->asker = asker;
    http->log = log;
    http->owner = geteuid();
    http->waiting_end = &http->waiting;
    http->connections = (struct connections){
        .handlers = &handlers,
        .context = http,
        .memory = HEAD_MEMORY,
        .idle_seconds = IDLE_SECONDS,
        .lent_max = has_many ? rules->places + STREAMS_MAX + PORT_WAITS_MAX : 0,
        .may_suspend = true,
        .log = log,
        .lobby = {listener, rules, shares_serve(api, asker)}};
    error = connections_open(&http->connections);
    if (error < 0) {
        free(http);
        return error;
    }
    *ret_http = http;
    return GOSSIP_OK;
}

void http_admit(struct http *http, uid_t owner)
{
    http->owner = owner;
}

void http_wake(struct http *http)
{
    saving_end(http);
    streams_wake(http, false);
    waiting_wake(http);
}

/* Ends the requests and streams whose clients have gone. */
static void let_go(struct http *http)
{
    struct connection *connection;

    while ((connection = hangups_next(http->connections.hangups,
                                      &http->connections.lobby.has_queue)) != nullptr)
        if (!streams_let_go(http, connection))
            waiting_give_up(http, connection);
}

void http_give_up(struct http *http)
{
    saving_end(http);
    lobby_close(&http->connections.lobby);
    waiting_give_up(http, nullptr);
    api_end_streams(http->api);
    streams_wake(http, true);
}

void http_close(struct http *http)
{
    if (!http)
        return;
    release_ended(http);
    http_give_up(http);
    http->ends = true;
    streams_resume_paused(http);
    connections_run(&http->connections); /* Resumed connections must run once before they close. */
    connections_close(&http->connections);
    free(http);
}

void http_disown(struct http *http)
{
    if (http)
        connections_disown(&http->connections);
}

bool http_listen_again(struct http *http)
{
    return hangups_listen(http->connections.hangups, http->connections.lobby.listener);
}

int http_poll_fd(struct http *http)
{
    return http->connections.hangups;
}

int http_timeout_ms(struct http *http)
{
    if (http->resumed)
        return 0;
    return timeout_until(least(least(connections_due_ms(&http->connections), bearer_due_ms(http)),
                               least(waiting_due_ms(http), streams_due_ms(http))));
}

int http_run(struct http *http)
{
    uint64_t now = http->anonymous > 0 ? now_ms() : 0;
    bool works = true;
    unsigned lent;

    release_ended(http);
    let_go(http);
    http->connections.lobby.is_patient = http->waiting && api_is_starting(http->api);
    http_lend(http);
    connections_let_in(&http->connections);
    streams_resume_paused(http);
    http->resumed = false;
    http->runs++;
    /* A run takes each connection only one step further. The clients that it answers may soon write
     * again, and then share the next commit with those that wait. */
    for (unsigned i = 0; i < RUNS_MAX && works && (i == 0 || http->has_moved); i++) {
        unsigned before = connections_count(&http->connections);

        http->has_moved = false;
        works = connections_run(&http->connections);
        /* After an answer the library asks for one more run, which need not cost a whole turn. */
        http->has_moved = http->has_moved && (http->waiting || i == 0);
        /* The next run gives the free places to those who wait. */
        if (connections_count(&http->connections) < before)
            http->resumed = true;
    }
    lent = http->connections.lobby.lent;
    http_lend(http);
    http->resumed |= http->connections.lobby.lent > lent && http->connections.lobby.count > 0;
    bearer_drop_anonymous(http, now);
    return works ? GOSSIP_OK : GOSSIP_ERR_IO;
}

bool http_idle(struct http *http)
{
    return connections_count(&http->connections) == 0;
}
