/*
 * A trace for Perfetto, in Chrome's JSON format. A node is a process, a delivery a slice of one
 * microsecond, and an arrow a flow.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "cmd/base/json_writer.h"
#include "cmd/lab/base/allocate.h"
#include "cmd/lab/picture/export/lack.h"
#include "cmd/lab/picture/export/writer.h"

/* Process 1 has what belongs to no node. */
static uint32_t process_of(uint32_t node)
{
    return node == PICTURE_NONE ? 1 : node + 2;
}

/* Each entry has its own line. It is left open after the digits of its time. */
static void begin_entry(struct text *text, char phase, const char *name, uint32_t node,
                        uint64_t time_us)
{
    text_add(text, phase == 'M' && node == PICTURE_NONE ? "\n" : ",\n");
    json_open(text, nullptr);
    json_put_string(text, "name", name);
    json_put_bytes(text, "ph", &phase, 1);
    json_put_number(text, "pid", process_of(node));
    json_put_number(text, "tid", process_of(node));
    json_put_number(text, "ts", time_us);
}

static void end_arguments(struct text *text)
{
    json_close(text);
    json_close(text);
}

static void add_name(struct text *text, const char *what, uint32_t node, const char *name)
{
    begin_entry(text, 'M', what, node, 0);
    json_open(text, "args");
    json_put_string(text, "name", name);
    end_arguments(text);
}

static void add_content(struct writer *writer, uint32_t number)
{
    const struct picture_event *event = &writer->picture->events[number];
    struct text part = {};

    writer_add_caption(writer, number, WRITER_CAPTION_MAX, &part);
    json_put_text(&writer->text, "data", &part);
    writer_add_clock(writer, &event->clock, &part);
    json_put_text(&writer->text, "clock", &part);
    if (writer->is_log) {
        text_add_time(&part, event->time_ms);
        json_put_text(&writer->text, "time", &part);
    }
    if (event->is_reissue && event->replaces != PICTURE_NONE) {
        writer_add_name(writer, event->replaces, &part);
        json_put_text(&writer->text, "replaces", &part);
    }
}

static void add_slice(struct writer *writer, const struct picture_delivery *delivery,
                      uint64_t time_us)
{
    struct text name = {};

    writer_add_name(writer, delivery->event, &name);
    begin_entry(&writer->text, 'X', writer_string(writer, &name), delivery->node, time_us);
    text_clear(&name);
    json_put_number(&writer->text, "dur", 1);
    json_put_string(&writer->text, "cat", delivery->is_own ? "published" : "delivered");
    json_open(&writer->text, "args");
    if (delivery->is_own)
        add_content(writer, delivery->event);
    else
        json_put_number(&writer->text, "delay_ms",
                        delivery->time_ms - writer->picture->events[delivery->event].time_ms);
    if (picture_via_word(delivery->via))
        json_put_string(&writer->text, "via", picture_via_word(delivery->via));
    end_arguments(&writer->text);
}

/* Each end of a flow belongs to the slice around it, so it stands in the middle of the slice. */
static void add_flow(struct writer *writer, size_t index, const uint64_t *times_us)
{
    const struct picture_delivery *deliveries = writer->picture->deliveries;
    const struct writer_arrow *arrow = &writer->arrows[index];

    for (int ends = 0; ends < 2; ends++) {
        size_t at = ends ? arrow->to : arrow->from;

        begin_entry(&writer->text, ends ? 'f' : 's', "seen", deliveries[at].node, times_us[at]);
        text_add(&writer->text, ".5");
        json_put_string(&writer->text, "cat", "flow");
        json_put_number(&writer->text, "id", index + 1);
        if (ends)
            json_put_string(&writer->text, "bp", "e");
        json_close(&writer->text);
    }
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
    struct text name = {};
    char id[24];

    snprintf(id, sizeof(id), "%#zx", index + 1);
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
        json_put_string(&writer->text, "cat", "fault");
        json_open(&writer->text, "id2");
        json_put_string(&writer->text, "local", id);
        end_arguments(&writer->text);
    }
    text_clear(&name);
}

static void add_exchange(struct writer *writer, const struct picture_exchange *exchange)
{
    begin_entry(&writer->text, 'i', "exchange", exchange->node, exchange->time_ms * 1000);
    json_put_string(&writer->text, "s", "p");
    json_put_string(&writer->text, "cat", "exchange");
    json_open(&writer->text, "args");
    json_put_string(&writer->text, "peer", writer->picture->nodes[exchange->peer]);
    json_put_string(&writer->text, "answer", picture_answer_words(exchange->answer));
    if (exchange->answer != PICTURE_UNANSWERED)
        json_put_number(&writer->text, "delay_ms", exchange->took_ms);
    end_arguments(&writer->text);
}

static void add_lack(void *context, uint32_t node, uint64_t time_ms, uint64_t count)
{
    struct writer *writer = context;

    if (!writer_goes_on(writer))
        return;
    begin_entry(&writer->text, 'C', "lacks", node, time_ms * 1000);
    json_open(&writer->text, "args");
    json_put_number(&writer->text, "events", count);
    end_arguments(&writer->text);
}

static void add_circumstances(struct writer *writer)
{
    const struct picture *picture = writer->picture;

    for (size_t i = 0; i < picture->span_count && writer_goes_on(writer); i++)
        add_span(writer, i);
    for (size_t i = 0;
         writer->extras.has_exchanges && i < picture->exchange_count && writer_goes_on(writer); i++)
        add_exchange(writer, &picture->exchanges[i]);
    for (size_t i = 0; i < picture->mark_count && writer_goes_on(writer); i++) {
        const struct picture_mark *mark = &picture->marks[i];

        begin_entry(&writer->text, 'i', mark->text ? mark->text : "", mark->node,
                    mark->time_ms * 1000);
        json_put_string(&writer->text, "s", "p");
        json_put_string(&writer->text, "cat",
                        mark->kind == PICTURE_STATEMENT ? "statement" : "notice");
        json_close(&writer->text);
    }
    for (size_t i = 0; i < picture->traffic_count && writer_goes_on(writer); i++) {
        const struct picture_traffic *traffic = &picture->traffic[i];

        begin_entry(&writer->text, 'C', "sent", PICTURE_NONE, traffic->time_ms * 1000);
        json_open(&writer->text, "args");
        json_put_number(&writer->text, "datagrams", traffic->datagrams);
        json_put_number(&writer->text, "bytes", traffic->bytes);
        end_arguments(&writer->text);
    }
    lack_follow(picture, add_lack, writer);
}

void perfetto_write(struct writer *writer)
{
    const struct picture *picture = writer->picture;

    json_open(&writer->text, nullptr);
    json_open_list(&writer->text, "traceEvents");
    add_name(&writer->text, "process_name", PICTURE_NONE,
             picture->title ? picture->title : "cluster");
    for (uint32_t node = 0; node < picture->node_count; node++) {
        add_name(&writer->text, "process_name", node, picture->nodes[node]);
        add_name(&writer->text, "thread_name", node, "events");
    }
    add_deliveries(writer);
    if (!writer->is_log)
        add_circumstances(writer);
    text_add(&writer->text, "\n]}\n");
}
