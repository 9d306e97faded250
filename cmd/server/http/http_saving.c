/*
 * While the node waits for the sync of a save, it answers gets of one key. Every other request
 * fares as if it had come just after the save: it meets no limit before then, its timers start
 * then, and the tokens of that moment judge it.
 */
#include "cmd/server/http/http_state.h"

#include <poll.h>
#include <string.h>

#include "cmd/base/now.h"
#include "cmd/server/api/tokens.h"

constexpr int RUNS_MAX = 8;

/* The common ancestor of base=1 is sought among all events, also the unsaved ones. */
static bool may_pass(const struct connection *connection, const struct request_part *part)
{
    return strcmp(part->method, "GET") == 0 && strcmp(part->path, "/v1/value") == 0 &&
           !connection_has_argument(connection, "base");
}

/* If a connection is resumed at its head, libmicrohttpd reads first. So it would drop the request
 * of a client that has closed its own half. */
static bool may_suspend(const struct connection *connection)
{
    return poll(&(struct pollfd){.fd = connection->descriptor, .events = POLLRDHUP}, 1, 0) == 0;
}

bool saving_puts_off_head(struct http *http, struct caller *caller, const struct request_part *part)
{
    const struct tokens *tokens = http->api->options.tokens;

    caller->is_unjudged = http->is_saving && http->asker == API_BEARER &&
                          (!may_pass(&caller->connection, part) || tokens_have_changed(tokens));
    /* The body of a stranger is not taken, so its head must wait. */
    if (!caller->is_unjudged ||
        tokens_find(tokens, connection_header(&caller->connection, "Authorization")) ||
        !may_suspend(&caller->connection))
        return false;
    caller->awaits_save = true;
    connection_suspend(&caller->connection);
    return true;
}

void saving_rejudge(struct exchange *exchange)
{
    if (exchange->http->is_saving || !exchange->caller->is_unjudged)
        return;
    exchange->caller->is_unjudged = false;
    bearer_read_token(exchange);
}

static void put_off(struct exchange *exchange)
{
    /* Each call moves the connection to the front of the list that libmicrohttpd is walking. */
    if (!exchange->is_untimed)
        connection_set_idle_seconds(exchange->connection, 0);
    exchange->is_untimed = true;
    exchange->http->resumed = true; /* libmicrohttpd asks again in each run. */
}

bool saving_puts_off(struct exchange *exchange, const struct request_part *part)
{
    if (!exchange->http->is_saving ||
        (!exchange->waits &&
         (exchange->answered || (!exchange->is_untimed && !exchange->caller->is_unjudged &&
                                 may_pass(exchange->connection, part)))))
        return false;
    put_off(exchange);
    return true;
}

bool saving_takes_back(struct exchange *exchange)
{
    if (!exchange->http->is_saving ||
        (!exchange->response.pending && exchange->response.status != 503))
        return false;
    api_response_clear(&exchange->response);
    put_off(exchange);
    return true;
}

void saving_end(struct http *http)
{
    uint64_t halted_ms = http->connections.lobby.halted_ms;
    uint64_t now;

    if (halted_ms == 0)
        return;
    now = now_ms();
    lobby_go_on(&http->connections.lobby, now);
    for (struct connection *at = http->connections.newest; at; at = at->next) {
        struct caller *caller = (struct caller *)at;

        if (at->begun_ms >= halted_ms)
            at->begun_ms = now;
        if (!caller->awaits_save)
            continue;
        caller->awaits_save = false;
        connection_resume(at);
        http->resumed = true;
    }
}

bool http_run_gets(struct http *http)
{
    bool works = true;

    /* To end a waiting request would touch the node, and its hangup would wake us without end. */
    if (hangups_next(http->connections.hangups, &http->connections.lobby.has_queue))
        return false;
    lobby_halt(&http->connections.lobby);
    connections_let_in(&http->connections);
    http->is_saving = http->has_moved = true;
    for (unsigned i = 0; i < RUNS_MAX && works && http->has_moved; i++) {
        http->has_moved = false;
        works = connections_run(&http->connections);
    }
    http->is_saving = false;
    return works;
}

bool http_awaits_writers(const struct http *http)
{
    return http->answered_writers > 0;
}

void http_forget_writers(struct http *http)
{
    http->answered_writers = 0;
}
