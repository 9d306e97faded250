/* GET /v1/history: the stored puts and deletes of one key. */
#include "cmd/server/api/stream.h"

#include "cmd/base/json_writer.h"
#include "cmd/server/answers/json.h"
#include "gossip/library/reads/key_history.h"

struct history_stream {
    struct api_stream stream;
    struct gossip_history *history;
    size_t width; /* Of the longest time and name so far. */
};

static void add_plain(struct history_stream *history, const struct gossip_value *value,
                      bool is_present, struct text *line)
{
    text_add_time(line, value->time_ms);
    text_add(line, "  ");
    names_add_dot(history->stream.names.names, value->dot, line);
    if (history->width < line->size)
        history->width = line->size;
    text_pad(line, history->width + 2);
    text_add(line, is_present ? "present   " : "replaced  ");
    text_add(line, value->data ? "put " : "delete");
    if (value->data)
        text_add_escaped(line, value->data, value->data_size, TEXT_ESCAPE_TERMINAL);
    text_add(line, "\n");
}

static int next_version(struct api_stream *stream, struct text *ret_line)
{
    struct history_stream *history = (struct history_stream *)stream;
    struct gossip_value value = {.size = sizeof(value)};
    bool is_present = false;
    int found = gossip_history_next(history->history, &value, &is_present);

    if (found <= 0)
        return found == GOSSIP_ERR_INDEXING ? API_STREAM_AGAIN : found;
    if (stream->plain) {
        add_plain(history, &value, is_present, ret_line);
        return 1;
    }
    json_open_value(ret_line, nullptr, stream->names.names, &value);
    if (!value.data)
        json_put_flag(ret_line, "deleted", true);
    json_put_flag(ret_line, "present", is_present);
    json_close_line(ret_line);
    return 1;
}

static void clear(struct api_stream *stream)
{
    gossip_history_close(((struct history_stream *)stream)->history);
}

void api_handle_history(struct api *api, const struct subject *subject,
                        const struct api_request *request, struct api_response *response)
{
    static const struct api_stream_kind kind = {sizeof(struct history_stream), .next = next_version,
                                                .clear = clear};
    const char *event = api_argument(request, "event");
    struct history_stream *history;
    struct gossip_dot dot = {};
    const char *key;
    int error;

    if (!api_read_key(request, &key, response) || !api_has_index(api, response) ||
        (event && !api_read_dot(subject, event, &dot, response)))
        return;
    history = api_stream_open(api, request, &kind, response);
    if (!history)
        return;
    error = names_refresh(&history->stream.names, subject->gossip);
    if (error >= 0)
        error = gossip_history_open_with(subject->gossip,
                                         &(struct gossip_query){.size = sizeof(struct gossip_query),
                                                                .key = key,
                                                                .partial = true},
                                         &history->history);
    if (error >= 0 && event)
        history_only(history->history, dot);
    if (api_floor(api).events > 0)
        text_add(&response->notice, "events are pruned here, so older versions may be missing");
    api_answer_stream(&history->stream, error, request->plain ? API_TEXT : API_LINES, response);
}
