/* The bodies of requests, and the room that they and the answers take in a socket's share. */
#include "cmd/server/http/http_state.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>

#include "cmd/server/api/tokens.h"
#include "gossip/base/crypto.h"

/* A body that is too large is read up to here: a client that is still writing may not look at
 * the answer. */
constexpr int DRAINED_MAX = 16 * API_BODY_MAX;
constexpr int ANONYMOUS_BODY_MAX = 65536; /* We read so much of a request that lacks its token. */

static void refuse_body(struct api_response *response)
{
    api_answer_error(response, 413, EXIT_NO,
                     "the body is larger than 1048576 bytes; nothing was done",
                     "send less at once");
}

bool body_is_refused(struct exchange *exchange)
{
    const char *expect = connection_header(exchange->connection, "Expect");
    const char *length = connection_header(exchange->connection, "Content-Length");
    bool waits = expect && *expect;

    /* During a save, a stranger gets here only if it has sent all and closed its half. */
    if (bearer_lacks_token(exchange) && !exchange->caller->is_unjudged &&
        (waits || connection_header(exchange->connection, "Transfer-Encoding") ||
         (length && strtoull(length, nullptr, 10) > ANONYMOUS_BODY_MAX)))
        bearer_refuse(exchange);
    else if (waits && strcasecmp(expect, "100-continue") != 0)
        api_answer_error(&exchange->response, 417, EXIT_USAGE,
                         "the header Expect is not 100-continue", "leave it out");
    else if (length && strtoull(length, nullptr, 10) > (waits ? API_BODY_MAX : DRAINED_MAX))
        refuse_body(&exchange->response);
    else
        return false;
    return true;
}

/* libmicrohttpd takes no answer in the middle of a body, so we write it and close. */
static void cut_body(struct exchange *exchange)
{
    struct api_response *response = &exchange->response;
    struct text text = {};

    refuse_body(response);
    text_print(&text,
               "HTTP/1.1 413 Content Too Large\r\nConnection: close\r\nContent-Type: %s\r\n"
               "Gossip-Exit: %d\r\nContent-Length: %zu\r\n\r\n",
               response->type, (int)response->exit_code, response->body.size);
    text_add_bytes(&text, response->body.data, response->body.size);
    if (!text.failed) /* Without an answer, the client still sees the end. */
        (void)send(exchange->connection->descriptor, text.data, text.size, MSG_NOSIGNAL);
    text_clear(&text);
}

void body_forget(struct exchange *exchange)
{
    if (exchange->body)
        gossip_wipe(exchange->body, exchange->size); /* The body may contain the cluster's key. */
    free(exchange->body);
    exchange->body = nullptr;
    if (exchange->response.stream)
        return; /* A batch get holds its keys until it is read. */
    http_share(exchange->http)->bytes -= exchange->held_body;
    exchange->held_body = 0;
}

/* Returns false if it has answered that the caller may not ask this, whatever the body says. */
static bool may_send(const struct exchange *exchange, const struct request_part *part,
                     struct api_response *response)
{
    return api_may_ask(&(struct api_request){.method = part->method,
                                             .path = part->path,
                                             .asker = exchange->http->asker,
                                             .permit = exchange->caller->permit},
                       response);
}

/* Counts a large body in the share, all of it at once if its length is known. Bodies alone never
 * fill the share: a full share pauses the very streams that would free them. */
static bool find_room(struct exchange *exchange, const struct request_part *part)
{
    struct share *share = http_share(exchange->http);
    size_t total = exchange->size + part->size;
    const struct permit *permit = exchange->caller->permit;
    /* Readers send keys and cursors, and must leave room for the writers at their port. */
    size_t room = permit && !permit->may_write ? SHARE_BYTES_MAX / 2 : SHARE_BYTES_MAX;
    struct api_response refusal = {};
    const char *length;
    bool may;

    if (total <= most(SHARE_BYTES_SMALL, exchange->held_body) || total > API_BODY_MAX ||
        http_is_verb(exchange))
        return true;
    may = exchange->held_body > 0 || may_send(exchange, part, &refusal);
    api_response_clear(&refusal);
    length = connection_header(exchange->connection, "Content-Length");
    total = most(total, least(length ? strtoull(length, nullptr, 10) : 0, API_BODY_MAX));
    if (!may || share->bytes - exchange->held_body + total >= room)
        return false;
    share->bytes += total - exchange->held_body;
    exchange->held_body = total;
    return true;
}

void body_refuse_unkept(struct exchange *exchange, const struct request_part *part)
{
    if (!may_send(exchange, part, &exchange->response))
        return;
    if (exchange->size > API_BODY_MAX) {
        refuse_body(&exchange->response);
        return;
    }
    http_share(exchange->http)->full[SHARE_BYTES]++;
    api_answer_error(&exchange->response, 503, EXIT_TIMED_OUT,
                     "too many large requests and answers are under way at this socket; nothing "
                     "was done",
                     "try again in a moment");
}

/* Keeps the body up to API_BODY_MAX. */
static void keep(struct exchange *exchange, const char *data, size_t size)
{
    size_t total = exchange->size + size;
    bool is_kept = total <= API_BODY_MAX && !exchange->failed && !exchange->is_unkept;
    uint8_t *body = is_kept ? realloc(exchange->body, total) : nullptr;

    if (!body)
        body_forget(exchange);
    exchange->size = total;
    exchange->failed |= is_kept && !body;
    if (!body)
        return;
    memcpy(body + total - size, data, size);
    exchange->body = body;
}

bool body_take(struct exchange *exchange, const struct request_part *part)
{
    exchange->is_unkept = exchange->is_unkept || !find_room(exchange, part);
    keep(exchange, part->data, part->size);
    if (exchange->size > DRAINED_MAX)
        cut_body(exchange);
    return exchange->size <= DRAINED_MAX;
}

void body_find_room(struct exchange *exchange, const char *method)
{
    if (exchange->response.body.size <= SHARE_BYTES_SMALL ||
        http_share(exchange->http)->bytes < SHARE_BYTES_MAX ||
        (!exchange->is_head && strcmp(method, "GET") != 0))
        return;
    http_share(exchange->http)->full[SHARE_BYTES]++;
    api_answer_error(&exchange->response, 503, EXIT_TIMED_OUT,
                     "too many large answers at this socket are not read yet",
                     "try again in a moment");
}

void body_count_answer(struct exchange *exchange)
{
    size_t size = exchange->response.body.size;

    exchange->held = size > SHARE_BYTES_SMALL ? size : 0;
    http_share(exchange->http)->bytes += exchange->held;
}

void body_release(struct exchange *exchange)
{
    http_share(exchange->http)->bytes -= exchange->held + exchange->held_body;
    exchange->held_body = 0;
    body_forget(exchange);
}
