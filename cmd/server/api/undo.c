/* GET /v1/undo: a line for each key that a range of events has written. It changes nothing. */
#include "cmd/server/api/stream.h"

#include <string.h>

#include "cmd/base/json_writer.h"
#include "cmd/server/answers/json.h"
#include "gossip/library/reads/undo.h"

#define USE_BACKUP "read the old values with `gossip view --backup FILE`"

struct undo_stream {
    struct api_stream stream;
    struct undo *undo;
    bool is_brief;
    size_t looked; /* Steps in this turn. */
};

static const struct {
    const char *action;
    const char *reason;
    const char *why;
} verdicts[UNDO_VERDICTS] = {
    [UNDO_PUT] = {"put"},
    [UNDO_DELETE] = {"delete"},
    [UNDO_REPLACED] = {"skip", "replaced", "replaced"},
    [UNDO_SAME] = {"skip", "same", "it is as it was before"},
    [UNDO_CHANGED] = {"refuse", "changed", "it was also changed outside of this range"},
    [UNDO_HIDDEN] = {"refuse", "fork", "a fork may hide its old value; look in a backup"},
    [UNDO_CONFLICT] = {"refuse", "conflict", "it had more than 64 values"},
    [UNDO_EXPIRING] = {"refuse", "ttl", "its old value had a ttl"},
    [UNDO_COUNTER] = {"refuse", "counter", "it is a total of a counter; add the opposite amount"},
    [UNDO_UNKNOWN] = {"refuse", "unknown",
                      "it is unknown here whether it had a value; try another node"},
};

static const struct api_fault obstacles[] = {
    [UNDO_MISSING] = {404, EXIT_NO, "the last event of the range is not here",
                      "check its name with `gossip clock`, or ask again when it has arrived"},
    [UNDO_CONTESTED] = {409, EXIT_NO,
                        "events of the range no longer count, after a fork or an eviction",
                        "find their copies with `gossip get --history KEY`, or " USE_BACKUP},
    [UNDO_PRUNED] = {410, EXIT_NO, "events of the range are pruned here",
                     "try a node that keeps more events, or " USE_BACKUP},
    [UNDO_FORKED] = {409, EXIT_NO, "a fork may hide the old values from this node",
                     "if another node wrote the range, try there; or " USE_BACKUP},
};

/* Adds the values as a list. Notes the newest put or delete in *newest. */
static int put_values(struct text *line, const char *field, const struct names *names,
                      struct gossip_values *values, struct gossip_dot *newest)
{
    struct gossip_value value = {.size = sizeof(value)};
    int found;

    json_open_list(line, field);
    while ((found = gossip_values_next(values, &value)) > 0) {
        if (newest->seq == 0)
            *newest = value.dot;
        if (!value.data)
            continue;
        json_open_value(line, nullptr, names, &value);
        json_close(line);
    }
    json_close_list(line);
    return found;
}

static int add_step(const struct undo_stream *undo, const struct undo_step *step, struct text *line)
{
    const struct names *names = undo->stream.names.names;
    const char *reason = verdicts[step->verdict].reason;
    struct gossip_dot newest = {};
    struct text why = {};
    int error = GOSSIP_OK;

    json_open(line, nullptr);
    json_put_string(line, "key", step->key);
    json_put_string(line, "action", verdicts[step->verdict].action);
    if (reason || step->same.seq > 0 || !undo->is_brief)
        error = put_values(line, "now", names, step->now, &newest);
    if (step->old && error >= 0)
        error = put_values(line, "old", names, step->old, &newest);
    if (reason) {
        text_add(&why, verdicts[step->verdict].why);
        if (step->verdict == UNDO_REPLACED && newest.seq > 0) {
            text_add(&why, " by ");
            names_add_dot(names, newest, &why);
        }
        json_put_string(line, "reason", reason);
        json_put_text(line, "why", &why);
    }
    if (step->same.seq > 0) {
        struct text same = {};

        names_add_dot(names, step->same, &same);
        json_put_text(line, "same_as", &same);
    }
    if (step->is_absent && undo->is_brief && !reason)
        json_put_flag(line, "absent", true);
    json_put_string(line, "context", gossip_values_context(step->now));
    json_close_line(line);
    return error < 0 ? error : 1;
}

static int next_key(struct api_stream *stream, struct text *ret_line)
{
    struct undo_stream *undo = (struct undo_stream *)stream;

    while (undo->looked++ < LOOK_AT_ONCE) {
        struct undo_step step;
        int found = undo_next(undo->undo, &step);

        if (found == GOSSIP_ERR_INDEXING)
            break;
        if (found <= 0)
            return found;
        if (step.key)
            return add_step(undo, &step, ret_line);
    }
    undo->looked = 0;
    return API_STREAM_AGAIN;
}

static void clear(struct api_stream *stream)
{
    undo_close(((struct undo_stream *)stream)->undo);
}

static bool refuse_range(struct api_response *response)
{
    return api_refuse(response, "a range names two events of one author, the earlier one first",
                      "write one such as n1:41..n1:153");
}

/* Returns false if it has answered with an error. */
static bool read_range(const struct subject *subject, const char *text,
                       struct undo_range *ret_range, struct api_response *response)
{
    const char *dots = strstr(text + strcspn(text, ":"), ".."); /* A name may have dots too. */
    struct gossip_dot first = {};
    struct gossip_dot last = {};
    struct text start = {};
    bool is_read;

    if (dots && strchr(dots, ':') != strrchr(dots, ':'))
        return refuse_range(response);
    text_print(&start, "%.*s", (int)(dots ? (size_t)(dots - text) : strlen(text)), text);
    if (start.failed)
        api_answer_failure(response, GOSSIP_ERR_NOMEM);
    is_read = !start.failed && api_read_dot(subject, start.data, &first, response) &&
              api_read_dot(subject, dots ? dots + 2 : text, &last, response);
    text_clear(&start);
    if (!is_read)
        return false;
    if (first.author != last.author || first.seq > last.seq || first.seq == 0)
        return refuse_range(response);
    *ret_range = (struct undo_range){first.author, first.seq, last.seq};
    return true;
}

void api_handle_undo(struct api *api, const struct subject *subject,
                     const struct api_request *request, struct api_response *response)
{
    static const struct api_stream_kind kind = {sizeof(struct undo_stream), .next = next_key,
                                                .clear = clear};
    struct undo_stream *undo;
    struct undo_range range = {};
    const char *prefix;
    int result;

    if (!read_range(subject, api_argument(request, "range"), &range, response) ||
        !api_read_prefix(request, "key", &prefix, response) || !api_has_index(api, response))
        return;
    undo = api_stream_open(api, request, &kind, response);
    if (!undo)
        return;
    undo->is_brief = api_is_set(request, "brief");
    result = names_refresh(&undo->stream.names, subject->gossip);
    if (result >= 0)
        result = undo_open(subject->gossip, range, prefix ? prefix : "", &undo->undo);
    if (result > UNDO_POSSIBLE)
        api_answer_fault(response, obstacles[result]);
    if (result == UNDO_POSSIBLE && undo_may_lack(undo->undo))
        text_add(&response->notice, "this node may lack old values, so undo deletes no key here, "
                                    "and an old value may be only one of a former conflict");
    api_answer_stream(&undo->stream, result, API_LINES, response);
}
