/* GET /v1/export: an archive, block by block. */
#include "cmd/server/api/stream.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "gossip/format/archive.h"

struct export_stream {
    struct api_stream stream;
    struct gossip_export *archive;
};

static int next_block(struct api_stream *stream, struct text *ret_block)
{
    const uint8_t *bytes;
    size_t size;
    int result = gossip_export_next(((struct export_stream *)stream)->archive, &bytes, &size);

    if (result > 0)
        text_add_bytes(ret_block, bytes, size);
    return result;
}

static uint64_t first_kept(const struct api_stream *stream)
{
    return stream->needs_from;
}

static void clear(struct api_stream *stream)
{
    gossip_export_close(((struct export_stream *)stream)->archive);
}

static void note_export(const struct api *api, bool is_whole, struct text *ret_notice)
{
    struct gossip_floor floor = api_floor(api);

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

static int open_archive(const struct subject *subject, const char *name,
                        struct gossip_export **ret_archive, struct api_response *response)
{
    uint32_t *authors = malloc((names_count(subject->names) + 1) * sizeof(*authors));
    size_t count = 0;
    int error = GOSSIP_ERR_NOMEM;

    if (!name)
        error = gossip_export_open(subject->gossip, GOSSIP_ALL_AUTHORS, ret_archive);
    else if (authors && api_read_node(subject, name, strlen(name), authors, &count, response))
        error = archive_export(subject->gossip, authors, count, ret_archive);
    free(authors);
    return error;
}

void api_handle_export(struct api *api, const struct subject *subject,
                       const struct api_request *request, struct api_response *response)
{
    static const struct api_stream_kind kind = {sizeof(struct export_stream), .next = next_block,
                                                .clear = clear, .first_kept = first_kept};
    const char *name = api_argument(request, "author");
    struct export_stream *out = api_stream_open(api, request, &kind, response);

    if (out)
        api_answer_stream(&out->stream, open_archive(subject, name, &out->archive, response),
                          API_BYTES, response);
    if (!out || !response->stream)
        return;
    note_export(api, name == nullptr, &response->notice);
}
