#include "cmd/server/api/shared_lines.h"

#include <stdlib.h>
#include <string.h>

constexpr int PLACES = 4096;
constexpr int FORMS = 8;
constexpr int BYTES_MAX = 2 << 20;

struct shared_line {
    struct line_name name;    /* Without its pointer, */
    struct names_cache names; /* and so is this. */
    bool plain;
    size_t size;
    char bytes[]; /* The basis, and then the line. */
};

struct shared_lines {
    struct shared_line *items[PLACES];
    size_t bytes;
};

bool shared_lines_are_wanted(const struct api *api)
{
    return api->streams && api->streams->next;
}

/* Each form of an event's line has its own place, so that different clients can be served. */
static size_t place_of(const struct api_stream *stream, const struct line_name *name)
{
    return (
        size_t)((name->delivery + (2 * (uint64_t)name->kind + stream->plain) * (PLACES / FORMS)) %
                PLACES);
}

static void drop(struct shared_lines *lines, size_t place)
{
    struct shared_line *line = lines->items[place];

    if (!line)
        return;
    lines->bytes -= line->name.basis_size + line->size;
    free(line);
    lines->items[place] = nullptr;
}

void shared_lines_clear(struct api *api)
{
    for (size_t i = 0; api->shared_lines && i < PLACES; i++)
        drop(api->shared_lines, i);
    free(api->shared_lines);
    api->shared_lines = nullptr;
}

static bool have_same_names(const struct names_cache *a, const struct names_cache *b)
{
    return a->shows_all == b->shows_all && a->authors == b->authors && a->records == b->records &&
           a->revision == b->revision && a->folding == b->folding;
}

const char *shared_lines_find(const struct api_stream *stream, const struct line_name *name,
                              size_t *ret_size)
{
    const struct shared_lines *lines = stream->api->shared_lines;
    const struct shared_line *line = lines ? lines->items[place_of(stream, name)] : nullptr;

    if (!line || line->name.delivery != name->delivery || line->name.kind != name->kind ||
        line->name.end < name->end || line->plain != stream->plain ||
        !have_same_names(&line->names, &stream->names) ||
        line->name.basis_size != name->basis_size ||
        memcmp(line->bytes, name->basis, name->basis_size) != 0)
        return nullptr;
    *ret_size = line->size;
    return line->bytes + name->basis_size;
}

void shared_lines_add(const struct api_stream *stream, const struct line_name *name,
                      const char *line, size_t size)
{
    size_t place = place_of(stream, name);
    size_t bytes = name->basis_size + size;
    struct shared_lines *lines;
    struct shared_line *copy;

    if (!stream->api->shared_lines)
        stream->api->shared_lines = calloc(1, sizeof(*lines));
    lines = stream->api->shared_lines;
    if (!lines || bytes > BYTES_MAX / 2)
        return;
    drop(lines, place);
    /* The oldest lines follow this place. We free many at once, to search seldom. */
    if (lines->bytes + bytes > BYTES_MAX)
        for (size_t i = 1; lines->bytes + bytes > BYTES_MAX - BYTES_MAX / 4; i++)
            drop(lines, (place + i) % PLACES);
    copy = malloc(sizeof(*copy) + bytes);
    if (!copy)
        return;
    *copy = (struct shared_line){
        .name = *name, .names = stream->names, .plain = stream->plain, .size = size};
    copy->name.basis = nullptr;
    copy->names.names = nullptr;
    memcpy(copy->bytes, name->basis, name->basis_size);
    memcpy(copy->bytes + name->basis_size, line, size);
    lines->items[place] = copy;
    lines->bytes += bytes;
}
