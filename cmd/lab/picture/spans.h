/*
 * Makes the spans of a picture from the moments at which they begin and end.
 */
#ifndef CMD_PICTURE_SPANS_H
#define CMD_PICTURE_SPANS_H

#include "cmd/lab/picture/picture.h"

/* Begin with picture and zeros. The counts hold the index of an open span plus 1, or 0. */
struct spans {
    struct picture *picture;
    uint64_t now_ms;     /* The caller moves it on. */
    struct counts halts; /* By node: it is down or paused. */
    struct counts sides; /* By node. */
    struct counts *cuts; /* By sender, and then by receiver. */
    size_t cut_capacity;
};

/* kind is PICTURE_DOWN or PICTURE_PAUSED. */
void spans_halt(struct spans *spans, uint32_t node, enum picture_span_kind kind, const char *why);
void spans_run(struct spans *spans, uint32_t node);
bool spans_is_down(const struct spans *spans, uint32_t node);

/* sides has the side of each node, from 0. NULL: there is no partition any more. */
void spans_partition(struct spans *spans, const struct counts *sides);
void spans_cut(struct spans *spans, uint32_t from, uint32_t to, bool is_cut);

/* Ends all spans at the end of the picture, and frees the memory of spans. */
void spans_finish(struct spans *spans);

#endif
