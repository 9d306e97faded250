/* GET /v1/log: which events the request wants, and their lines. */
#include "cmd/server/api/stream.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/base/args/when.h"
#include "cmd/base/now.h"
#include "cmd/server/answers/json.h"
#include "cmd/server/answers/log_search.h"
#include "gossip/library/reads/reader_steps.h"

struct log_stream {
    struct api_stream stream; /* Its names stay those of the time when the log was opened. */
    struct log_search *search;
    struct plain_columns columns;
};

/* Adds the authors that the filter does not have yet. */
static void add_authors(struct log_filter *filter, const uint32_t *authors, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (filter->author_count == 0 || !log_filter_is_of(filter, authors[i]))
            filter->authors[filter->author_count++] = authors[i];
}

/* Reads names separated by commas. No name contains a comma. */
static bool read_authors(const struct subject *subject, const char *names,
                         struct log_filter *filter, struct api_response *response)
{
    size_t all = names_count(subject->names);
    uint32_t *authors = malloc((all + 1) * sizeof(*authors));
    bool good = true;

    filter->authors = malloc((all + 1) * sizeof(*filter->authors));
    if (!authors || !filter->authors) {
        api_answer_failure(response, GOSSIP_ERR_NOMEM);
        good = false;
    }
    for (const char *name = names; good && name;) {
        size_t size = strcspn(name, ",");
        size_t count = 0;

        good = api_read_node(subject, name, size, authors, &count, response);
        add_authors(filter, authors, count);
        name = name[size] ? name + size + 1 : nullptr;
    }
    free(authors);
    return good;
}

static bool read_since(const char *since, struct log_filter *filter, struct api_response *response)
{
    const char *fault = when_read(since, now_wall_ms(), &filter->since_ms);
    char message[96];

    if (!fault)
        return true;
    snprintf(message, sizeof(message), "the argument since %s", fault);
    return api_refuse(response, message, WHEN_HINT);
}

/* Reads the event for before, after or concurrent-with. */
static bool read_anchor(const struct subject *subject, const char *text, struct log_anchor *anchor,
                        struct api_response *response)
{
    struct gossip_dot dot;
    int error;

    if (!api_read_dot(subject, text, &dot, response))
        return false;
    error = log_anchor_set(subject->gossip, dot, anchor);
    if (error == GOSSIP_ERR_NOT_FOUND || error == GOSSIP_ERR_PRUNED)
        api_answer_absent(subject, dot, response);
    else if (error == GOSSIP_ERR_INVALID)
        api_answer_error(response, 409, EXIT_NO,
                         "the event no longer counts, so it has no relation to others",
                         "name one that `gossip log` shows");
    else if (error < 0)
        api_answer_failure(response, error);
    return error >= 0;
}

static bool read_anchors(const struct subject *subject, const struct api_request *request,
                         struct log_filter *filter, struct api_response *response)
{
    const struct {
        const char *name;
        struct log_anchor *anchor;
    } anchors[] = {{"before", &filter->before},
                   {"after", &filter->after},
                   {"concurrent-with", &filter->apart}};

    for (size_t i = 0; i < sizeof(anchors) / sizeof(anchors[0]); i++) {
        const char *text = api_argument(request, anchors[i].name);

        if (text && api_is_set(request, "contested"))
            return api_refuse(response, "events that no longer count have no relation to others",
                              "leave out contested, or before, after and concurrent-with");
        if (text && !read_anchor(subject, text, anchors[i].anchor, response))
            return false;
    }
    return true;
}

/* Returns false if it has answered with an error. The caller clears the filter in either case. */
static bool read_filter(const struct subject *subject, const struct api_request *request,
                        struct log_filter *filter, struct api_response *response)
{
    const char *since = api_argument(request, "since");
    const char *authors = api_argument(request, "author");
    const char *prefix;

    if (!api_read_prefix(request, "key", &prefix, response))
        return false;
    filter->is_keyed = prefix != nullptr;
    if (prefix)
        memcpy(filter->prefix, prefix, strlen(prefix) + 1);
    return (!since || read_since(since, filter, response)) &&
           (!authors || read_authors(subject, authors, filter, response)) &&
           read_anchors(subject, request, filter, response);
}

/* Says that events are pruned, unless the request asks only for newer ones. */
static int note_floor(const struct api *api, const struct subject *subject,
                      const struct log_filter *filter, size_t limit, struct text *ret_notice)
{
    uint64_t pruned = api_floor(api).events;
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

static int next_line(struct api_stream *stream, struct text *ret_line)
{
    struct log_stream *log = (struct log_stream *)stream;
    struct event_notes notes;
    struct gossip_event event;
    int result = log_search_next(log->search, &event);

    if (result <= 0)
        return result == LOG_SEARCH_AGAIN ? API_STREAM_AGAIN : result;
    result = event_notes_read(stream->api->options.gossip, event.dot, &notes);
    if (result < 0)
        return result;
    if (stream->plain) {
        plain_event(stream->names.names, &event, *notes.key ? notes.key : nullptr, &log->columns,
                    ret_line);
    } else {
        json_event(stream->names.names, &event, &notes, ret_line);
        text_add(ret_line, "\n");
    }
    return 1;
}

static void clear(struct api_stream *stream)
{
    log_search_close(((struct log_stream *)stream)->search);
}

void api_handle_log(struct api *api, const struct subject *subject,
                    const struct api_request *request, struct api_response *response)
{
    static const struct api_stream_kind kind = {sizeof(struct log_stream), .next = next_line,
                                                .clear = clear};
    struct log_filter filter = {.all = api_is_set(request, "all")};
    size_t limit = (size_t)api_number(request, "limit", 0);
    bool contested = api_is_set(request, "contested");
    struct log_stream *log;

    if (read_filter(subject, request, &filter, response) &&
        (log = api_stream_open(api, request, &kind, response)) != nullptr) {
        int error =
            contested ? GOSSIP_OK : note_floor(api, subject, &filter, limit, &response->notice);

        plain_columns(subject, &log->columns);
        if (error == GOSSIP_OK)
            error = names_refresh(&log->stream.names, subject->gossip);
        if (error == GOSSIP_OK)
            error = log_search_open(subject->gossip,
                                    contested ? GOSSIP_LOG_CONTESTED : GOSSIP_LOG_EVENTS, &filter,
                                    limit, &log->search);
        api_answer_stream(&log->stream, error, request->plain ? API_TEXT : API_LINES, response);
    }
    log_filter_clear(&filter);
}
