/* Requests whose answer comes later: writes, waits, and reads that are put off. */
#include "cmd/server/http/http_state.h"

#include <assert.h>

#include "cmd/base/now.h"
#include "gossip/base/least.h"
#include "gossip/library/writes/conditions.h"

/* A publication that waits for longer, as for other members, ends when its client goes. */
constexpr int UNWATCHED_MS = 100;
/* A condition that has no place in the share of waiting writes gives way after so long. */
constexpr int SURPLUS_MS = 1000;

/* Whether it waits for something else than the results of writes. */
static bool awaits_state(const struct exchange *exchange)
{
    return exchange->response.wait || exchange->response.retry != 0;
}

/* Suspends a request that waits. Most publications have their result before the next run, and to
 * suspend them would cost four system calls. Until then libmicrohttpd just asks again. */
bool waiting_hold(struct exchange *exchange)
{
    struct http *http = exchange->http;

    if (exchange->is_suspended)
        return true;
    if (exchange->run == http->runs && !awaits_state(exchange) &&
        exchange->response.received_by == 0) {
        http->resumed = true;
        return true;
    }
    if (awaits_state(exchange)) {
        exchange->is_watched = http_notice_hangup(http, exchange->connection);
        if (!exchange->is_watched)
            return false;
    }
    exchange->is_suspended = true;
    connection_suspend(exchange->connection);
    return true;
}

void waiting_begin(struct exchange *exchange)
{
    struct http *http = exchange->http;

    exchange->waits = true;
    exchange->run = http->runs;
    exchange->began_ms = now_ms();
    exchange->deadline_ms = exchange->began_ms +
                            (awaits_state(exchange) ? exchange->response.timeout_ms : UNWATCHED_MS);
    if (exchange->response.retry != 0)
        exchange->deadline_ms =
            exchange->began_ms + api_retry_in_ms(http->api, &exchange->response, 0);
    exchange->link = http->waiting_end;
    *exchange->link = exchange;
    http->waiting_end = &exchange->next;
}

static void count_slow_write(struct exchange *exchange, bool is_slow)
{
    struct http *http = exchange->http;

    exchange->is_slow_write = is_slow;
    http->slow_writes = is_slow ? http->slow_writes + 1 : http->slow_writes - 1;
    http_lend(http);
}

void waiting_end(struct exchange *exchange)
{
    struct lobby *lobby = &exchange->http->connections.lobby;

    if (!exchange->waits)
        return;
    if (exchange->is_slow_write) {
        count_slow_write(exchange, false);
        /* Another client may have the place that it had before it waited. */
        exchange->connection->is_extra |= lobby->share->connections > lobby->rules->places;
    }
    exchange->waits = false;
    *exchange->link = exchange->next;
    if (exchange->next)
        exchange->next->link = exchange->link;
    else
        exchange->http->waiting_end = exchange->link;
}

struct exchange *waiting_find_writer(const struct http *http, uint64_t ticket)
{
    struct exchange *exchange = http->waiting;

    while (exchange && ticket - exchange->response.ticket >= exchange->response.ticket_count)
        exchange = exchange->next;
    return exchange;
}

/* Resumes a waiting request. The next run sends its response. */
static void resume(struct exchange *exchange)
{
    waiting_end(exchange);
    if (exchange->is_watched)
        hangups_remove(exchange->http->connections.hangups, exchange->connection->descriptor);
    exchange->http->resumed = true;
    if (exchange->is_suspended)
        connection_resume(exchange->connection);
}

void http_finish(struct http *http, const struct gossip_result *result)
{
    struct exchange *exchange = waiting_find_writer(http, result->ticket);

    if (!exchange || !api_result(http->api, result, exchange->plain, &exchange->response))
        return;
    resume(exchange);
    http->answered_writers++;
}

/* Answers a request that waits for a condition, if the condition is true or the time is over. */
static void look(struct exchange *exchange, uint64_t now)
{
    struct api_response response;

    if (!api_wait_look(exchange->http->api, exchange->response.wait, now >= exchange->deadline_ms,
                       &response))
        return;
    if (response.notice.size == 0 && exchange->response.notice.size > 0)
        text_add(&response.notice, exchange->response.notice.data);
    api_response_clear(&exchange->response);
    exchange->response = response;
    resume(exchange);
}

/* Lets the next run handle a read again that was put off, if it need not wait any longer. */
static void retry(struct exchange *exchange, uint64_t now)
{
    exchange->deadline_ms =
        now + api_retry_in_ms(exchange->http->api, &exchange->response, now - exchange->began_ms);
    if (now < exchange->deadline_ms)
        return;
    exchange->put_off_at = exchange->response.put_off_at;
    api_response_clear(&exchange->response);
    exchange->answered = false;
    exchange->is_retried = true;
    resume(exchange);
}

/* If that fails, the publication still ends with its result. */
static void watch(struct exchange *exchange)
{
    exchange->deadline_ms = UINT64_MAX;
    exchange->is_watched = http_notice_hangup(exchange->http, exchange->connection);
    count_slow_write(exchange, true);
}

/* If conditions have taken more than the share of waiting writes, each newcomer in the lobby takes
 * the place of one. That write ends as if its time were over. */
static void make_way(struct http *http, uint64_t now)
{
    for (struct exchange *at = http->waiting; at && at->began_ms + SURPLUS_MS <= now;
         at = at->next) {
        const struct api_response *response = &at->response;

        if (http->giving_way >= http->connections.lobby.count ||
            http->connections.lobby.is_patient ||
            http->slow_writes <=
                least(http->connections.lent_max, http->connections.lobby.rules->places))
            return;
        if (!at->is_slow_write || !response->is_conditional || at->caller->gives_way ||
            !conditions_withdraw(http->api->options.gossip, response->ticket,
                                 response->ticket_count))
            continue;
        count_slow_write(at, false);
        at->caller->gives_way = http->resumed = true;
        http->giving_way++;
        http_share(http)->full[SHARE_WRITES]++;
    }
}

void waiting_wake(struct http *http)
{
    uint64_t now = now_ms();

    for (struct exchange *exchange = http->waiting, *next; exchange; exchange = next) {
        next = exchange->next;
        if (exchange->response.wait)
            look(exchange, now);
        else if (exchange->response.retry != 0)
            retry(exchange, now);
        else if (exchange->is_suspended && now >= exchange->deadline_ms)
            watch(exchange);
    }
    make_way(http, now);
}

static void give_up(struct exchange *exchange)
{
    if (awaits_state(exchange)) {
        api_response_clear(&exchange->response);
        api_wait_give_up(&exchange->response);
    } else {
        api_abandon(exchange->http->api, &exchange->response);
        api_give_up(&exchange->response, exchange->plain);
    }
    resume(exchange);
}

void waiting_give_up(struct http *http, const struct connection *connection)
{
    struct exchange *exchange = http->waiting;

    if (!connection) {
        while (http->waiting)
            give_up(http->waiting);
        return;
    }
    while (exchange && exchange->connection != connection)
        exchange = exchange->next;
    assert(exchange);
    give_up(exchange);
}

uint64_t waiting_due_ms(const struct http *http)
{
    uint64_t due_ms = UINT64_MAX;

    for (const struct exchange *exchange = http->waiting; exchange; exchange = exchange->next)
        due_ms = least(due_ms, exchange->deadline_ms);
    return due_ms;
}
