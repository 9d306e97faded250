/*
 * Publishes many events with one request, one event a line, so that they share commits. The answer
 * has one line for each event, in order: its dot, or why it was not written. After the first line
 * that is refused at once, the rest is not tried.
 */
#include "cmd/server/api/state.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/server/answers/json.h"
#include "cmd/server/api/batch.h"
#include "cmd/server/node/health/names.h"
#include "gossip/library/writes/queue.h"

struct api_lines {
    struct api *api;
    bool full; /* Show authors with all their digits. */
    bool has_puts;
    bool is_array;
    bool has_seen_deletes; /* The cursor is for the deletes, and not for the puts. */
    bool was_incomplete;   /* A condition was judged while the node lacked its values. */
    uint64_t received_by;
    size_t count;             /* Lines accepted for publishing. */
    size_t done;              /* Results so far. */
    struct api_fault refused; /* Why the next line was refused. Status 0: none was. */
    char message[96];
    struct gossip_result results[]; /* Ticket 0: it has not come. */
};

void api_add_fault(struct api_response *response, const struct api_fault *fault, size_t line)
{
    json_error(fault->error, fault->hint, line, &response->body);
    text_add(&response->body, "\n");
    if (response->status != 200)
        return;
    response->status = fault->status;
    response->exit_code = fault->exit_code;
}

/* A batch is called unconfirmed only if all of it is written, and stale only if nothing but
 * conditions has failed. */
static void add_failure(const struct api_lines *lines, const struct api_fault *fault, int error,
                        size_t line, struct api_response *response)
{
    if (lines->has_puts &&
        (response->error == GOSSIP_ERR_UNCONFIRMED || response->error == GOSSIP_ERR_STALE))
        response->status = 200;
    if (response->status == 200)
        response->error = error;
    api_add_fault(response, fault, line);
}

void api_lines_answer(struct api_response *response, bool plain)
{
    struct api_lines *lines = response->lines;
    const struct names *names = api_names(lines->api, lines->full, FOLD_NONE);

    plain = plain && !lines->is_array;
    *response = (struct api_response){.status = 200, .exit_code = EXIT_OK};
    response->type = plain ? API_TEXT : API_LINES;
    response->body.failed = !names;
    for (size_t i = 0; i < lines->count && !response->body.failed; i++) {
        const struct gossip_result *result = &lines->results[i];
        struct api_fault fault =
            result->ticket != 0 ? api_publish_fault(lines->api, result->error) : api_unknown_fault;

        if (lines->has_puts && result->ticket != 0)
            fault = api_condition_fault(lines->api, result->error);
        if (result->ticket == 0 || (result->error < 0 && result->error != GOSSIP_ERR_UNCONFIRMED))
            add_failure(lines, &fault, result->error, i + 1, response);
        else
            api_add_written(lines->api, names, result, lines->received_by, i + 1, plain, response);
    }
    if (lines->refused.status != 0)
        add_failure(lines, &lines->refused, GOSSIP_OK, lines->count + 1, response);
    if (lines->is_array && !response->body.failed)
        api_make_array(response);
    if (response->body.failed)
        api_answer_error(response, 500, EXIT_INPUT_OUTPUT,
                         "there is no memory to tell which events were written",
                         "find them with `gossip log`");
    if (lines->was_incomplete)
        api_tell_incomplete(response);
    free(lines);
}

bool api_lines_result(const struct gossip_result *result, bool plain, struct api_response *response)
{
    struct api_lines *lines = response->lines;

    assert(lines->done < lines->count && result->ticket - response->ticket < lines->count);
    lines->results[result->ticket - response->ticket] = *result;
    lines->was_incomplete |= host_was_incomplete(lines->api->options.gossip);
    if (++lines->done < lines->count)
        return false;
    api_lines_answer(response, plain);
    return true;
}

/* Publishes one line. Returns false, and sets lines->refused, if it cannot. */
static bool publish_line(struct api_lines *lines, const struct batch_row *row,
                         const struct gossip_publication *all, struct api_response *response)
{
    uint64_t ttl_ms = row->ttl_ms ? row->ttl_ms : all->ttl_ms;
    const struct gossip_publication publication = {
        .size = sizeof(publication),
        .key = row->key,
        .data = row->data,
        .data_size = row->size,
        .ttl_ms = row->deletes ? 0 : ttl_ms,
        .deletes = row->deletes,
        .context = row->context,
        .condition = row->condition,
        .complete = row->condition != GOSSIP_ALWAYS && all->complete,
        .seen = row->deletes != lines->has_seen_deletes || row->context ||
                        row->condition != GOSSIP_ALWAYS
                    ? nullptr
                    : all->seen,
        .received_by = all->received_by,
        .timeout_ms = all->timeout_ms};
    struct api *api = lines->api;
    uint64_t ticket;
    int error;

    if (row->size > api->options.payload_max) {
        lines->refused = api_size_fault(api, lines->message);
        return false;
    }
    error = gossip_publish_with(api->options.gossip, &publication, &ticket);
    if (error >= 0 && publication.seen && !row->deletes)
        host_see_own_writes(api->options.gossip);
    if (error >= 0 && row->follows)
        host_follow_write(api->options.gossip);
    if (error < 0) {
        lines->refused = api_publish_fault(api, error);
        if (error == GOSSIP_ERR_LIMIT)
            lines->refused = api_queue_fault(api, all->received_by);
        return false;
    }
    if (lines->count++ == 0)
        response->ticket = ticket;
    assert(ticket == response->ticket + lines->count - 1);
    return true;
}

/* Returns false if it has answered with an error. */
static bool begin(struct api *api, const struct api_request *request, size_t count,
                  struct api_response *response)
{
    response->lines = calloc(1, sizeof(struct api_lines) + count * sizeof(struct gossip_result));
    if (!response->lines) {
        api_answer_failure(response, GOSSIP_ERR_NOMEM);
        return false;
    }
    *response->lines = (struct api_lines){.api = api,
                                          .full = api_is_set(request, "full"),
                                          .is_array = api_wants_array(request),
                                          .received_by = response->received_by};
    return true;
}

static void await_results(const struct api_request *request, struct api_response *response)
{
    response->ticket_count = response->lines->count;
    response->pending = response->ticket_count > 0;
    if (!response->pending)
        api_lines_answer(response, request->plain);
}

void api_handle_lines(struct api *api, const struct api_request *request,
                      const struct gossip_publication *all, struct api_response *response)
{
    const char *data = all->data;
    const char *end = data ? data + all->data_size : nullptr;
    size_t count;

    if (!batch_count_lines(data, all->data_size, &count, response) ||
        !begin(api, request, count, response))
        return;
    for (const char *line = data; line < end;) {
        const char *stop = memchr(line, '\n', (size_t)(end - line));
        const struct batch_row row = {.data = line, .size = (size_t)((stop ? stop : end) - line)};

        if (!publish_line(response->lines, &row, all, response))
            break;
        line = stop ? stop + 1 : end;
    }
    await_results(request, response);
}

void api_handle_puts(struct api *api, const struct api_request *request,
                     const struct gossip_publication *all, struct api_response *response)
{
    size_t count = 0;
    struct batch_row *rows = batch_read_rows(api, request, true, &count, response);

    count = api_is_set(request, "check") ? 0 : count;
    if (rows && begin(api, request, count, response)) {
        response->lines->has_puts = true;
        response->lines->has_seen_deletes = api_is_set(request, "seen_deletes");
        for (size_t i = 0; i < count && publish_line(response->lines, &rows[i], all, response); i++)
            continue;
        await_results(request, response);
    }
    free(rows);
}
