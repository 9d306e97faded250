/* Reads the values of one key, or of a batch. */
#include "cmd/server/api/stream.h"

#include <stdlib.h>
#include <string.h>

#include "cmd/server/answers/json.h"
#include "cmd/server/api/batch.h"
#include "gossip/library/reads/ancestor.h"

struct gossip_values *api_open_values(struct api *api, const struct gossip_query *given,
                                      struct api_response *response)
{
    struct gossip_values *values = nullptr;
    struct gossip_query query = *given;
    int error;

    query.partial = true; /* api_put_read_off() has judged the request. */
    error = gossip_values_open(api->options.gossip, &query, &values);

    /* A stopped node has no loop that would go on with the index. */
    while (error == GOSSIP_ERR_INDEXING && !api->options.transport) {
        error = gossip_run(api->options.gossip);
        if (error >= 0)
            error = gossip_values_open(api->options.gossip, &query, &values);
    }
    if (error < 0)
        api_answer_failure(response, error);
    return values;
}

bool api_has_index(struct api *api, struct api_response *response)
{
    const struct gossip_query all = {.size = sizeof(all), .key = "", .match = GOSSIP_MATCH_PREFIX};
    struct gossip_values *values = api_open_values(api, &all, response);
    bool is_open = values != nullptr;

    gossip_values_close(values);
    return is_open;
}

/* Answers with the bytes of one value. None and several are errors, so that no client takes
 * something else for the value. */
static void answer_bytes(struct gossip_values *values, bool only_newest,
                         struct api_response *response)
{
    struct gossip_value value = {.size = sizeof(value)};
    int found = gossip_values_next(values, &value);
    bool differ = false;

    if (found > 0)
        text_add_bytes(&response->body, value.data, value.data_size);
    while (found > 0 && !only_newest && !response->body.failed && value.index + 1 < value.count &&
           (found = gossip_values_next(values, &value)) > 0)
        differ =
            differ || value.data_size != response->body.size ||
            (value.data_size > 0 && memcmp(value.data, response->body.data, value.data_size) != 0);
    if (found < 0) {
        api_answer_failure(response, found);
    } else if (found == 0) {
        api_answer_error(response, 404, EXIT_NO, "the key has no value",
                         "/v1/keys lists those that have one");
    } else if (differ) {
        api_answer_error(response, 409, EXIT_CONFLICT, "the key has several values",
                         "ask for JSON to get them all, or add newest=1");
    } else {
        api_answer_as(response, API_BYTES);
    }
}

static void answer_json(const struct subject *subject, const char *key,
                        struct gossip_values *values, const struct api_request *request,
                        struct api_response *response)
{
    bool only_newest = api_is_set(request, "newest");
    struct gossip_event base = {};
    size_t count = 0;
    int error =
        api_is_set(request, "base") ? ancestor_find(subject->gossip, key, &base) : GOSSIP_OK;

    if (error >= 0 || error == GOSSIP_ERR_PRUNED)
        error = json_values(subject->names, key, values, only_newest, base.data ? &base : nullptr,
                            error == GOSSIP_ERR_PRUNED, &count, &response->body);
    if (error < 0) {
        api_answer_failure(response, error);
        return;
    }
    api_answer(response, false);
    if (response->status == 200 && count == 0)
        response->exit_code = EXIT_NO;
    else if (response->status == 200 && count > 1 && !only_newest)
        response->exit_code = EXIT_CONFLICT;
}

void api_handle_value(struct api *api, const struct subject *subject,
                      const struct api_request *request, struct api_response *response)
{
    struct gossip_query query = {.size = sizeof(query)};
    struct gossip_values *values;

    if (!api_read_key(request, &query.key, response))
        return;
    values = api_open_values(api, &query, response);
    if (!values)
        return;
    if (request->plain)
        answer_bytes(values, api_is_set(request, "newest"), response);
    else
        answer_json(subject, query.key, values, request, response);
    gossip_values_close(values);
}

/* The answer to a batch is a stream, so its size does not matter. */
struct gets {
    struct api_stream stream;
    struct text keys; /* Each ends with a zero byte, so they take the room of the body. */
    size_t done;      /* Bytes of them. */
};

static int next_get(struct api_stream *stream, struct text *ret_line)
{
    struct gets *gets = (struct gets *)stream;
    struct gossip_query query = {.size = sizeof(query), .partial = true};
    struct gossip_values *values = nullptr;
    size_t count;
    int error;

    if (gets->done == gets->keys.size)
        return 0;
    query.key = gets->keys.data + gets->done;
    error = gossip_values_open(stream->api->options.gossip, &query, &values);
    if (error == GOSSIP_ERR_INDEXING)
        return API_STREAM_AGAIN;
    if (error >= 0)
        error = names_refresh(&stream->names, stream->api->options.gossip);
    if (error >= 0)
        error = json_values(stream->names.names, query.key, values, false, nullptr, false, &count,
                            ret_line);
    gossip_values_close(values);
    text_add_char(ret_line, '\n');
    gets->done += strlen(query.key) + 1;
    return error < 0 ? error : 1;
}

static void clear_gets(struct api_stream *stream)
{
    text_clear(&((struct gets *)stream)->keys);
}

void api_handle_values(struct api *api, const struct subject *, const struct api_request *request,
                       struct api_response *response)
{
    static const struct api_stream_kind kind = {sizeof(struct gets), .next = next_get,
                                                .clear = clear_gets};
    struct gets *gets = api_stream_open(api, request, &kind, response);
    struct batch_row *rows;
    size_t count = 0;

    if (!gets)
        return;
    gets->stream.needs_from = UINT64_MAX;
    rows = batch_read_rows(api, request, false, &count, response);
    for (size_t i = 0; rows && i < count; i++)
        text_add_bytes(&gets->keys, rows[i].key, strlen(rows[i].key) + 1);
    if (rows) /* So that the answer says why, if there are no values to show yet. */
        api_has_index(api, response);
    free(rows);
    api_answer_stream(&gets->stream, gets->keys.failed ? GOSSIP_ERR_NOMEM : GOSSIP_OK, API_LINES,
                      response);
}
