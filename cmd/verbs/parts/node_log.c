/* Exports a node's log. CSV is written line by line; the other formats need a picture first. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/base/console/complain.h"
#include "cmd/lab/base/allocate.h"
#include "cmd/lab/picture/export/csv.h"
#include "cmd/server/answers/json.h"
#include "cmd/verbs/common/ask.h"
#include "cmd/verbs/common/keyed.h"
#include "cmd/verbs/parts/export_file.h"
#include "gossip/base/hex.h"

/* A picture is in memory, with a counter for each event and author. */
constexpr int EVENTS_MAX = 250000;
constexpr int COUNTERS_MAX = 12500000;

struct log {
    struct exporter exporter;
    struct picture picture;
    enum export_format format;
    uint32_t *by_name; /* Authors. */
    size_t by_name_capacity;
    struct counts clock; /* Of the present line. */
};

/* Adds an author that is new. */
static uint32_t find_author(struct log *log, const char *name)
{
    size_t count = log->picture.author_count;
    size_t low = 0;
    size_t high = count;

    while (low < high) {
        size_t middle = low + (high - low) / 2;
        int order = strverscmp(log->picture.authors[log->by_name[middle]].name, name);

        if (order == 0)
            return log->by_name[middle];
        if (order < 0)
            low = middle + 1;
        else
            high = middle;
    }
    log->by_name = room_for(log->by_name, &log->by_name_capacity, count + 1, sizeof(*log->by_name));
    memmove(log->by_name + low + 1, log->by_name + low, (count - low) * sizeof(*log->by_name));
    log->by_name[low] = picture_add_author(&log->picture, name, PICTURE_NONE);
    return log->by_name[low];
}

static void see_counter(void *context, const char *author, uint64_t count)
{
    struct log *log = context;

    counts_set(&log->clock, find_author(log, author), count);
}

static void add_hash(struct csv *csv, const uint8_t *hash)
{
    char digits[2 * GOSSIP_HASH_SIZE + 1];

    hex_write(hash, hash ? GOSSIP_HASH_SIZE : 0, digits);
    csv_add(csv, digits);
}

/* Adds part as a cell, and clears it. */
static void move_cell(struct log *log, struct csv *csv, struct text *part)
{
    csv_add(csv, writer_string(&log->exporter.writer, part));
    text_clear(part);
}

static void add_row(struct log *log, const struct json_logged *logged)
{
    const struct json_event *event = &logged->event;
    struct csv csv = {.text = &log->exporter.writer.text};
    struct text part = {};

    text_add_time(&part, logged->time_ms);
    move_cell(log, &csv, &part);
    text_print(&part, "%s:%" PRIu64, event->author, event->seq);
    move_cell(log, &csv, &part);
    csv_add(&csv, event->author);
    csv_add_count(&csv, event->seq);
    csv_add(&csv, logged->kind);
    csv_add(&csv, logged->key);
    csv_add_bytes(&csv, event->data, event->size);
    writer_add_clock(&log->exporter.writer, &log->clock, &part);
    move_cell(log, &csv, &part);
    add_hash(&csv, event->hash);
    add_hash(&csv, event->has_supersedes ? event->supersedes : nullptr);
    csv_end_row(&csv);
}

/* Kind and key go in front of the payload. One byte more than a caption shows marks it as cut. */
static void add_event(struct log *log, const struct json_logged *logged)
{
    const struct json_event *read = &logged->event;
    struct picture_event event = {.author = find_author(log, read->author),
                                  .seq = read->seq,
                                  .time_ms = logged->time_ms,
                                  .clock = log->clock,
                                  .is_internal = !read->is_payload};
    struct text caption = {};

    if (event.is_internal || *logged->key)
        text_print(&caption, "(%s%s%s)%s", logged->kind, *logged->key ? " " : "", logged->key,
                   read->size > 0 ? " " : "");
    text_add_bytes(&caption, read->data,
                   read->size > WRITER_CAPTION_MAX ? WRITER_CAPTION_MAX + 1 : read->size);
    log->exporter.writer.text.failed |= caption.failed;
    event.data = caption.data;
    event.size = caption.size;
    memcpy(event.hash, read->hash, sizeof(event.hash));
    picture_add_event(&log->picture, &event);
    text_clear(&caption);
}

static enum exit_code check_size(const struct picture *picture)
{
    size_t maximum = COUNTERS_MAX / picture->author_count;

    if (maximum > EVENTS_MAX)
        maximum = EVENTS_MAX;
    if (picture->event_count <= maximum)
        return EXIT_OK;
    complain("log: this format takes at most %zu events of this log; choose some with --limit or "
             "--since, or use --csv",
             maximum);
    return EXIT_NO;
}

static bool take_line(void *context, const char *line, size_t size)
{
    struct log *log = context;
    struct json_logged logged;
    enum exit_code code = EXIT_OK;

    if (!json_read_logged(line, size, see_counter, log, &logged)) {
        complain("log: cannot read an event in the node's answer; look at `gossip log --json`");
        code = EXIT_INPUT_OUTPUT;
    } else if (log->format == EXPORT_CSV) {
        add_row(log, &logged);
    } else {
        add_event(log, &logged);
        code = check_size(&log->picture);
    }
    json_event_clear(&logged.event);
    counts_clear(&log->clock);
    log->exporter.code = code;
    return code == EXIT_OK && writer_goes_on(&log->exporter.writer);
}

/* Gives each author with events a node, sorted by name. Epochs stay apart: their events can be
 * concurrent, and a name does not tell whether two authors have the same key. */
static void add_nodes(struct log *log)
{
    struct picture *picture = &log->picture;
    bool *has_events = room_new(picture->author_count + 1);

    for (size_t i = 0; i < picture->event_count; i++)
        has_events[picture->events[i].author] = true;
    for (size_t i = 0; i < picture->author_count; i++) {
        struct picture_author *author = &picture->authors[log->by_name[i]];

        if (has_events[log->by_name[i]])
            author->node = picture_add_node(picture, author->name);
    }
    for (size_t i = 0; i < picture->event_count; i++) {
        picture->events[i].node = picture->authors[picture->events[i].author].node;
        picture->deliveries[i].node = picture->events[i].node;
    }
    free(has_events);
}

enum exit_code export_log(const struct ask *request, const char *directory,
                          enum export_format format, struct output *output)
{
    struct log log = {
        .exporter = {.writer = {.picture = &log.picture, .is_log = true, .flush = export_flush},
                     .output = output},
        .format = format};
    struct keyed_lines lines = {.take = take_line, .taker = &log};
    struct ask in_blocks = *request;
    enum exit_code code;

    in_blocks.plain = false;
    in_blocks.take = keyed_take_lines;
    in_blocks.taker = &lines;
    if (format == EXPORT_CSV)
        text_add(&log.exporter.writer.text,
                 "time,event,author,seq,kind,key,data,clock,hash,supersedes\n");
    code = ask(&in_blocks, directory);
    log.exporter.writer.text.failed |= lines.line.failed;
    if (code != EXIT_OK)
        log.exporter.code = code;
    if (format != EXPORT_CSV && log.exporter.code == EXIT_OK &&
        writer_goes_on(&log.exporter.writer)) {
        add_nodes(&log);
        export_write(&log.exporter, format);
    }
    code = export_finish(&log.exporter);
    picture_clear(&log.picture);
    text_clear(&lines.line);
    free(log.by_name);
    return code;
}
