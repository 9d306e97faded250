/*
 * A trace for Perfetto, in Chrome's JSON format. A node is a process, a delivery a slice of one
 * microsecond, and an arrow a flow.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/base/allocate.h"
#include "cmd/picture/export/lack.h"
#include "cmd/picture/export/writer.h"

static void add_string(struct text *text, const char *before, const char *string)
{
    text_add(text, before);
    text_add(text, "\"");
    text_add_json(text, string, strlen(string), SIZE_MAX);
    text_add(text, "\"");
}

/* Adds part as a string, and clears it. */
static void move_string(struct writer *writer, const char *before, struct text *part)
{
    add_string(&writer->text, before, writer_string(writer, part));
    text_clear(part);
}

/* Process 1 has what belongs to no node. */
static uint32_t process_of(uint32_t node)
{
    return node == PICTURE_NONE ? 1 : node + 2;
}

/* Ends with the digits of the time. */
static void begin_entry(struct text *text, char phase, const char *name, uint32_t node,
                        uint64_t time_us)
{
    add_string(text, ",\n{\"name\":", name);
    text_print(text, ",\"ph\":\"%c\",\"pid\":%" PRIu32 ",\"tid\":%" PRIu32 ",\"ts\":%" PRIu64,
               phase, process_of(node), process_of(node), time_us);
}

static void add_node(struct text *text, uint32_t node, const char *name)
{
    begin_entry(text, 'M', "process_name", node, 0);
    add_string(text, ",\"args\":{\"name\":", name);
    text_add(text, "}}");
    begin_entry(text, 'M', "thread_name", node, 0);
    text_add(text, ",\"args\":{\"name\":\"events\"}}");
}

static void add_content(struct writer *writer, uint32_t number)
{
    const struct picture_event *event = &writer->picture->events[number];
    struct text part = {0};

    writer_add_caption(writer, number, WRITER_CAPTION_MAX, &part);
    move_string(writer, "\"data\":", &part);
    writer_add_clock(writer, &event->clock, &part);
    move_string(writer, ",\"clock\":", &part);
    if (writer->is_log) {
        text_add_time(&part, event->time_ms);
        move_string(writer, ",\"time\":", &part);
    }
    if (event->is_reissue && event->replaces != PICTURE_NONE) {
        writer_add_name(writer, event->replaces, &part);
        move_string(writer, ",\"replaces\":", &part);
    }
}

static void add_slice(struct writer *writer, const struct picture_delivery *delivery,
                      uint64_t time_us)
{
    struct text name = {0};

    writer_add_name(writer, delivery->event, &name);
    begin_entry(&writer->text, 'X', writer_string(writer, &name), delivery->node, time_us);
    text_clear(&name);
    add_string(&writer->text, ",\"dur\":1,\"cat\":", delivery->is_own ? "published" : "delivered");
    text_add(&writer->text, ",\"args\":{");
    if (delivery->is_own)
        add_content(writer, delivery->event);
    else
        text_print(&writer->text, "\"delay_ms\":%" PRIu64,
                   delivery->time_ms - writer->picture->events[delivery->event].time_ms);
    text_add(&writer->text, "}}");
}

/* Each end of a flow belongs to the slice around it, so it stands in the middle of the slice. */
static void add_flow(struct writer *writer, size_t index, const uint64_t *times_us)
{
    const struct picture_delivery *deliveries = writer->picture->deliveries;
    const struct writer_arrow *arrow = &writer->arrows[index];

    begin_entry(&writer->text, 's', "seen", deliveries[arrow->from].node, times_us[arrow->from]);
    text_print(&writer->text, ".5,\"cat\":\"flow\",\"id\":%zu}", index + 1);
    begin_entry(&writer->text, 'f', "seen", deliveries[arrow->to].node, times_us[arrow->to]);
    text_print(&writer->text, ".5,\"cat\":\"flow\",\"id\":%zu,\"bp\":\"e\"}", index + 1);
}

/* Slices of one millisecond move apart, since they must not overlap and flows must go forward. */
static void add_deliveries(struct writer *writer)
{
    const struct picture *picture = writer->picture;
    uint64_t *times_us = room_new((picture->delivery_count + 1) * sizeof(*times_us));
    uint64_t *free_us = room_new((picture->node_count + 1) * sizeof(*free_us));
    size_t end = 0;

    for (size_t i = 0; i < picture->delivery_count && writer_goes_on(writer); i++) {
        uint64_t *time_us = &free_us[picture->deliveries[i].node];
        size_t first = end;

        if (*time_us < writer->times_ms[i] * 1000)
            *time_us = writer->times_ms[i] * 1000;
        for (; end < writer->arrow_count && writer->arrows[end].to == i; end++)
            if (*time_us <= times_us[writer->arrows[end].from])
                *time_us = times_us[writer->arrows[end].from] + 1;
        times_us[i] = (*time_us)++;
        add_slice(writer, &picture->deliveries[i], times_us[i]);
        for (size_t arrow = first; arrow < end; arrow++)
            add_flow(writer, arrow, times_us);
    }
    free(times_us);
    free(free_us);
}

/* Spans of one node can overlap, which only asynchronous slices may. */
static void add_span(struct writer *writer, size_t index)
{
    const struct picture_span *span = &writer->picture->spans[index];
    struct text name = {0};

    switch (span->kind) {
    case PICTURE_DOWN:
        text_add(&name, span->text ? span->text : "not running");
        break;
    case PICTURE_PAUSED:
        text_add(&name, "paused");
        break;
    case PICTURE_SIDE:
        text_print(&name, "partition, side %" PRIu32, span->other + 1);
        break;
    case PICTURE_CUT:
        text_print(&name, "cut to %s", writer->picture->nodes[span->other]);
        break;
    }
    for (int ends = 0; ends < 2; ends++) {
        begin_entry(&writer->text, ends ? 'e' : 'b', writer_string(writer, &name), span->node,
                    (ends ? span->to_ms : span->from_ms) * 1000);
        text_print(&writer->text, ",\"cat\":\"fault\",\"id2\":{\"local\":\"%#zx\"}}", index + 1);
    }
    text_clear(&name);
}

static void add_lack(void *context, uint32_t node, uint64_t time_ms, uint64_t count)
{
    struct writer *writer = context;

    if (!writer_goes_on(writer))
        return;
    begin_entry(&writer->text, 'C', "lacks", node, time_ms * 1000);
    text_print(&writer->text, ",\"args\":{\"events\":%" PRIu64 "}}", count);
}

static void add_circumstances(struct writer *writer)
{
    const struct picture *picture = writer->picture;

    for (size_t i = 0; i < picture->span_count && writer_goes_on(writer); i++)
        add_span(writer, i);
    for (size_t i = 0; i < picture->mark_count && writer_goes_on(writer); i++) {
        const struct picture_mark *mark = &picture->marks[i];

        begin_entry(&writer->text, 'i', mark->text ? mark->text : "", mark->node,
                    mark->time_ms * 1000);
        add_string(&writer->text, ",\"s\":\"p\",\"cat\":",
                   mark->kind == PICTURE_STATEMENT ? "statement" : "notice");
        text_add(&writer->text, "}");
    }
    for (size_t i = 0; i < picture->traffic_count && writer_goes_on(writer); i++) {
        const struct picture_traffic *traffic = &picture->traffic[i];

        begin_entry(&writer->text, 'C', "sent", PICTURE_NONE, traffic->time_ms * 1000);
        text_print(&writer->text, ",\"args\":{\"datagrams\":%" PRIu64 ",\"bytes\":%" PRIu64 "}}",
                   traffic->datagrams, traffic->bytes);
    }
    lack_follow(picture, add_lack, writer);
}

void perfetto_write(struct writer *writer)
{
    const struct picture *picture = writer->picture;

    add_string(
        &writer->text,
        "{\"traceEvents\":[\n"
        "{\"name\":\"process_name\",\"ph\":\"M\",\"pid\":1,\"tid\":1,\"ts\":0,\"args\":{\"name\":",
        picture->title ? picture->title : "cluster");
    text_add(&writer->text, "}}");
    for (uint32_t node = 0; node < picture->node_count; node++)
        add_node(&writer->text, node, picture->nodes[node]);
    add_deliveries(writer);
    if (!writer->is_log)
        add_circumstances(writer);
    text_add(&writer->text, "\n]}\n");
}
