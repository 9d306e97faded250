/* GET /v1/keys: the keys that have a value, a few in each turn of the node. */
#include "cmd/server/api/stream.h"

#include <stdlib.h>
#include <string.h>

#include "cmd/base/json_writer.h"
#include "cmd/server/answers/json.h"
#include "gossip/library/reads/cursor.h"
#include "gossip/library/reads/sum.h"

struct keys {
    struct api_stream stream;
    struct gossip_listing *listing;
    uint64_t left; /* Keys still to show. */
    bool only_counts;
    bool shows_kinds;
    uint64_t count;
    char *cursor; /* Of the listing, if that is still to be shown. */
};

static const char *const kinds[] = {[GOSSIP_CONFLICT_DIFFERENT] = "different",
                                    [GOSSIP_CONFLICT_EQUAL] = "equal",
                                    [GOSSIP_CONFLICT_DELETE] = "delete"};

/* A line for each value. Tabs in keys and values are escaped, so they only separate. */
static int add_plain(const struct keys *keys, const struct gossip_listed *listed, struct text *line)
{
    struct gossip_value value = {.size = sizeof(value)};
    int found = listed->values ? gossip_values_next(listed->values, &value) : 1;

    for (; found > 0; found = listed->values ? gossip_values_next(listed->values, &value) : 0) {
        if (keys->shows_kinds)
            text_print(line, "%-9s  ", listed->conflict ? kinds[listed->conflict] : "");
        text_add_escaped(line, listed->key, strlen(listed->key), TEXT_ESCAPE_TERMINAL);
        if (listed->values) {
            text_add(line, "\t");
            text_add_escaped(line, value.data, value.data_size, TEXT_ESCAPE_TERMINAL);
        }
        text_add(line, "\n");
    }
    return found < 0 ? found : 1;
}

static int add_json(struct keys *keys, const struct gossip_listed *listed, struct text *line)
{
    struct api_stream *stream = &keys->stream;
    int error = GOSSIP_OK;

    json_open(line, nullptr);
    json_put_string(line, listed->is_folder ? "folder" : "key", listed->key);
    if (listed->values) {
        error = names_refresh(&stream->names, stream->api->options.gossip);
        if (error >= 0)
            error = json_put_values(line, stream->names.names, listed->values);
    } else if (!listed->is_folder) {
        json_put_number(line, "count", listed->count);
    }
    if (listed->conflict)
        json_put_string(line, "conflict", kinds[listed->conflict]);
    if (listed->conflict && host_is_total(stream->api->options.gossip, listed->key))
        json_put_flag(line, "total", true);
    json_close_line(line);
    return error < 0 ? error : 1;
}

static int add_count(struct keys *keys, struct text *line)
{
    if (keys->stream.plain)
        text_add_number(line, keys->count);
    else
        json_count("count", keys->count, line);
    text_add(line, "\n");
    keys->only_counts = false;
    keys->left = 0;
    return 1;
}

static int add_cursor(struct keys *keys, struct text *line)
{
    text_print(line, "\t%s\n", keys->cursor); /* No key begins a line like this. */
    free(keys->cursor);
    keys->cursor = nullptr;
    return 1;
}

static int next_key(struct api_stream *stream, struct text *ret_line)
{
    struct keys *keys = (struct keys *)stream;
    struct gossip_listed listed = {.size = sizeof(listed)};

    if (keys->cursor)
        return add_cursor(keys, ret_line);
    for (size_t i = 0; i < LOOK_AT_ONCE; i++) {
        int found = keys->left > 0 ? gossip_listing_next(keys->listing, &listed) : 0;

        if (found == GOSSIP_ERR_INDEXING)
            break;
        if (found <= 0)
            return found == 0 && keys->only_counts ? add_count(keys, ret_line) : found;
        keys->left--;
        keys->count++;
        if (!keys->only_counts)
            return stream->plain ? add_plain(keys, &listed, ret_line)
                                 : add_json(keys, &listed, ret_line);
    }
    return API_STREAM_AGAIN;
}

static void clear(struct api_stream *stream)
{
    gossip_listing_close(((struct keys *)stream)->listing);
    free(((struct keys *)stream)->cursor);
}

/* Returns false if it has answered with an error. */
static bool read_query(const struct api_request *request, struct gossip_listing_query *query,
                       struct api_response *response)
{
    const char *kind = api_argument(request, "kind");
    const char *fault = nullptr;

    if (!api_read_prefix(request, "prefix", &query->prefix, response) ||
        !api_read_prefix(request, "after", &query->after, response) ||
        !api_read_prefix(request, "delimiter", &query->delimiter, response) ||
        !api_read_prefix(request, "match", &query->match, response))
        return false;
    query->with_values = api_is_set(request, "values");
    query->conflicts = !kind && api_is_set(request, "conflicts") ? GOSSIP_CONFLICT_ANY : 0;
    for (size_t i = 0; kind && i < sizeof(kinds) / sizeof(kinds[0]); i++)
        query->conflicts |= kinds[i] && strcmp(kinds[i], kind) == 0 ? i : 0;
    if (kind && query->conflicts == 0)
        fault = "the argument kind is none of different, equal and delete";
    else if ((query->delimiter && !*query->delimiter) || (query->match && !*query->match))
        fault = "the delimiter or the pattern is empty";
    else if (query->with_values && api_is_set(request, "count"))
        fault = "a count has no values";
    if (fault)
        api_refuse(response, fault, "correct that, or leave it out");
    return !fault;
}

void api_handle_keys(struct api *api, const struct subject *subject,
                     const struct api_request *request, struct api_response *response)
{
    static const struct api_stream_kind kind = {sizeof(struct keys), .next = next_key,
                                                .clear = clear};
    /* api_put_read_off() has judged the request. */
    struct gossip_listing_query query = {.size = sizeof(query), .partial = true};
    struct keys *keys;
    int error;

    if (!read_query(request, &query, response) || !api_has_index(api, response) ||
        !(keys = api_stream_open(api, request, &kind, response)))
        return;
    keys->left = api_number(request, "limit", UINT64_MAX);
    keys->only_counts = api_is_set(request, "count");
    keys->shows_kinds = api_is_set(request, "show_kinds");
    /* Keys are shown as of now, and pruning keeps the values as of the floor. */
    keys->stream.needs_from = gossip_last_delivery(subject->gossip) + 1;
    error = gossip_listing_open(subject->gossip, &query, &keys->listing);
    if (error >= 0 && request->plain && api_is_set(request, "for_deletes"))
        error =
            host_cursor_now(subject->gossip, gossip_last_delivery(subject->gossip), &keys->cursor);
    api_answer_stream(&keys->stream, error, request->plain ? API_TEXT : API_LINES, response);
}
