/*
 * What the writers of all formats share.
 */
#ifndef CMD_PICTURE_EXPORT_WRITER_H
#define CMD_PICTURE_EXPORT_WRITER_H

#include "cmd/base/text.h"
#include "cmd/lab/picture/export/causes.h"

constexpr int WRITER_CAPTION_MAX = 1000; /* Bytes of a payload. Only CSV has longer ones whole. */

/* What an export of a run has only if the user asks for it. */
struct export_extras {
    bool has_faults;    /* In CSV and ShiViz. */
    bool has_exchanges; /* In all but DOT. */
};

/* Between two deliveries. In a run: from the sender's to the receiver's. In a log: from a direct
 * cause to its effect at another author. */
struct writer_arrow {
    size_t from, to;
};

struct writer {
    const struct picture *picture;
    /* A log has a node for each author, only the writers' own deliveries, and times since 1970. */
    bool is_log;
    struct export_extras extras;
    struct text text; /* Not written yet. */
    /* Takes the text. Returns false if nothing more can be written. */
    bool (*flush)(struct writer *writer);
    bool has_ended;

    /* Set by writer_prepare(). */
    struct causes causes;
    struct writer_arrow *arrows; /* Sorted by their end. */
    size_t arrow_count, arrow_capacity;
    uint64_t origin_ms;
    uint64_t *times_ms; /* Of each delivery since origin_ms, and never before its causes. */
    uint64_t end_ms;
};

void writer_prepare(struct writer *writer);

/* Writes text out if there is enough. Returns false if nothing more can be written. */
bool writer_goes_on(struct writer *writer);

/* Frees all but the picture. */
void writer_clear(struct writer *writer);

/* Returns the string of part, and notes if memory has run out for it. */
const char *writer_string(struct writer *writer, const struct text *part);

/* These add to part what is safe for a terminal. A name is "n1:6", or "n1:6~0a1b2c3d" with the
 * start of the hash if two events have that dot. A caption is the start of the key and of the
 * payload, up to maximum bytes each. */
void writer_add_name(const struct writer *writer, uint32_t event, struct text *part);
void writer_add_caption(const struct writer *writer, uint32_t event, size_t maximum,
                        struct text *part);
void writer_add_clock(const struct writer *writer, const struct counts *clock, struct text *part);

/* What a format does with each thing that has happened. */
struct writer_visitor {
    void (*delivery)(void *context, const struct picture_delivery *delivery);
    void (*fault)(void *context, const struct picture_fault *fault);
    void (*exchange)(void *context, const struct picture_exchange *exchange);
};

/* Goes through the deliveries, and the extras that are asked for, in the order of time. */
void writer_visit(struct writer *writer, const struct writer_visitor *visitor, void *context);

/* The formats, each in the file of its name. */
void diagram_write(struct writer *writer);
void shiviz_write(struct writer *writer);
void graphviz_write(struct writer *writer);
void perfetto_write(struct writer *writer);
void deliveries_write(struct writer *writer);

#endif
