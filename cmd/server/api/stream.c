/* Answers that are read in parts: exports block by block, all others line by line. */
#include "cmd/server/api/state.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/answers/json.h"
#include "cmd/answers/log_search.h"
#include "cmd/answers/names.h"
#include "cmd/answers/plain.h"
#include "cmd/base/now.h"
#include "cmd/server/api/filter.h"
#include "cmd/server/api/keys.h"
#include "cmd/server/api/view.h"
#include "cmd/server/api/watch.h"
#include "gossip/format/archive.h"
#include "gossip/library/host.h"

/* A stream of another user holds pruning back for so long after it was last read. */
enum { STALLED_MS = 60000 };

struct api_stream {
    struct api *api;
    struct api_stream *next; /* In api.streams. */
    uint64_t needs_from; /* Unless it is a watch: events from this delivery number on must stay. */
    uint64_t floors_taken;     /* By the node, when the stream was opened. */
    uint64_t forced;           /* Up to where the limit had pruned then. */
    struct log_search *search; /* Only one of these five is set. */
    struct gossip_export *archive;
    struct api_watch *watch;
    struct api_keys *keys;
    struct api_view *view; /* The library keeps the events that it needs. */
    enum api_asker asker;
    uint64_t read_ms;
    uint64_t pruned;     /* Events below the floor at that time. */
    struct names *names; /* Of the time when the log was opened. */
    struct plain_columns columns;
    bool plain;
    struct text line; /* The text to hand out next, from offset on. */
    size_t offset;
    int error; /* Why the stream ended; GOSSIP_OK if it is complete. */
    bool ended;
};

/* All zero if the node has failed. The stream's next read reports that. */
static struct gossip_floor floor_of(const struct api *api)
{
    struct gossip_floor floor = {.size = sizeof(floor)};

    return gossip_floor(api->options.gossip, &floor) < 0 ? (struct gossip_floor){0} : floor;
}

static void enlist(struct api_stream *stream)
{
    struct api *api = stream->api;

    /* Keys are shown as of now, and pruning keeps the values as of the floor. */
    stream->needs_from = stream->keys ? gossip_last_delivery(api->options.gossip) + 1 : 1;
    stream->floors_taken = floor_of(api).taken;
    stream->forced = gossip_limit_pruned_until(api->options.gossip);
    stream->asker = api->asker;
    stream->read_ms = now_ms();
    stream->next = api->streams;
    api->streams = stream;
}

static void delist(struct api_stream *stream)
{
    struct api_stream **link = &stream->api->streams;

    while (*link != stream)
        link = &(*link)->next;
    *link = stream->next;
}

static uint64_t unread_of(const struct api_stream *stream)
{
    return stream->watch ? api_watch_unread(stream->watch) : stream->needs_from;
}

uint64_t api_first_unread(const struct api *api)
{
    uint64_t first = host_first_unread(api->options.gossip);

    for (const struct api_stream *stream = api->streams; stream; stream = stream->next) {
        if (!stream->ended && !stream->view && unread_of(stream) < first &&
            (stream->asker == API_OPERATOR || now_ms() - stream->read_ms < STALLED_MS))
            first = unread_of(stream);
    }
    return first;
}

/* The node's own pruning waits for streams. Its limit does not, nor does taking a peer's floor. */
static bool is_overtaken(const struct api_stream *stream)
{
    uint64_t forced = gossip_limit_pruned_until(stream->api->options.gossip);

    return floor_of(stream->api).taken > stream->floors_taken ||
           (stream->watch && api_watch_has_missed_change(stream->watch)) ||
           (stream->asker != API_OPERATOR && !stream->watch &&
            now_ms() - stream->read_ms >= STALLED_MS &&
            floor_of(stream->api).events > stream->pruned) ||
           (forced > stream->forced && forced >= unread_of(stream));
}

/* Says that events are pruned, unless the request asks only for newer ones. */
static int note_floor(const struct api *api, const struct subject *subject,
                      const struct log_filter *filter, size_t limit, struct text *ret_notice)
{
    uint64_t pruned = floor_of(api).events;
    struct gossip_event oldest;

    if (pruned == 0 || filter->after.dot.seq != 0 ||
        (limit > 0 && !log_filter_is_narrow(filter) && limit <= subject_events_kept(subject)))
        return GOSSIP_OK;
    if (filter->since_ms > 0) {
        int found = gossip_event_after(subject->gossip, 0, &oldest);

        if (found < 0)
            return found;
        if (found > 0 && oldest.time_ms < filter->since_ms)
            return GOSSIP_OK;
    }
    text_print(ret_notice, "%" PRIu64 " older event%s pruned, and not shown", pruned,
               pruned == 1 ? " is" : "s are");
    return ret_notice->failed ? GOSSIP_ERR_NOMEM : GOSSIP_OK;
}

static int open_log(struct api *api, const struct subject *subject,
                    const struct api_request *request, struct log_filter *filter, size_t limit,
                    struct api_stream **ret_stream)
{
    bool contested = api_is_set(request, "contested");
    struct api_stream *stream = malloc(sizeof(*stream));
    int error = stream ? GOSSIP_OK : GOSSIP_ERR_NOMEM;

    if (!stream)
        return error;
    *stream = (struct api_stream){.api = api, .plain = request->plain};
    plain_columns(subject, &stream->columns);
    error = names_of(api->options.gossip, &stream->names);
    if (error == GOSSIP_OK && api_is_set(request, "full"))
        names_show_all(stream->names);
    if (error == GOSSIP_OK)
        error = log_search_open(api->options.gossip,
                                contested ? GOSSIP_LOG_CONTESTED : GOSSIP_LOG_EVENTS, filter, limit,
                                &stream->search);
    if (error < 0) {
        names_destroy(stream->names);
        free(stream);
        return error;
    }
    enlist(stream);
    *ret_stream = stream;
    return GOSSIP_OK;
}

void api_handle_log(struct api *api, const struct subject *subject,
                    const struct api_request *request, struct api_response *response)
{
    struct log_filter filter;
    size_t limit;
    int error;

    if (!api_read_filter(subject, request, &filter, &limit, response))
        return;
    error = api_is_set(request, "contested")
                ? GOSSIP_OK
                : note_floor(api, subject, &filter, limit, &response->notice);
    if (error == GOSSIP_OK)
        error = open_log(api, subject, request, &filter, limit, &response->stream);
    if (error < 0) {
        log_filter_clear(&filter);
        api_answer_failure(response, error);
        return;
    }
    response->status = 200;
    response->exit_code = EXIT_OK;
    response->type = request->plain ? "text/plain; charset=utf-8" : "application/x-ndjson";
}

/* Reads the next block of the archive into stream->line. Returns 1, 0 at the end, or an error. */
static int next_block(struct api_stream *stream)
{
    const uint8_t *bytes;
    size_t size;
    int result = gossip_export_next(stream->archive, &bytes, &size);

    if (result <= 0)
        return result;
    text_add_bytes(&stream->line, bytes, size);
    return stream->line.failed ? GOSSIP_ERR_NOMEM : 1;
}

/* Reads the next event's line into stream->line. Returns 1, 0 at the end,
 * API_STREAM_AGAIN, or an error. */
static int next_line(struct api_stream *stream)
{
    struct event_notes notes;
    struct gossip_event event;
    int result = log_search_next(stream->search, &event);

    if (result == LOG_SEARCH_AGAIN)
        return API_STREAM_AGAIN;
    if (result <= 0)
        return result;
    result = event_notes_read(stream->api->options.gossip, event.dot, &notes);
    if (result < 0)
        return result;
    if (stream->plain) {
        plain_event(stream->names, &event, *notes.key ? notes.key : NULL, &stream->columns,
                    &stream->line);
    } else {
        json_event(stream->names, &event, &notes, &stream->line);
        text_add(&stream->line, "\n");
    }
    return stream->line.failed ? GOSSIP_ERR_NOMEM : 1;
}

/* Replaces stream->line with the next part of the answer. */
static int next_part(struct api_stream *stream, bool was_overtaken)
{
    stream->offset = 0;
    stream->line.size = 0;
    if (stream->view)
        return api_view_next(stream->view, &stream->line);
    if (was_overtaken)
        return stream->watch ? api_watch_overtake(stream->watch, &stream->line) : GOSSIP_ERR_PRUNED;
    if (stream->watch)
        return api_watch_next(stream->watch, &stream->line);
    if (stream->keys)
        return api_keys_next(stream->keys, &stream->line);
    return stream->archive ? next_block(stream) : next_line(stream);
}

int api_stream_read(struct api_stream *stream, void *buffer, size_t capacity)
{
    bool was_overtaken = is_overtaken(stream);
    char *out = buffer;
    size_t size = 0;

    if (!was_overtaken) {
        stream->read_ms = now_ms();
        stream->pruned = floor_of(stream->api).events;
    }
    while (size < capacity) {
        size_t left = stream->line.size - stream->offset;
        size_t part = left < capacity - size ? left : capacity - size;

        if (left == 0) {
            int result = stream->ended ? stream->error : next_part(stream, was_overtaken);

            if (result == API_STREAM_AGAIN || result == API_STREAM_WAITS)
                return size > 0 ? (int)size : result;
            if (result <= 0) {
                stream->ended = true;
                stream->error = result;
                stream->line.size = 0; /* Without memory, it has only a part of the line. */
            }
            /* First hand out what is in the buffer already. */
            if (stream->ended)
                return size > 0 ? (int)size : stream->error;
            continue;
        }
        memcpy(out + size, stream->line.data + stream->offset, part);
        stream->offset += part;
        size += part;
    }
    return (int)size;
}

bool api_stream_is_ready(const struct api_stream *stream)
{
    if (stream->ended || stream->offset < stream->line.size)
        return true;
    if (stream->view)
        return api_view_is_ready(stream->view);
    return !stream->watch || api_watch_is_ready(stream->watch) || is_overtaken(stream);
}

uint64_t api_stream_due_ms(const struct api_stream *stream)
{
    return stream->view ? api_view_due_ms(stream->view) : UINT64_MAX;
}

void api_stream_close(struct api_stream *stream)
{
    if (!stream)
        return;
    delist(stream);
    log_search_close(stream->search);
    gossip_export_close(stream->archive);
    api_watch_close(stream->watch);
    api_keys_close(stream->keys);
    api_view_close(stream->view);
    names_destroy(stream->names);
    text_clear(&stream->line);
    free(stream);
}

static void note_export(const struct api *api, bool is_whole, struct text *ret_notice)
{
    struct gossip_floor floor = floor_of(api);

    if (floor.events == 0)
        return;
    text_print(ret_notice, "%" PRIu64 " older event%s pruned; ", floor.events,
               floor.events == 1 ? " is" : "s are");
    if (is_whole)
        text_print(ret_notice, "the archive carries the floor, with %" PRIu64 " kept as values",
                   floor.kept);
    else
        text_add(ret_notice, "an archive of one author has no values from below the floor");
}

void api_handle_export(struct api *api, const struct subject *subject,
                       const struct api_request *request, struct api_response *response)
{
    const char *name = api_argument(request, "author");
    uint32_t *authors = malloc((names_count(subject->names) + 1) * sizeof(*authors));
    struct api_stream *stream = malloc(sizeof(*stream));
    size_t count = 0;
    int error = GOSSIP_ERR_NOMEM;

    if (authors && stream) {
        if (name && !api_read_node(subject, name, strlen(name), authors, &count, response)) {
            free(authors);
            free(stream);
            return;
        }
        *stream = (struct api_stream){.api = api};
        error = name
                    ? archive_export(api->options.gossip, authors, count, &stream->archive)
                    : gossip_export_open(api->options.gossip, GOSSIP_ALL_AUTHORS, &stream->archive);
    }
    free(authors);
    if (error < 0) {
        free(stream);
        api_answer_failure(response, error);
        return;
    }
    enlist(stream);
    response->stream = stream;
    response->status = 200;
    response->exit_code = EXIT_OK;
    response->type = "application/octet-stream";
    note_export(api, name == NULL, &response->notice);
    if (api_is_set(request, "unsigned"))
        archive_export_unsign(stream->archive);
    else if (!archive_export_is_signed(stream->archive))
        text_print(
            &response->notice,
            "%sthe archive is not signed as complete, so that members before 0.3.0 can read it",
            response->notice.size > 0 ? "; " : "");
}

/* Answers with the lines of the one source in parts, which is closed if that fails. */
static void answer_lines(struct api_stream parts, const struct api_request *request,
                         struct api_response *response)
{
    response->stream = malloc(sizeof(*response->stream));
    if (!response->stream) {
        api_watch_close(parts.watch);
        api_keys_close(parts.keys);
        api_view_close(parts.view);
        api_answer_failure(response, GOSSIP_ERR_NOMEM);
        return;
    }
    *response->stream = parts;
    enlist(response->stream);
    response->status = 200;
    response->exit_code = EXIT_OK;
    response->type = parts.view && request->wants_events ? "text/event-stream"
                     : request->plain                    ? "text/plain; charset=utf-8"
                                                         : "application/x-ndjson";
}

void api_handle_watch(struct api *api, const struct subject *subject,
                      const struct api_request *request, struct api_response *response)
{
    struct text notice = {0};
    struct api_watch *watch = api_has_room(api, response)
                                  ? api_watch_open(api, subject, request, response, &notice)
                                  : NULL;

    if (!watch) {
        text_clear(&notice);
        return;
    }
    response->notice = notice;
    answer_lines((struct api_stream){.api = api, .watch = watch}, request, response);
}

void api_handle_keys(struct api *api, const struct subject *subject,
                     const struct api_request *request, struct api_response *response)
{
    struct api_stream parts = {.api = api, .keys = api_keys_open(api, request, response)};

    (void)subject;
    if (parts.keys)
        answer_lines(parts, request, response);
}

void api_handle_view(struct api *api, const struct subject *subject,
                     const struct api_request *request, struct api_response *response)
{
    struct api_stream parts = {.api = api, .view = api_view_open(api, request, response)};

    (void)subject;
    if (parts.view)
        answer_lines(parts, request, response);
}
