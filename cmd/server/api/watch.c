#include "cmd/server/api/watch.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/answers/json.h"
#include "cmd/answers/log_filter.h"
#include "cmd/answers/names.h"
#include "cmd/answers/plain.h"
#include "cmd/args/token.h"
#include "cmd/base/json_writer.h"
#include "cmd/server/api/state.h"
#include "gossip/library/host.h"

/* Events to look at in one turn, a few milliseconds' work. Then other requests are served. */
enum { LOOK_AT_ONCE = 256 };

/* A notice is an HTTP header, so it must be short. Past this size it only
 * says that there is more. */
enum { NOTICE_MAX = 400 };

struct api_watch {
    struct api *api;
    enum api_asker asker;
    struct gossip_reader *reader;
    uint64_t revision; /* Of the values, at the opening. */
    uint64_t left;     /* Events still to show. */
    bool plain;
    bool is_strict;
    bool has_passed; /* Events that it does not show, since the last cursor that it has. */
    bool all;        /* Also show events that nodes write for themselves. */
    bool cursors;    /* In text, begin each line with its cursor. */
    bool senders;    /* In JSON, say which peer brought the event. */
    bool only_keyed; /* Show only puts and deletes whose key begins with prefix. */
    char prefix[GOSSIP_VALUE_KEY_MAX + 1];
    size_t looked; /* Events that were looked at and not shown in this turn. */
    struct names_cache names;
    struct plain_columns columns;
};

void api_watch_close(struct api_watch *watch)
{
    if (!watch)
        return;
    watch->api->watchers[watch->asker]--;
    names_destroy(watch->names.names);
    gossip_reader_close(watch->reader);
    free(watch);
}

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

/* A progress_report; context is a struct notice. */
static void tell_misfit(void *context, enum misfit misfit, struct gossip_dot dot)
{
    const struct notice *notice = context;

    if (!begin_notice(notice->text))
        return;
    switch (misfit) {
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
                   "know. They are shown again when they arrive",
                   dot.seq, dot.seq == 1 ? "" : "s");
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
    struct text explanation = {0};
    struct token token = {0};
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
            if (explanation.failed)
                api_answer_failure(response, GOSSIP_ERR_NOMEM);
            else
                api_answer_error(
                    response, 400, EXIT_USAGE, explanation.data,
                    "a cursor is copied whole, from a line of `gossip watch --json` or "
                    "from `gossip clock --token`");
            text_clear(&explanation);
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
    return ret_notice->failed ? GOSSIP_ERR_NOMEM : error;
}

struct api_watch *api_watch_open(struct api *api, const struct subject *subject,
                                 const struct api_request *request, struct api_response *response,
                                 struct text *ret_notice)
{
    struct text after = {0};
    struct api_watch *watch;
    bool is_placed = true;
    const char *prefix;
    int error;

    if (!api_read_prefix(request, "key", &prefix, response) ||
        !api_read_token(request, "after", &after, response)) {
        text_clear(&after);
        return NULL;
    }
    watch = malloc(sizeof(*watch));
    if (!watch) {
        text_clear(&after);
        api_answer_failure(response, GOSSIP_ERR_NOMEM);
        return NULL;
    }
    *watch = (struct api_watch){.api = api,
                                .asker = api->asker,
                                .revision = values_revision(subject->gossip),
                                .left = api_number(request, "count", UINT64_MAX),
                                .only_keyed = prefix != NULL,
                                .plain = request->plain,
                                .is_strict = api_is_set(request, "strict"),
                                .all = api_is_set(request, "all"),
                                .names.shows_all = api_is_set(request, "full"),
                                .senders = api_is_set(request, "senders"),
                                .cursors = api_is_set(request, "cursors")};
    api->watchers[watch->asker]++;
    plain_columns(subject, &watch->columns);
    if (prefix)
        memcpy(watch->prefix, prefix, strlen(prefix) + 1);
    error = reader_create(subject->gossip, &watch->reader);
    if (error >= 0 && after.size > 0)
        is_placed = place(watch, subject, after.data, response, ret_notice);
    text_clear(&after);
    if (error >= 0 && is_placed)
        error = find_start(watch, subject, ret_notice);
    if (error == GOSSIP_ERR_PRUNED)
        api_answer_error(response, 410, EXIT_MISSED, ret_notice->data,
                         "rebuild what depends on them, and go on once without --strict");
    else if (error < 0)
        api_answer_failure(response, error);
    if (error >= 0 && is_placed)
        return watch;
    api_watch_close(watch);
    return NULL;
}

/* ---- The next event. ---- */

static int add_line(struct api_watch *watch, const struct gossip_event *event, const char *key,
                    struct text *ret_line)
{
    char *cursor = NULL;
    int error = names_refresh(&watch->names, watch->api->options.gossip);

    if (error < 0)
        return error;
    if (!watch->plain || watch->cursors) {
        cursor = host_reader_cursor(watch->reader);
        if (!cursor)
            return GOSSIP_ERR_NOMEM;
    }
    if (watch->plain) {
        if (cursor)
            text_print(ret_line, "%s ", cursor);
        plain_event(watch->names.names, event, key, &watch->columns, ret_line);
    } else {
        struct sender_view from = watch->senders
                                      ? view_sender(watch->api->options.gossip, event->delivery)
                                      : (struct sender_view){0};

        reader_identify(watch->reader);
        json_watched(watch->names.names, event, host_reader_notes(watch->reader), cursor, from,
                     ret_line);
        text_add(ret_line, "\n");
    }
    free(cursor);
    return ret_line->failed ? GOSSIP_ERR_NOMEM : GOSSIP_OK;
}

/* Else the reader would take events that are pruned, and never were for it, for a loss. */
static int add_passed(struct api_watch *watch, struct text *ret_line)
{
    char *cursor = host_reader_cursor(watch->reader);

    if (!cursor)
        return GOSSIP_ERR_NOMEM;
    json_open(ret_line, NULL);
    json_put_string(ret_line, "passed", cursor);
    json_close(ret_line);
    text_add(ret_line, "\n");
    free(cursor);
    watch->has_passed = false;
    return ret_line->failed ? GOSSIP_ERR_NOMEM : 1;
}

uint64_t api_watch_unread(const struct api_watch *watch)
{
    return host_reader_unread(watch->reader);
}

bool api_watch_has_missed_change(const struct api_watch *watch)
{
    return watch->only_keyed && watch->revision != values_revision(watch->api->options.gossip);
}

int api_watch_overtake(struct api_watch *watch, struct text *ret_line)
{
    if (watch->left == 0)
        return 0;
    watch->left = 0;
    json_error(
        "pruned",
        api_watch_has_missed_change(watch) && reader_check(watch->reader) >= 0
            ? API_CHANGED ", by a cut or a floor; read them again, or use `gossip view`"
            : "events were pruned before this watch had them, by peers or by --store-max; read "
              "your values again, "
              "and watch again from your cursor",
        ret_line);
    text_add(ret_line, "\n");
    return ret_line->failed ? GOSSIP_ERR_NOMEM : 1;
}

bool api_watch_is_ready(const struct api_watch *watch)
{
    return watch->left == 0 || watch->has_passed || watch->api->ends || watch->api->failed < 0 ||
           host_reader_unread(watch->reader) <= gossip_last_delivery(watch->api->options.gossip);
}

int api_watch_next(struct api_watch *watch, struct text *ret_line)
{
    struct gossip_event event;

    if (watch->left == 0 || watch->api->ends)
        return 0;
    for (; watch->looked < LOOK_AT_ONCE; watch->looked++) {
        const char *key = host_reader_notes(watch->reader)->key;
        int found = reader_step(watch->reader, &event);

        if (found == GOSSIP_ERR_PRUNED)
            return api_watch_overtake(watch, ret_line);
        if (found == 0 && watch->has_passed)
            return add_passed(watch, ret_line);
        if (found <= 0)
            return found < 0 ? found : API_STREAM_WAITS;
        watch->has_passed = watch->is_strict;
        if (found == READER_PASSED || (!watch->all && !log_is_published(&event)) ||
            (watch->only_keyed &&
             (!*key || strncmp(key, watch->prefix, strlen(watch->prefix)) != 0)))
            continue;
        found = add_line(watch, &event, *key ? key : NULL, ret_line);
        watch->has_passed = false;
        watch->left--;
        return found < 0 ? found : 1;
    }
    watch->looked = 0;
    return API_STREAM_AGAIN;
}
