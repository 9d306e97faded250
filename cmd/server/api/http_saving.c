/* While the node waits for the sync of a save, it answers gets of one key. All else that would
 * touch the node waits until the save has ended. */
#include "cmd/server/api/http_state.h"

#include <string.h>

enum { RUNS_MAX = 8 };

bool saving_puts_off(struct exchange *exchange, const char *method, const char *path)
{
    struct http *http = exchange->http;

    if (!http->is_saving)
        return false;
    /* The common ancestor of base=1 is sought among all events, also the unsaved ones. */
    if (!exchange->waits &&
        (exchange->answered || (strcmp(method, "GET") == 0 && strcmp(path, "/v1/value") == 0 &&
                                !connection_has_argument(exchange->connection, "base"))))
        return false;
    /* Each call moves the connection to the front of the list that libmicrohttpd is walking. */
    if (!exchange->is_untimed)
        connection_set_idle_seconds(exchange->connection, 0);
    exchange->is_untimed = true;
    http->resumed = true; /* libmicrohttpd asks again in each run. */
    return true;
}

bool http_run_gets(struct http *http)
{
    bool works = true;

    /* To end a waiting request would touch the node, and its hangup would wake us without end. */
    if (hangups_next(http->connections.hangups, &http->connections.lobby.has_queue))
        return false;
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
