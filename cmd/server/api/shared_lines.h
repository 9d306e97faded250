/*
 * The recent lines of watches and views. If many streams follow one prefix, the first makes the
 * line of an event, and the others copy it.
 */
#ifndef CMD_API_SHARED_LINES_H
#define CMD_API_SHARED_LINES_H

#include "cmd/server/api/stream.h"

enum line_kind { LINE_OF_WATCH, LINE_OF_WATCH_OF_ALL, LINE_OF_VIEW, LINE_OF_VIEW_WITHOUT_RENEWALS };

/* What a line depends on, beside the form and the names of its stream. */
struct line_name {
    enum line_kind kind;
    uint64_t delivery;
    uint64_t end; /* The line also serves streams that ask with a smaller one. */
    const void *basis;
    size_t basis_size;
};

/* Whether another stream is open that could share lines. */
bool shared_lines_are_wanted(const struct api *api);

/* Lends the line until the next call of shared_lines_add(); NULL if there is none. Call
 * names_refresh() first. */
const char *shared_lines_find(const struct api_stream *stream, const struct line_name *name,
                              size_t *ret_size);

/* Keeps a copy of a line, if there is room and memory. */
void shared_lines_add(const struct api_stream *stream, const struct line_name *name,
                      const char *line, size_t size);

void shared_lines_clear(struct api *api);

#endif
