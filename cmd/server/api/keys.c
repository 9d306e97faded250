/* GET /v1/keys: the keys that have a value, a few in each turn of the node. */
#include "cmd/server/api/stream.h"

#include <string.h>

#include "cmd/answers/json.h"
#include "gossip/library/host.h"

struct keys {
    struct api_stream stream;
    struct gossip_values *values;
    uint64_t left; /* Keys still to show. */
    size_t least;  /* Show keys that have at least so many values. */
    size_t looked; /* Keys, in this turn. */
};

static int next_key(struct api_stream *stream, struct text *ret_line)
{
    struct keys *keys = (struct keys *)stream;

    if (keys->left == 0)
        return 0;
    while (keys->looked++ < LOOK_AT_ONCE) {
        int found = values_count_next(keys->values);
        const char *key = values_rewind(keys->values);
        size_t count = values_count(keys->values);

        if (found == GOSSIP_ERR_INDEXING)
            break;
        if (found <= 0)
            return found;
        if (count == 0 || count < keys->least)
            continue;
        if (stream->plain)
            text_add_escaped(ret_line, key, strlen(key), TEXT_ESCAPE_TERMINAL);
        else
            json_key(key, count, ret_line);
        text_add(ret_line, "\n");
        keys->left--;
        return 1;
    }
    keys->looked = 0;
    return API_STREAM_AGAIN;
}

static void clear(struct api_stream *stream)
{
    gossip_values_close(((struct keys *)stream)->values);
}

void api_handle_keys(struct api *api, const struct subject *subject,
                     const struct api_request *request, struct api_response *response)
{
    static const struct api_stream_kind kind = {sizeof(struct keys), .next = next_key,
                                                .clear = clear};
    /* Without the deletes, one call of the library could pass over a million deleted keys. */
    struct gossip_query query = {
        .size = sizeof(query), .match = GOSSIP_MATCH_PREFIX, .with_deletes = true};
    struct keys *keys;

    if (!api_read_prefix(request, "prefix", &query.key, response) ||
        !api_read_prefix(request, "after", &query.after, response) ||
        !(keys = api_stream_open(api, request, &kind, response)))
        return;
    query.key = query.key ? query.key : "";
    keys->left = api_number(request, "limit", UINT64_MAX);
    keys->least = api_is_set(request, "conflicts") ? 2 : 1;
    keys->values = api_open_values(api, &query, response);
    if (keys->values)
        values_skip_deleted(keys->values);
    /* Keys are shown as of now, and pruning keeps the values as of the floor. */
    keys->stream.needs_from = gossip_last_delivery(subject->gossip) + 1;
    api_answer_stream(&keys->stream, GOSSIP_OK, request->plain ? API_TEXT : API_LINES, response);
}
