/* GET /v1/view: the changes of a view (gossip/view.h) as lines, or as server-sent events. */
#include "cmd/server/api/stream.h"

#include <string.h>

#include "cmd/base/json_writer.h"
#include "cmd/base/now.h"
#include "cmd/server/answers/json.h"
#include "cmd/server/api/shared_lines.h"
#include "gossip/library/admin/health.h"
#include "gossip/library/indexing.h"
#include "gossip/library/reads/reader_steps.h"
#include "gossip/library/reads/values.h"
#include "gossip/library/reads/view.h"
#include "gossip/view.h"

/* Without keys before it, "current" comes at most so often, and at least with each heartbeat. */
constexpr int QUIET_MS = 1000;

struct api_view {
    struct api_stream stream; /* Its due_ms says when to show the cursor. */
    struct gossip_view *view;
    enum line_kind line_kind;
    bool as_events;
    bool is_dump;
    bool has_ended;
    bool wants_complete;
    bool is_complete; /* As of the cursor. */
    uint64_t quiet_ms;
    bool has_news;      /* Lines were shown since the last "current". */
    bool is_indexing;   /* The node could not read values at the last look. */
    struct text cursor; /* Of the copy; empty in the middle of a round. */
    bool shows_clock;
    struct gossip_vclock clock; /* With shows_clock, the events that the cursor stands for. */
    uint64_t told_ms;
    uint64_t delivery; /* The node's state at the last look. */
    uint64_t revision;
    bool had_values;
    int verdict; /* Of gossip_values_ready(). */
};

static int add_plain_key(const struct gossip_change *change, struct text *line)
{
    struct gossip_value value = {.size = sizeof(value)};
    int found;

    text_add(line, change->count == 0 ? "delete\t" : change->count == 1 ? "put\t" : "conflict\t");
    text_add_escaped(line, change->key, strlen(change->key), TEXT_ESCAPE_TERMINAL);
    while ((found = gossip_values_next(change->values, &value)) > 0) {
        text_add(line, "\t");
        text_add_escaped(line, value.data, value.data_size, TEXT_ESCAPE_TERMINAL);
    }
    return found;
}

/* "current"; without a cursor, "reset". */
static void add_mark(const struct api_view *view, const struct gossip_change *change,
                     struct text *line)
{
    const char *cursor = change->cursor;
    bool has_clock = cursor && view->shows_clock;

    if (view->stream.plain) {
        text_print(line, "%s%s%s", cursor ? "current\t" : "reset", cursor ? cursor : "",
                   has_clock ? "\t" : "");
        if (has_clock)
            plain_clock(view->stream.names.names, &view->clock, line);
        return;
    }
    json_open(line, nullptr);
    if (cursor)
        json_put_string(line, "current", cursor);
    else
        json_put_flag(line, "reset", true);
    if (cursor && !change->is_complete)
        json_put_flag(line, "incomplete", true);
    if (has_clock)
        json_put_clock(line, "clock", view->stream.names.names, &view->clock);
    json_close(line);
}

static void begin_line(const struct api_view *view, const struct gossip_change *change,
                       struct text *line)
{
    /* No cursor fits a copy in the middle of a round. */
    if (view->as_events && (change->kind != GOSSIP_CHANGE_KEY || !view->has_news))
        text_print(line, "id: %s\n", change->cursor ? change->cursor : "");
    if (view->as_events)
        text_add(line, "data: ");
}

static void end_line(struct api_view *view, const struct gossip_change *change, struct text *line)
{
    text_add(line, view->as_events ? "\n\n" : "\n");
    view->has_news = change->kind != GOSSIP_CHANGE_CURRENT;
}

static struct line_name name_of(const struct api_view *view, const struct view_spot *spot)
{
    return (struct line_name){view->line_kind, spot->delivery, spot->end, spot->basis,
                              sizeof(spot->basis)};
}

static int refresh_names(struct api_stream *stream)
{
    return stream->plain ? GOSSIP_OK : names_refresh(&stream->names, stream->api->options.gossip);
}

static int add_key(struct api_view *view, const struct gossip_change *change, struct text *line)
{
    size_t start = line->size;
    struct view_spot spot;
    size_t count;
    int error = refresh_names(&view->stream);

    if (error >= 0)
        error = view->stream.plain
                    ? add_plain_key(change, line)
                    : json_values(view->stream.names.names, change->key, change->values, false,
                                  nullptr, false, &count, line);
    if (error >= 0 && !line->failed && shared_lines_are_wanted(view->stream.api) &&
        host_view_spot(view->view, &spot)) {
        struct line_name name = name_of(view, &spot);

        shared_lines_add(&view->stream, &name, line->data + start, line->size - start);
    }
    return error;
}

static int add_change(struct api_view *view, const struct gossip_change *change, struct text *line)
{
    int error = GOSSIP_OK;

    begin_line(view, change, line);
    if (change->kind != GOSSIP_CHANGE_KEY)
        add_mark(view, change, line);
    else
        error = add_key(view, change, line);
    end_line(view, change, line);
    return error < 0 ? error : 1;
}

/* Copies the next line if another view has made it. Returns 0 if none has; else as next_change().
 */
static int add_shared(struct api_view *view, struct text *line)
{
    static const struct gossip_change change = {.kind = GOSSIP_CHANGE_KEY};
    struct line_name name;
    struct view_spot spot;
    const char *shared;
    size_t size;
    int result = host_view_peek(view->view, &spot);

    if (result != SKIPPED_TO_OWN)
        return result < 0 ? result : result == SKIPPED_SOME ? API_STREAM_AGAIN : 0;
    result = refresh_names(&view->stream);
    name = name_of(view, &spot);
    if (result < 0 || !(shared = shared_lines_find(&view->stream, &name, &size)))
        return result;
    host_view_pass_own(view->view);
    view->cursor.size = 0;
    view->stream.due_ms = UINT64_MAX;
    begin_line(view, &change, line);
    text_add_bytes(line, shared, size);
    end_line(view, &change, line);
    return 1;
}

static int add_current(struct api_view *view, struct text *line)
{
    struct api_stream *stream = &view->stream;
    int error =
        view->shows_clock ? names_refresh(&stream->names, stream->api->options.gossip) : GOSSIP_OK;

    if (error < 0)
        return error;
    view->told_ms = now_ms();
    view->stream.due_ms = view->told_ms + HEARTBEAT_MS;
    view->has_ended = view->is_dump;
    return add_change(view,
                      &(struct gossip_change){.kind = GOSSIP_CHANGE_CURRENT,
                                              .cursor = view->cursor.data,
                                              .is_complete = view->is_complete},
                      line);
}

static int next_change(struct api_stream *stream, struct text *ret_line)
{
    struct api_view *view = (struct api_view *)stream;
    struct gossip *gossip = stream->api->options.gossip;
    struct gossip_change change = {.size = sizeof(change)};
    int found;

    if (view->has_ended)
        return 0;
    if (stream->api->ends)
        return view->is_dump ? GOSSIP_ERR_STOPPED : 0;
    if (shared_lines_are_wanted(stream->api) && (found = add_shared(view, ret_line)) != 0)
        return found;
    found = gossip_view_next(view->view, &change);
    if (found < 0)
        return found;
    if (found == 0) {
        view->delivery = gossip_last_delivery(gossip);
        view->revision = values_revision(gossip);
        view->had_values = health_poll_values(gossip);
        view->verdict = gossip_values_ready(gossip, GOSSIP_USE_READ, 0);
        view->is_indexing = host_is_indexing(gossip);
        return stream->due_ms <= now_ms() ? add_current(view, ret_line) : API_STREAM_WAITS;
    }
    if (change.kind == GOSSIP_CHANGE_BUSY)
        return API_STREAM_AGAIN;
    view->cursor.size = 0;
    stream->due_ms = UINT64_MAX;
    if (change.kind != GOSSIP_CHANGE_CURRENT)
        return add_change(view, &change, ret_line);
    if (view->is_complete != change.is_complete)
        view->told_ms = 0;
    view->is_complete = change.is_complete;
    if (view->wants_complete && !view->is_complete)
        return API_STREAM_AGAIN;
    text_add(&view->cursor, change.cursor);
    stream->due_ms = view->has_news || view->told_ms == 0 ? 0 : view->told_ms + view->quiet_ms;
    if (view->cursor.failed || (view->shows_clock && host_view_clock(view->view, &view->clock) < 0))
        return GOSSIP_ERR_NOMEM;
    return stream->due_ms <= now_ms() ? add_current(view, ret_line) : API_STREAM_AGAIN;
}

static bool is_ready(struct api_stream *stream)
{
    struct api_view *view = (struct api_view *)stream;
    struct gossip *gossip = stream->api->options.gossip;

    /* Events of other keys wake the connection only when the next cursor is due. */
    if (view->delivery != gossip_last_delivery(gossip) && view->cursor.size > 0 &&
        host_view_skip(view->view)) {
        view->delivery = gossip_last_delivery(gossip);
        stream->due_ms = view->told_ms + view->quiet_ms;
    }
    return host_view_has_other_writers(view->view) ||
           view->had_values != health_poll_values(gossip) ||
           view->verdict != gossip_values_ready(gossip, GOSSIP_USE_READ, 0) ||
           (view->is_indexing && !host_is_indexing(gossip)) ||
           view->delivery != gossip_last_delivery(gossip) ||
           view->revision != values_revision(gossip) || stream->due_ms <= now_ms();
}

static uint64_t first_kept(const struct api_stream *stream)
{
    return host_view_unread(((const struct api_view *)stream)->view);
}

static void clear(struct api_stream *stream)
{
    gossip_view_close(((struct api_view *)stream)->view);
    text_clear(&((struct api_view *)stream)->cursor);
    gossip_vclock_clear(&((struct api_view *)stream)->clock);
}

void api_handle_view(struct api *api, const struct subject *subject,
                     const struct api_request *request, struct api_response *response)
{
    static const struct api_stream_kind kind = {sizeof(struct api_view), .next = next_change,
                                                .clear = clear, .first_kept = first_kept,
                                                .is_ready = is_ready};
    const char *after = request->last_id ? request->last_id : api_argument(request, "after");
    struct gossip_query query = {.size = sizeof(query), .match = GOSSIP_MATCH_PREFIX};
    struct gossip_values *values;
    struct api_view *view;
    int error;

    if (!api_read_prefix(request, "prefix", &query.key, response) ||
        (!api_is_set(request, "dump") && !api_has_room(api, request, WATCHER_STREAM, response)))
        return;
    query.key = query.key ? query.key : "";
    /* So that the answer says why, if there are no values to show yet. */
    values = api_open_values(api, &query, response);
    if (!values)
        return;
    gossip_values_close(values);
    view = api_stream_open(api, request, &kind, response);
    if (!view)
        return;
    view->stream.needs_from = UINT64_MAX;
    view->stream.plain = request->plain && !request->wants_events;
    view->as_events = request->wants_events;
    view->is_dump = api_is_set(request, "dump");
    view->shows_clock = api_is_set(request, "clock");
    view->stream.names.folding = FOLD_NONE; /* A client must find each author in the clock. */
    error = gossip_view_open(subject->gossip, query.key, after && *after ? after : nullptr,
                             &view->view);
    view->wants_complete = api_wants_complete(api, request);
    view->line_kind =
        api_is_set(request, "no_renewals") ? LINE_OF_VIEW_WITHOUT_RENEWALS : LINE_OF_VIEW;
    view->quiet_ms = api_is_set(request, "no_renewals") ? HEARTBEAT_MS : QUIET_MS;
    /* A dump has been judged, and may have had a shorter time than the view would take. */
    if (error >= 0 && (view->is_dump || (api_is_set(request, "partial") && !view->wants_complete)))
        gossip_view_partial(view->view);
    if (error >= 0 && api_is_set(request, "no_renewals"))
        gossip_view_skip_renewals(view->view);
    if (error == GOSSIP_ERR_INVALID)
        api_refuse(response, "this is no cursor of a view",
                   "copy it whole from a line `current`, or start without one");
    if (error >= 0 && api_is_set(request, "alive"))
        error = gossip_view_only_alive(view->view);
    if (error >= 0 && api_is_set(request, "unsorted"))
        gossip_view_unsorted(view->view);
    api_answer_stream(&view->stream, error,
                      view->as_events  ? API_EVENTS
                      : request->plain ? API_TEXT
                                       : API_LINES,
                      response);
}
