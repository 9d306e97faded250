/*
 * GET /v1/watch: shows events in the order of their delivery, as they arrive. A reader can continue
 * after a cursor. A cursor is a token (token.h) that names all events that the reader has passed.
 * So it works after the store was restored or rebuilt, and on another node.
 */
#include "cmd/server/api/stream.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/base/args/token.h"
#include "cmd/base/now.h"
#include "cmd/server/answers/json.h"
#include "cmd/server/answers/log_filter.h"
#include "cmd/server/api/shared_lines.h"
#include "gossip/library/reads/cursor.h"
#include "gossip/library/reads/reader_steps.h"
#include "gossip/library/reads/values.h"
#include "gossip/reader.h"

/* A notice is an HTTP header, so it must be short. Past this size it only
 * says that there is more. */
constexpr int NOTICE_MAX = 400;

/* Events of other keys wake a watch that says "passed" at most so often. */
constexpr int PASSED_PAUSE_MS = 100;

/* With more than about 300 authors, the basis does not fit, and watches share no lines. */
constexpr int BASIS_MAX = 2048;

struct api_watch {
    struct api_stream stream;
    struct gossip_reader *reader;
    uint64_t revision; /* Of the values, at the opening. */
    uint64_t left;     /* Events still to show. */
    uint64_t mark;     /* Say "current" before the event with this delivery number; 0: never. */
    /* Writes that a fork has taken from the reader: the notice has named those up to this delivery
     * number, ... */
    uint64_t told;
    uint64_t beyond;    /* ... and up to this one, a new request would name no more of them. */
    uint64_t passed_ms; /* When it last said "passed". */
    uint64_t beat_ms;   /* When its next heartbeat is due; UINT64_MAX: never. */
    bool is_strict;     /* It fails where it would pass events that it cannot show. */
    bool says_passed;   /* Lines "passed" move the cursor over the events that it leaves out. */
    bool has_passed;    /* Events that it does not show, since the last cursor that it has. */
    bool all;           /* Also show events that nodes write for themselves. */
    bool cursors;       /* In text, begin each line with its cursor. */
    bool senders;       /* In JSON, say which peer brought the event. */
    bool only_keyed;    /* Show only puts and deletes whose key begins with prefix. */
    char prefix[GOSSIP_VALUE_KEY_MAX + 1];
    size_t looked; /* Events that were looked at and not shown in this turn. */
    struct plain_columns columns;
};

/* ---- Where to begin. ---- */

/* Starts the next message of the notice. Returns false if the notice is full. */
static bool begin_notice(struct text *ret_notice)
{
    static const char more[] = "; and more that does not fit";

    if (ret_notice->size > NOTICE_MAX) {
        if (strcmp(ret_notice->data + ret_notice->size - strlen(more), more) != 0)
            text_add(ret_notice, more);
        return false;
    }
    if (ret_notice->size > 0)
        text_add(ret_notice, "; ");
    return true;
}

struct notice {
    const struct names *names;
    struct text *text;
};

/* A misfit_report; context is a struct notice. */
static void tell_misfit(void *context, enum misfit misfit, struct gossip_dot dot)
{
    const struct notice *notice = context;

    if (!begin_notice(notice->text))
        return;
    switch (misfit) {
    case MISFIT_AHEAD:
        text_print(notice->text,
                   "the cursor is past %s:%" PRIu64
                   ", which this node does not have yet. Events up to it are skipped",
                   names_get(notice->names, dot.author), dot.seq);
        break;
    case MISFIT_LOST:
    case MISFIT_OTHER:
        text_print(notice->text,
                   "the cursor is past %s:%" PRIu64
                   ", %s. All events of that author are shown again",
                   names_get(notice->names, dot.author), dot.seq,
                   misfit == MISFIT_LOST ? "which this node does not have: its store was set back"
                                         : "but this node has another event of that name");
        break;
    case MISFIT_UNKNOWN:
        text_print(notice->text,
                   "the cursor is past events of %" PRIu64 " author%s that this node does not "
                   "know. They are skipped when they arrive",
                   dot.seq, dot.seq == 1 ? "" : "s");
        break;
    case MISFIT_BASE:
        text_add(notice->text, "the cursor builds on events that this node does not hold. Events "
                               "of former authors are shown again");
        break;
    case MISFIT_FORKED:
        text_print(notice->text,
                   "a fork has cut off a put, which is not shown: its copy %s:%" PRIu64
                   " has no key",
                   names_get(notice->names, dot.author), dot.seq);
        break;
    case MISFIT_PRUNED:
        text_print(notice->text,
                   "events of %s up to %" PRIu64 " are pruned: no longer held here, and not shown",
                   names_get(notice->names, dot.author), dot.seq);
        break;
    }
}

/* Marks all events that were delivered up to dot, and dot itself, as passed. */
static int apply_dot(struct api_watch *watch, const struct subject *subject, struct gossip_dot dot)
{
    struct gossip_event event;
    int error = gossip_event_get(subject->gossip, dot, &event);

    return error < 0 ? error : host_reader_pass_until(watch->reader, event.delivery);
}

/* Starts the watch after the event or cursor in `after`. Returns false if it has
 * answered with an error. */
static bool place(struct api_watch *watch, const struct subject *subject, const char *after,
                  struct api_response *response, struct text *ret_notice)
{
    struct text explanation = {};
    struct token token = {};
    struct gossip_dot dot;
    int error;

    if (strcmp(after, "now") == 0) {
        error = host_reader_pass_until(watch->reader, gossip_last_delivery(subject->gossip));
    } else if (!token_is(after)) {
        if (!api_read_dot(subject, after, &dot, response))
            return false;
        error = apply_dot(watch, subject, dot);
        if (error == GOSSIP_ERR_NOT_FOUND || error == GOSSIP_ERR_PRUNED) {
            api_answer_absent(subject, dot, response);
            return false;
        }
    } else {
        error = token_read(gossip_identity_cluster(subject->identity), after, &token, &explanation);
        if (error == GOSSIP_ERR_INVALID || error == GOSSIP_ERR_FOREIGN) {
            api_answer_explained(
                response, 400, EXIT_USAGE, &explanation,
                "a cursor is copied whole, from a line of `gossip watch --json` or "
                "from `gossip clock --token`");
            return false;
        }
        if (error == GOSSIP_OK)
            error = reader_resume(watch->reader, &token, tell_misfit,
                                  &(struct notice){subject->names, ret_notice});
        token_clear(&token);
    }
    if (error < 0)
        api_answer_failure(response, error);
    return error == GOSSIP_OK;
}

/* Passes the events that are pruned, and names them. For a strict watch that is an error: PRUNED.
 */
static int find_start(struct api_watch *watch, const struct subject *subject,
                      struct text *ret_notice)
{
    int error = reader_find_start(watch->reader);

    if (error >= 0)
        error = reader_check(watch->reader);
    if (error == GOSSIP_ERR_PRUNED)
        error = host_reader_pass_floor(watch->reader, tell_misfit,
                                       &(struct notice){subject->names, ret_notice}) < 0
                    ? GOSSIP_ERR_NOMEM
                : watch->is_strict ? GOSSIP_ERR_PRUNED
                                   : GOSSIP_OK;
    if (error >= 0 && (!watch->all || watch->only_keyed))
        error = reader_find_lost_writes(watch->reader, watch->is_strict, tell_misfit,
                                        &(struct notice){subject->names, ret_notice}, &watch->told);
    if (error >= 0 && watch->is_strict && watch->told > 0)
        error = GOSSIP_ERR_PRUNED;
    watch->beyond = watch->is_strict ? 0 : gossip_last_delivery(subject->gossip);
    watch->stream.needs_from = host_reader_unread(watch->reader);
    return ret_notice->failed ? GOSSIP_ERR_NOMEM : error;
}

/* ---- The next event. ---- */

static int add_line(struct api_watch *watch, const struct gossip_event *event, const char *key,
                    struct text *ret_line)
{
    char *cursor = nullptr;
    int error = names_refresh(&watch->stream.names, watch->stream.api->options.gossip);

    if (error < 0)
        return error;
    if (!watch->stream.plain || watch->cursors) {
        cursor = host_reader_cursor(watch->reader);
        if (!cursor)
            return GOSSIP_ERR_NOMEM;
    }
    if (watch->stream.plain) {
        if (cursor)
            text_print(ret_line, "%s ", cursor);
        plain_event(watch->stream.names.names, event, key, &watch->columns, ret_line);
    } else {
        struct shown_sender from =
            watch->senders ? subject_sender(watch->stream.api->options.gossip, event->delivery)
                           : (struct shown_sender){};

        reader_identify(watch->reader);
        json_watched(watch->stream.names.names, event, host_reader_notes(watch->reader), cursor,
                     from, ret_line);
        text_add(ret_line, "\n");
    }
    free(cursor);
    return 1;
}

/* Else the reader would take events that are pruned, and never were for it, for a loss. */
static int add_passed(struct api_watch *watch, struct text *ret_line)
{
    char *cursor = host_reader_cursor(watch->reader);

    if (!cursor)
        return GOSSIP_ERR_NOMEM;
    json_word("passed", cursor, ret_line);
    text_add(ret_line, "\n");
    free(cursor);
    watch->has_passed = false;
    watch->passed_ms = now_ms();
    if (watch->beat_ms != UINT64_MAX)
        watch->stream.due_ms = watch->beat_ms = now_ms() + HEARTBEAT_MS;
    return 1;
}

/* Whether it watches keys, and values have changed without an event. */
static bool has_missed_change(const struct api_stream *stream)
{
    const struct api_watch *watch = (const struct api_watch *)stream;

    return watch->only_keyed && watch->revision != values_revision(stream->api->options.gossip);
}

/* Ends a watch that has missed something, with a last line that says so. */
static int overtake(struct api_stream *stream, struct text *ret_line)
{
    struct api_watch *watch = (struct api_watch *)stream;

    if (watch->left == 0)
        return 0;
    watch->left = 0;
    json_error(
        "pruned",
        has_missed_change(stream) && reader_check(watch->reader) >= 0 ? API_CHANGED
            ", by a cut or a floor; read them again, or use `gossip view`"
        : reader_is_at_lost_write(watch->reader)
            ? "a fork has cut off a put before this watch had it; watch again from your cursor"
            : "events were pruned before this watch had them, by peers or by --store-max; read "
              "your values again, "
              "and watch again from your cursor",
        0, ret_line);
    text_add(ret_line, "\n");
    return 1;
}

static bool is_mark_due(const struct api_watch *watch)
{
    return watch->mark != 0 && watch->stream.needs_from >= watch->mark;
}

static int add_mark(struct api_watch *watch, struct text *ret_line)
{
    if (watch->has_passed)
        return add_passed(watch, ret_line);
    json_yes("current", ret_line);
    text_add(ret_line, "\n");
    watch->mark = 0;
    return 1;
}

/* Passes the events of other keys. Returns as reader_skip(). */
static int skip(struct api_watch *watch)
{
    uint64_t unread = host_reader_unread(watch->reader);
    uint64_t until = watch->mark != 0 ? watch->mark - 1
                                      : gossip_last_delivery(watch->stream.api->options.gossip);
    int result = watch->only_keyed ? reader_skip(watch->reader, watch->prefix, until) : SKIPPED_ALL;

    if (host_reader_unread(watch->reader) != unread)
        watch->has_passed = watch->says_passed;
    return result;
}

static bool is_ready(struct api_stream *stream)
{
    struct api_watch *watch = (struct api_watch *)stream;
    struct gossip *gossip = stream->api->options.gossip;

    if (watch->left == 0 || watch->mark != 0 || skip(watch) != SKIPPED_ALL ||
        host_reader_unread(watch->reader) <= gossip_last_delivery(gossip))
        return true;
    /* Pruning waits until such a watch has sent its new cursor. A store's limit would not wait.
     */
    if (!watch->has_passed)
        stream->needs_from = host_reader_unread(watch->reader);
    else if (!watch->only_keyed || gossip_limit_pruned_until(gossip) > 0)
        return true;
    else
        stream->due_ms = watch->passed_ms + PASSED_PAUSE_MS;
    return stream->due_ms <= now_ms();
}

/* A missed write ends the stream, so that the next request can name it or fail. A watch of all
 * events shows the copy instead. */
static int step(struct api_watch *watch, struct gossip_event *ret_event)
{
    int found = reader_step(watch->reader, ret_event);

    if (reader_is_at_lost_write(watch->reader) &&
        ((watch->all && !watch->only_keyed) || ret_event->delivery <= watch->told ||
         ret_event->delivery <= watch->beyond))
        return gossip_reader_accept_loss(watch->reader);
    return found;
}

/* Names the line of the next event, and copies it if another watch has made it. Returns 1 if so,
 * else 0. name stays as it is if the line cannot be shared. */
static int add_shared(struct api_watch *watch, struct writer *basis, struct line_name *name,
                      struct text *ret_line)
{
    struct api_stream *stream = &watch->stream;
    const char *shared;
    size_t size;
    int error;

    write_fixed(basis, watch->revision, 8);
    if (stream->plain || watch->senders || !shared_lines_are_wanted(stream->api) ||
        !reader_write_basis(watch->reader, basis))
        return 0;
    *name = (struct line_name){watch->all ? LINE_OF_WATCH_OF_ALL : LINE_OF_WATCH,
                               host_reader_unread(watch->reader), 0, basis->data, basis->size};
    error = names_refresh(&stream->names, stream->api->options.gossip);
    if (error < 0 || !(shared = shared_lines_find(stream, name, &size)))
        return error;
    text_add_bytes(ret_line, shared, size);
    reader_pass_own(watch->reader);
    stream->needs_from = host_reader_unread(watch->reader);
    return 1;
}

static int count_line(struct api_watch *watch, int result)
{
    watch->has_passed = false;
    watch->beyond = 0;
    watch->left--;
    return result;
}

static int next_event(struct api_stream *stream, struct text *ret_line)
{
    struct api_watch *watch = (struct api_watch *)stream;
    size_t start = ret_line->size;
    uint8_t basis[BASIS_MAX];
    struct gossip_event event;

    stream->due_ms = watch->beat_ms;
    if (watch->left == 0)
        return 0;
    if (stream->api->ends)
        return watch->has_passed ? add_passed(watch, ret_line) : 0;
    for (; watch->looked < LOOK_AT_ONCE; watch->looked++) {
        const char *key = host_reader_notes(watch->reader)->key;
        struct line_name name = {.basis = nullptr};
        int found = skip(watch);

        stream->needs_from = host_reader_unread(watch->reader);
        if (found < 0)
            return found;
        if (found == SKIPPED_SOME)
            break;
        if (found == SKIPPED_TO_OWN &&
            (found = add_shared(watch, &(struct writer){basis, sizeof(basis), 0, false}, &name,
                                ret_line)) != 0)
            return count_line(watch, found);
        if (is_mark_due(watch))
            return add_mark(watch, ret_line);
        found = step(watch, &event);
        stream->needs_from = host_reader_unread(watch->reader);
        if (reader_is_at_lost_write(watch->reader) && watch->has_passed)
            return add_passed(watch, ret_line);
        if (found == GOSSIP_ERR_PRUNED)
            return overtake(stream, ret_line);
        if (found == 0 && watch->mark != 0)
            return add_mark(watch, ret_line);
        if (found == 0 && (watch->has_passed || stream->due_ms <= now_ms()))
            return add_passed(watch, ret_line);
        if (found <= 0)
            return found < 0 ? found : API_STREAM_WAITS;
        watch->has_passed = watch->says_passed;
        if (found == READER_PASSED ||
            (!watch->all &&
             (!log_is_published(&event) || host_reader_notes(watch->reader)->is_void)) ||
            (watch->only_keyed &&
             (!*key || strncmp(key, watch->prefix, strlen(watch->prefix)) != 0)))
            continue;
        found = add_line(watch, &event, *key ? key : nullptr, ret_line);
        if (found > 0 && name.basis && !ret_line->failed)
            shared_lines_add(stream, &name, ret_line->data + start, ret_line->size - start);
        return count_line(watch, found);
    }
    watch->looked = 0;
    return API_STREAM_AGAIN;
}

static void clear(struct api_stream *stream)
{
    gossip_reader_close(((struct api_watch *)stream)->reader);
}

void api_handle_watch(struct api *api, const struct subject *subject,
                      const struct api_request *request, struct api_response *response)
{
    static const struct api_stream_kind kind = {
        sizeof(struct api_watch), next_event, clear, is_ready, has_missed_change, overtake};
    struct text notice = {};
    struct text after = {};
    struct api_watch *watch;
    char *now = nullptr;
    const char *prefix;
    int error;

    if (!api_has_room(api, request, WATCHER_STREAM, response) ||
        !api_read_prefix(request, "key", &prefix, response) ||
        !api_read_token(request, "after", &after, response) ||
        !(watch = api_stream_open(api, request, &kind, response))) {
        text_clear(&after);
        return;
    }
    watch->revision = values_revision(subject->gossip);
    watch->left = api_number(request, "count", UINT64_MAX);
    watch->mark = api_is_set(request, "current") ? gossip_last_delivery(subject->gossip) + 1 : 0;
    watch->only_keyed = prefix != nullptr;
    watch->is_strict = api_argument(request, "strict")
                           ? api_is_set(request, "strict")
                           : after.size > 0 && strcmp(after.data, "now") != 0;
    watch->says_passed = api_is_set(request, "strict") || api_is_set(request, "passed");
    if (api_is_set(request, "heartbeat"))
        watch->stream.due_ms = now_ms() + HEARTBEAT_MS;
    watch->beat_ms = watch->stream.due_ms;
    watch->all = api_is_set(request, "all");
    watch->senders = api_is_set(request, "senders");
    watch->cursors = api_is_set(request, "cursors");
    plain_columns(subject, &watch->columns);
    if (prefix)
        memcpy(watch->prefix, prefix, strlen(prefix) + 1);
    error = reader_create(subject->gossip, &watch->reader);
    if (error >= 0 && request->put_off_at && after.size > 0 && strcmp(after.data, "now") == 0)
        error = host_cursor_now(subject->gossip, *request->put_off_at, &now);
    if (error >= 0 &&
        (after.size == 0 || place(watch, subject, now ? now : after.data, response, &notice)))
        error = find_start(watch, subject, &notice);
    if (error == GOSSIP_ERR_PRUNED)
        api_answer_explained(
            response, 410, EXIT_MISSED, &notice,
            "rebuild what depends on them, and go on once with --accept-loss, or strict=0");
    api_answer_stream(&watch->stream, error, request->plain ? API_TEXT : API_LINES, response);
    if (response->stream)
        response->notice = notice;
    else
        text_clear(&notice);
    text_clear(&after);
    free(now);
}
