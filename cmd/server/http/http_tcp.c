#include "cmd/server/http/http_tcp.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "cmd/base/loopback.h"
#include "cmd/base/now.h"
#include "cmd/server/http/connections.h"
#include "cmd/server/http/hangups.h"
#include "gossip/base/least.h"

constexpr int GUESTS_MAX = 16;
/* A connection serves one request. We close it after this time even if it is active: otherwise
 * a client that sends a byte now and then could keep others out. */
constexpr int GUEST_MS = 10000;
constexpr int CROWDED_MS = 1000;   /* The limit while all places are taken. */
constexpr int GUEST_MEMORY = 8192; /* For the request line and headers. Longer ones are refused. */
/* Browsers send the cookies of all programs on localhost. */
constexpr int PAGE_GUEST_MEMORY = 65536;

/* A probe has about a second, and every whole request here is as urgent. */
static const struct lobby_rules rules = {GUESTS_MAX, 4, 100, nullptr};

/* The page may load its own files and ask its own node. No other site may embed or read it. */
static const struct answer_header page_headers[] = {
    {"Content-Security-Policy",
     "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
     "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
     "require-trusted-types-for 'script'"},
    {"Cross-Origin-Resource-Policy", "same-origin"},
    {"X-Content-Type-Options", "nosniff"},
    {"Referrer-Policy", "no-referrer"},
    {"Cache-Control", "no-store"},
};

constexpr int PAGE_HEADERS = sizeof(page_headers) / sizeof(page_headers[0]);

struct http_tcp {
    struct connections connections;
    struct api *api;
    const char *const *page_hosts; /* NULL: it serves the probes. */
    bool is_open;                  /* To any Host header. */
    bool has_room;                 /* A place is free, but no waiting client has got it yet. */
};

/* Whether host is one of names, with or without a port. */
static bool is_named(const char *const *names, const char *host)
{
    for (; names && *names; names++) {
        const char *port;

        if (strncasecmp(host, *names, strlen(*names)) != 0)
            continue;
        port = host + strlen(*names);
        if (!*port || (*port == ':' && strspn(port + 1, "0123456789") == strlen(port + 1)))
            return true;
    }
    return false;
}

/* Protects against DNS rebinding: a web page can make its own host name point to this machine, and
 * then a browser sends the page's requests here. Their Host header has that name. */
static bool is_for_us(const struct http_tcp *http, const struct connection *connection,
                      const struct request_part *head)
{
    const char *host = connection_header(connection, "Host");

    /* HTTP/1.0 needs no Host header, and no browser uses HTTP/1.0. */
    if (!host)
        return head->is_http_1_0;
    return http->is_open || loopback_is_host(host) || is_named(http->page_hosts, host);
}

/* Without bytes, the HTTP library asks again in the next turn. */
static ssize_t read_stream(void *stream, uint64_t, char *buffer, size_t capacity)
{
    int count = api_stream_read(stream, buffer, least(capacity, INT_MAX));

    if (count == API_STREAM_AGAIN)
        return 0;
    return count > 0 ? count : count == 0 ? CONNECTION_STREAM_ENDS : CONNECTION_STREAM_BREAKS;
}

static void close_stream(void *stream)
{
    api_stream_close(stream);
}

/* Takes over the response's stream. */
static bool send_response(const struct http_tcp *http, struct connection *connection,
                          struct api_response *from, const char *cookie)
{
    constexpr int OWN_HEADERS = 7;
    struct api_stream *stream = from->stream;
    char code[12];
    struct answer_header headers[OWN_HEADERS + PAGE_HEADERS] = {
        {"Content-Type", from->type},
        {"Connection", "close"},
        {"Gossip-Exit", code},
        {"Gossip-Notice", from->notice.size > 0 ? from->notice.data : nullptr},
        {"Set-Cookie", *cookie ? cookie : nullptr},
        /* It is relative, since a proxy may serve the page under a path. */
        {"Location", *cookie ? "./" : nullptr},
        {"Allow", *from->allow ? from->allow : nullptr}};

    snprintf(code, sizeof(code), "%d", (int)from->exit_code);
    if (http->page_hosts)
        memcpy(headers + OWN_HEADERS, page_headers, sizeof(page_headers));
    from->stream = nullptr;
    return connection_answer(connection,
                             &(struct answer){from->status, headers, OWN_HEADERS + PAGE_HEADERS,
                                              stream ? nullptr : &from->body, read_stream,
                                              close_stream, stream});
}

/* Answers as soon as the headers are complete. Never reads a body. */
static bool receive(void *context, struct connection *connection, const struct request_part *head,
                    void **)
{
    struct http_tcp *http = context;
    size_t count = 0;
    struct api_argument *arguments = connection_arguments(connection, &count);
    struct api_request request = {.method = head->method,
                                  .path = head->path,
                                  .arguments = arguments,
                                  .argument_count = count,
                                  .cookies = connection_header(connection, "Cookie")};
    char cookie[API_COOKIE_SIZE] = "";
    struct api_response response = {};
    bool result;

    if (!arguments)
        return false;
    if (!is_for_us(http, connection, head))
        api_answer_error(&response, 403, EXIT_USAGE,
                         "the request is for another host than this machine",
                         http->page_hosts ? "ask for localhost, or allow the name with --page-host"
                                          : "ask for localhost, or for the address of --http");
    else if (http->page_hosts)
        api_handle_page(http->api, &request, &response, cookie);
    else
        api_handle_probe(http->api, &request, &response);
    free(arguments);
    result = send_response(http, connection, &response, cookie);
    api_response_clear(&response);
    return result;
}

/* When to close the connection at the latest. */
static uint64_t guest_deadline(const struct http_tcp *http, const struct connection *guest)
{
    return guest->begun_ms +
           (connections_count(&http->connections) < GUESTS_MAX ? GUEST_MS : CROWDED_MS);
}

static void end_guest(void *context, struct connection *)
{
    struct http_tcp *http = context;

    http->has_room = true;
}

int http_tcp_open(int listener, struct api *api, const char *const *page_hosts, bool is_open,
                  struct http_tcp **ret_http)
{
    static const struct connection_handlers handlers = {
        .size = sizeof(struct connection), .closed = end_guest, .receive = receive};
    struct http_tcp *http = calloc(1, sizeof(*http));
    int error;

    if (!http)
        return GOSSIP_ERR_NOMEM;
    http->api = api;
    http->page_hosts = page_hosts;
    http->is_open = is_open;
    http->connections = (struct connections){
        .handlers = &handlers,
        .context = http,
        .memory = page_hosts ? PAGE_GUEST_MEMORY : GUEST_MEMORY,
        .lobby = {listener, &rules,
                  shares_serve(api, page_hosts ? SHARE_OF_PAGE : SHARE_OF_PROBES)}};
    error = connections_open(&http->connections);
    if (error < 0) {
        free(http);
        return error;
    }
    *ret_http = http;
    return GOSSIP_OK;
}

void http_tcp_close(struct http_tcp *http)
{
    if (http)
        connections_close(&http->connections);
    free(http);
}

void http_tcp_disown(struct http_tcp *http)
{
    if (http)
        connections_disown(&http->connections);
}

int http_tcp_poll_fd(struct http_tcp *http)
{
    return http ? http->connections.hangups : -1;
}

int http_tcp_timeout_ms(struct http_tcp *http)
{
    uint64_t due_ms;

    if (!http)
        return -1;
    if (http->has_room)
        return 0;
    due_ms = connections_due_ms(&http->connections);
    for (const struct connection *guest = http->connections.newest; guest; guest = guest->next)
        if (!guest->is_dropped)
            due_ms = least(due_ms, guest_deadline(http, guest));
    return timeout_until(due_ms);
}

int http_tcp_run(struct http_tcp *http)
{
    uint64_t now;

    if (!http)
        return GOSSIP_OK;
    now = now_ms();
    for (struct connection *guest = http->connections.newest; guest; guest = guest->next)
        if (!guest->is_dropped && guest_deadline(http, guest) <= now)
            connection_drop(guest);
    http->has_room = false;
    hangups_next(http->connections.hangups, &http->connections.lobby.has_queue);
    connections_let_in(&http->connections);
    return connections_run(&http->connections) ? GOSSIP_OK : GOSSIP_ERR_IO;
}

bool http_tcp_idle(const struct http_tcp *http)
{
    return !http || !http->connections.newest;
}
