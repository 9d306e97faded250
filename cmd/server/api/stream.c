#include "cmd/server/api/stream.h"

#include <stdlib.h>
#include <string.h>

#include "cmd/base/now.h"
#include "cmd/server/api/shared_lines.h"
#include "gossip/library/reads/reader_steps.h"

/* A stream of another user holds pruning back for so long after it was last read, and has so long
 * to catch up with the events of one moment. */
constexpr int STALLED_MS = 60000;
constexpr int LATE_MS = 120000;

/* A stream may keep the others of its socket waiting for so long after it was last read. */
constexpr int UNREAD_MS = 10000;

static struct share *share_of(const struct api_stream *stream)
{
    return &stream->api->shares[stream->asker];
}

static void drop_part(struct api_stream *stream)
{
    if (stream->part.size > SHARE_BYTES_SMALL)
        text_clear(&stream->part);
    share_of(stream)->bytes -= stream->held;
    stream->held = stream->offset = stream->part.size = 0;
}

/* Whether it must make no further line until others have read theirs. */
static bool is_held_back(const struct api_stream *stream)
{
    return share_of(stream)->bytes >= SHARE_BYTES_MAX && !stream->is_verb && !stream->ended &&
           stream->part.size == 0 && !stream->api->ends;
}

void api_cut_unread(struct api *api, const struct share *share)
{
    for (struct api_stream *stream = api->streams; stream; stream = stream->next) {
        if (share_of(stream) != share || share->bytes < SHARE_BYTES_MAX || stream->held == 0 ||
            now_ms() - stream->read_ms < UNREAD_MS)
            continue;
        drop_part(stream);
        stream->ended = true;
        stream->error = GOSSIP_ERR_LIMIT;
    }
}

struct gossip_floor api_floor(const struct api *api)
{
    struct gossip_floor floor = {.size = sizeof(floor)};

    return gossip_floor(api->options.gossip, &floor) < 0 ? (struct gossip_floor){} : floor;
}

void *api_stream_open(struct api *api, const struct api_request *request,
                      const struct api_stream_kind *kind, struct api_response *response)
{
    struct api_stream *stream = calloc(1, kind->size);

    if (!stream) {
        api_answer_failure(response, GOSSIP_ERR_NOMEM);
        return nullptr;
    }
    *stream = (struct api_stream){.api = api,
                                  .plain = request->plain,
                                  .names.shows_all = api_is_set(request, "full"),
                                  .names.folding = api_folding(request),
                                  .needs_from = 1,
                                  .due_ms = UINT64_MAX,
                                  .kind = kind,
                                  .next = api->streams,
                                  .asker = api->asker,
                                  .is_verb = request->is_verb};
    api->streams = stream;
    if (kind->is_ready)
        stream->group = watchers_enter(api, request, WATCHER_STREAM);
    return stream;
}

void api_answer_stream(struct api_stream *stream, int error, const char *type,
                       struct api_response *response)
{
    if (error < 0 && response->status == 0)
        api_answer_failure(response, error);
    if (response->status != 0) {
        api_stream_close(stream);
        return;
    }
    stream->floors_taken = api_floor(stream->api).taken;
    stream->forced = gossip_limit_pruned_until(stream->api->options.gossip);
    stream->read_ms = stream->goal_ms = now_ms();
    stream->goal = gossip_last_delivery(stream->api->options.gossip);
    response->stream = stream;
    api_answer_as(response, type);
}

void api_stream_close(struct api_stream *stream)
{
    struct api_stream **link;

    if (!stream)
        return;
    for (link = &stream->api->streams; *link != stream;)
        link = &(*link)->next;
    *link = stream->next;
    if (!shared_lines_are_wanted(stream->api))
        shared_lines_clear(stream->api);
    watchers_leave(stream->group);
    stream->kind->clear(stream);
    names_destroy(stream->names.names);
    drop_part(stream);
    text_clear(&stream->part);
    free(stream);
}

void api_stream_set_process(struct api_stream *stream, int process)
{
    stream->process = process;
}

static uint64_t first_needed(const struct api_stream *stream)
{
    return stream->kind->first_kept ? stream->kind->first_kept(stream) : stream->needs_from;
}

static bool is_late(const struct api_stream *stream)
{
    return stream->asker != API_OPERATOR && first_needed(stream) <= stream->goal &&
           now_ms() - stream->goal_ms >= LATE_MS;
}

static bool is_stalled(const struct api_stream *stream)
{
    return is_late(stream) ||
           (stream->asker != API_OPERATOR && now_ms() - stream->read_ms >= STALLED_MS);
}

static bool is_held_up(const struct shown_pruning *pruning)
{
    return pruning->kept == GOSSIP_KEPT_UNREAD || pruning->kept == GOSSIP_KEPT_BUSY;
}

uint64_t api_first_unread(const struct api *api)
{
    uint64_t first = host_first_unread(api->options.gossip);

    for (const struct api_stream *stream = api->streams; stream; stream = stream->next)
        if (!stream->ended && stream->needs_from < first && !is_stalled(stream))
            first = stream->needs_from;
    return first;
}

int api_slowest_reader(const struct api *api)
{
    uint64_t first = api_first_unread(api);

    for (const struct api_stream *stream = api->streams; stream; stream = stream->next)
        if (!stream->ended && first_needed(stream) == first)
            return stream->process;
    return host_first_unread(api->options.gossip) == UINT64_MAX ? 0 : -1;
}

/* The node's own pruning waits for streams. Its limit does not, nor does taking a peer's floor. */
static bool is_overtaken(const struct api_stream *stream)
{
    uint64_t forced = gossip_limit_pruned_until(stream->api->options.gossip);

    /* The library lets go only when such a stream is no longer read. */
    if (stream->kind->first_kept && is_late(stream) &&
        (is_held_up(&stream->api->pruner.keeping) || is_held_up(&stream->api->prune.pruning)))
        return true;
    if (stream->needs_from == UINT64_MAX)
        return false;
    if (api_floor(stream->api).taken > stream->floors_taken ||
        (forced > stream->forced && forced >= stream->needs_from))
        return true;
    if (stream->kind->has_missed)
        return stream->kind->has_missed(stream);
    return is_stalled(stream) && api_floor(stream->api).events > stream->pruned;
}

/* Makes the next part. */
static int next_part(struct api_stream *stream, bool was_overtaken)
{
    int result = GOSSIP_ERR_PRUNED;

    if (is_held_back(stream))
        return API_STREAM_WAITS;
    if (stream->is_array)
        text_add(&stream->part, stream->has_items ? "," : "[");
    if (!was_overtaken)
        result = stream->kind->next(stream, &stream->part);
    else if (stream->kind->overtake)
        result = stream->kind->overtake(stream, &stream->part);
    if (result <= 0)
        stream->part.size = 0; /* Without memory, it has only a part of the line. */
    if (result == 0 && stream->is_array) {
        text_add(&stream->part, stream->has_items ? "]\n" : "[]\n");
        stream->ended = true;
        result = 1;
    }
    if (result <= 0 || stream->part.failed)
        return result <= 0 ? result : GOSSIP_ERR_NOMEM;
    stream->has_items = true;
    /* A verb may wait for a pager, so it is never broken off, and must keep nobody waiting. */
    if (stream->part.size > SHARE_BYTES_SMALL && !stream->is_verb)
        stream->held = stream->part.size;
    share_of(stream)->bytes += stream->held;
    share_of(stream)->full[SHARE_BYTES] +=
        stream->held > 0 && share_of(stream)->bytes >= SHARE_BYTES_MAX;
    return result;
}

int api_stream_read(struct api_stream *stream, void *buffer, size_t capacity)
{
    bool was_overtaken = is_overtaken(stream);
    char *out = buffer;
    size_t size = 0;

    if (first_needed(stream) > stream->goal) {
        stream->goal = gossip_last_delivery(stream->api->options.gossip);
        stream->goal_ms = now_ms();
    }
    if (!was_overtaken) {
        stream->read_ms = now_ms();
        stream->pruned = api_floor(stream->api).events;
    }
    while (size < capacity) {
        size_t left = stream->part.size - stream->offset;
        size_t count = left < capacity - size ? left : capacity - size;

        if (left == 0) {
            int result;

            drop_part(stream);
            result = stream->ended ? stream->error : next_part(stream, was_overtaken);
            if (result == API_STREAM_AGAIN || result == API_STREAM_WAITS)
                return size > 0 ? (int)size : result;
            if (result <= 0) {
                stream->ended = true;
                stream->error = result;
                stream->part.size = 0;
                /* First hand out what is in the buffer already. */
                return size > 0 ? (int)size : stream->error;
            }
            continue;
        }
        memcpy(out + size, stream->part.data + stream->offset, count);
        stream->offset += count;
        size += count;
    }
    return (int)size;
}

bool api_stream_is_ready(struct api_stream *stream)
{
    if (is_held_back(stream))
        return false;
    return stream->ended || stream->offset < stream->part.size || !stream->kind->is_ready ||
           stream->api->ends || stream->api->failed < 0 || stream->kind->is_ready(stream) ||
           is_overtaken(stream);
}

uint64_t api_stream_due_ms(const struct api_stream *stream)
{
    return is_held_back(stream) ? UINT64_MAX : stream->due_ms;
}
