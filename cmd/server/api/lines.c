/*
 * Publishes many events with one request, one event a line, so that they share commits. The answer
 * has one line for each event, in order: its dot, or why it was not written. After the first line
 * that is refused at once, the rest is not tried.
 */
#include "cmd/server/api/state.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/answers/json.h"
#include "cmd/answers/names.h"

struct api_lines {
    struct api *api;
    bool full; /* Show authors with all their digits. */
    uint64_t received_by;
    size_t count;             /* Lines accepted for publishing. */
    size_t done;              /* Results so far. */
    struct api_fault refused; /* Why the next line was refused. Status 0: none was. */
    char message[96];
    struct gossip_result results[]; /* Ticket 0: it has not come. */
};

/* A last line without a newline counts too. */
static size_t count_lines(const char *data, size_t size)
{
    size_t count = size > 0 && data[size - 1] != '\n';

    for (size_t i = 0; i < size; i++)
        count += data[i] == '\n';
    return count;
}

static void add_fault(struct api_response *response, const struct api_fault *fault, size_t line)
{
    json_error(fault->error, fault->hint, line, &response->body);
    text_add(&response->body, "\n");
    if (response->status != 200)
        return;
    response->status = fault->status;
    response->exit_code = fault->exit_code;
}

void api_lines_answer(struct api_response *response, bool plain)
{
    struct api_lines *lines = response->lines;
    struct names *names;

    *response = (struct api_response){.status = 200, .exit_code = EXIT_OK};
    response->type = plain ? API_TEXT : API_LINES;
    if (names_of(lines->api->options.gossip, &names) < 0)
        response->body.failed = true;
    else if (lines->full)
        names_show_all(names);
    for (size_t i = 0; i < lines->count && !response->body.failed; i++) {
        const struct gossip_result *result = &lines->results[i];
        struct api_fault fault =
            result->ticket != 0 ? api_publish_fault(lines->api, result->error) : api_unknown_fault;

        if (result->ticket == 0 || (result->error < 0 && result->error != GOSSIP_ERR_UNCONFIRMED))
            add_fault(response, &fault, i + 1);
        else
            api_add_written(lines->api, names, result, lines->received_by, i + 1, plain, response);
    }
    if (lines->refused.status != 0)
        add_fault(response, &lines->refused, lines->count + 1);
    if (response->body.failed)
        api_answer_error(response, 500, EXIT_INPUT_OUTPUT,
                         "there is no memory to tell which events were written",
                         "find them with `gossip log`");
    names_destroy(names);
    free(lines);
}

bool api_lines_result(const struct gossip_result *result, bool plain, struct api_response *response)
{
    struct api_lines *lines = response->lines;

    assert(lines->done < lines->count && result->ticket - response->ticket < lines->count);
    lines->results[result->ticket - response->ticket] = *result;
    if (++lines->done < lines->count)
        return false;
    api_lines_answer(response, plain);
    return true;
}

/* Publishes one line. Returns false, and sets lines->refused, if it cannot. */
static bool publish_line(struct api_lines *lines, const char *line, size_t size,
                         const struct gossip_publication *all, struct api_response *response)
{
    const struct gossip_publication publication = {.size = sizeof(publication),
                                                   .data = line,
                                                   .data_size = size,
                                                   .seen = all->seen,
                                                   .received_by = all->received_by,
                                                   .timeout_ms = all->timeout_ms};
    struct api *api = lines->api;
    uint64_t ticket;
    int error;

    if (size > api->options.payload_max) {
        lines->refused = api_size_fault(api, lines->message);
        return false;
    }
    error = gossip_publish_with(api->options.gossip, &publication, &ticket);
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

void api_handle_lines(struct api *api, const struct api_request *request,
                      const struct gossip_publication *all, struct api_response *response)
{
    const char *data = all->data;
    const char *end = data ? data + all->data_size : NULL;
    struct api_lines *lines;
    size_t count;

    if (request->size > API_BODY_MAX ||
        (count = count_lines(data, all->data_size)) > API_LINES_MAX) {
        api_answer_error(response, 413, EXIT_NO,
                         "more lines than one request may have: 4096, of 1048576 bytes in all; "
                         "none was written",
                         "send them in several requests");
        return;
    }
    lines = calloc(1, sizeof(*lines) + count * sizeof(lines->results[0]));
    if (!lines) {
        api_answer_failure(response, GOSSIP_ERR_NOMEM);
        return;
    }
    *lines = (struct api_lines){
        .api = api, .full = api_is_set(request, "full"), .received_by = all->received_by};
    response->lines = lines;
    for (const char *line = data; line < end;) {
        const char *stop = memchr(line, '\n', (size_t)(end - line));

        if (!publish_line(lines, line, (size_t)((stop ? stop : end) - line), all, response))
            break;
        line = stop ? stop + 1 : end;
    }
    response->pending = lines->count > 0;
    response->ticket_count = lines->count;
    if (lines->count == 0)
        api_lines_answer(response, request->plain);
}
