/* Sends the streams of stream.h. While one has nothing to show, its connection is suspended. */
#include "cmd/server/http/http_state.h"

#include <assert.h>
#include <stdlib.h>

#include "gossip/base/least.h"

/* The rest of a connection's buffer stays untouched, so a thousand followers need little memory. */
constexpr size_t PART_MAX = 16384;

/* A stream being sent. */
struct reading {
    struct http *http;
    struct connection *connection;
    struct api_stream *stream;
    bool gone;             /* The client has closed the connection. */
    struct reading **list; /* While suspended: the list that has it; else NULL. */
    struct reading *next;
};

static void suspend(struct reading *reading, struct reading **list)
{
    reading->list = list;
    reading->next = *list;
    *list = reading;
    connection_suspend(reading->connection);
}

static void take_out(struct reading *reading)
{
    struct reading **link = reading->list;

    if (!link)
        return;
    while (*link != reading)
        link = &(*link)->next;
    *link = reading->next;
    if (reading->list == &reading->http->idle)
        hangups_remove(reading->http->connections.hangups, reading->connection->descriptor);
    reading->list = nullptr;
}

static void go_on(struct reading *reading)
{
    take_out(reading);
    reading->http->resumed = true;
    connection_resume(reading->connection);
}

static ssize_t read_stream(void *context, uint64_t, char *buffer, size_t capacity)
{
    struct reading *reading = context;
    struct http *http = reading->http;
    int count;

    if (reading->gone)
        return CONNECTION_STREAM_ENDS; /* Not an error: libmicrohttpd would log it. */
    count = http->is_saving ? API_STREAM_AGAIN
                            : api_stream_read(reading->stream, buffer, least(capacity, PART_MAX));
    if (count == 0)
        return CONNECTION_STREAM_ENDS;
    if (count == API_STREAM_AGAIN && !http->ends) {
        suspend(reading, &http->paused);
        http->resumed = true;
        return 0;
    }
    if (count == API_STREAM_WAITS && !http->ends && http_notice_hangup(http, reading->connection)) {
        suspend(reading, &http->idle);
        return 0;
    }
    return count < 0 ? CONNECTION_STREAM_BREAKS : count;
}

/* The connection may be closed already: do not use it. */
static void close_stream(void *context)
{
    struct reading *reading = context;

    assert(!reading->list);
    reading->next = reading->http->closed;
    reading->http->closed = reading;
    if (reading->http->is_saving)
        reading->http->resumed = true;
    else
        streams_release_closed(reading->http);
}

void streams_release_closed(struct http *http)
{
    while (http->closed) {
        struct reading *reading = http->closed;

        http->closed = reading->next;
        api_stream_close(reading->stream);
        free(reading);
    }
}

bool streams_begin(struct exchange *exchange, struct answer *answer)
{
    struct reading *reading = malloc(sizeof(*reading));

    if (!reading)
        return false;
    *reading = (struct reading){.http = exchange->http,
                                .connection = exchange->connection,
                                .stream = exchange->response.stream};
    exchange->response.stream = nullptr;
    exchange->streamed = true;
    connection_set_idle_seconds(exchange->connection, 0);
    answer->read = read_stream;
    answer->close = close_stream;
    answer->stream = reading;
    return true;
}

void streams_resume_paused(struct http *http)
{
    while (http->paused)
        go_on(http->paused);
}

void streams_wake(struct http *http, bool is_all)
{
    for (struct reading *reading = http->idle, *next; reading; reading = next) {
        next = reading->next;
        if (is_all || api_stream_is_ready(reading->stream))
            go_on(reading);
    }
}

bool streams_let_go(struct http *http, const struct connection *connection)
{
    struct reading *reading = http->idle;

    while (reading && reading->connection != connection)
        reading = reading->next;
    if (!reading)
        return false;
    reading->gone = true;
    go_on(reading);
    return true;
}

uint64_t streams_due_ms(const struct http *http)
{
    uint64_t due_ms = UINT64_MAX;

    for (const struct reading *reading = http->idle; reading; reading = reading->next)
        due_ms = least(due_ms, api_stream_due_ms(reading->stream));
    return due_ms;
}
