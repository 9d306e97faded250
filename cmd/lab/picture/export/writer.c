#include "cmd/lab/picture/export/writer.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/lab/base/allocate.h"

constexpr int BLOCK_SIZE = 65536;

static void add_arrow(struct writer *writer, size_t from, size_t to)
{
    *ROOM_ADD(writer->arrows, writer->arrow_count, writer->arrow_capacity) =
        (struct writer_arrow){from, to};
}

/* If the sender is not known, or has not shown the event yet, the arrow starts at the writer. */
static void prepare_run(struct writer *writer)
{
    const struct picture *picture = writer->picture;
    /* For each event, by node: the number of its last delivery, from 1. */
    struct counts *shown = room_new((picture->event_count + 1) * sizeof(*shown));

    for (size_t i = 0; i < picture->delivery_count; i++) {
        const struct picture_delivery *delivery = &picture->deliveries[i];
        struct counts *at = &shown[delivery->event];
        uint32_t sender = counts_get(at, delivery->from) > 0
                              ? delivery->from
                              : picture->events[delivery->event].node;

        writer->times_ms[i] = delivery->time_ms;
        if (sender != delivery->node)
            add_arrow(writer, (size_t)counts_get(at, sender) - 1, i);
        counts_set(at, delivery->node, i + 1);
    }
    for (size_t i = 0; i < picture->event_count; i++)
        counts_clear(&shown[i]);
    free(shown);
    writer->end_ms = picture->end_ms;
}

/* The authors' wall clocks may disagree, but no arrow may point back in time. */
static void prepare_log(struct writer *writer)
{
    const struct picture *picture = writer->picture;
    const struct causes *causes = &writer->causes;

    writer->origin_ms = picture->end_ms;
    for (size_t i = 0; i < picture->event_count; i++) {
        uint64_t time_ms = picture->events[i].time_ms;

        for (size_t j = causes->events[i].first; j < causes->events[i].end; j++) {
            uint32_t cause = causes->direct[j];
            bool crosses = picture->events[cause].node != picture->events[i].node;

            if (crosses)
                add_arrow(writer, cause, i);
            if (time_ms < writer->times_ms[cause] + crosses)
                time_ms = writer->times_ms[cause] + crosses;
        }
        writer->times_ms[i] = time_ms;
        if (writer->origin_ms > time_ms)
            writer->origin_ms = time_ms;
    }
    for (size_t i = 0; i < picture->event_count; i++) {
        writer->times_ms[i] -= writer->origin_ms;
        if (writer->end_ms < writer->times_ms[i])
            writer->end_ms = writer->times_ms[i];
    }
}

void writer_prepare(struct writer *writer)
{
    causes_find(writer->picture, &writer->causes);
    writer->times_ms = room_new((writer->picture->delivery_count + 1) * sizeof(*writer->times_ms));
    if (writer->is_log)
        prepare_log(writer);
    else
        prepare_run(writer);
}

bool writer_goes_on(struct writer *writer)
{
    if (writer->text.size >= BLOCK_SIZE || writer->text.failed) {
        writer->has_ended = !writer->flush(writer);
        writer->text.size = 0;
    }
    return !writer->has_ended;
}

void writer_clear(struct writer *writer)
{
    text_clear(&writer->text);
    causes_clear(&writer->causes);
    free(writer->arrows);
    free(writer->times_ms);
}

const char *writer_string(struct writer *writer, const struct text *part)
{
    writer->text.failed |= part->failed;
    return part->size > 0 ? part->data : "";
}

static void add_dot(const struct writer *writer, uint32_t author, uint64_t seq, struct text *part)
{
    const char *name = writer->picture->authors[author].name;

    text_add_escaped(part, name, strlen(name), TEXT_ESCAPE_TERMINAL);
    text_print(part, ":%" PRIu64, seq);
}

void writer_add_name(const struct writer *writer, uint32_t event, struct text *part)
{
    const struct picture_event *named = &writer->picture->events[event];

    add_dot(writer, named->author, named->seq, part);
    if (writer->causes.events[event].has_twin) {
        text_add(part, "~");
        text_add_hex(part, named->hash, 4);
    }
}

static void add_start(const char *data, size_t whole, size_t maximum, struct text *part)
{
    size_t size = whole < maximum ? whole : maximum;

    /* Do not cut a character in two. */
    while (size < whole && size + 3 > maximum && (data[size] & 0xc0) == 0x80)
        size--;
    text_add_escaped(part, data, size, TEXT_ESCAPE_TERMINAL);
    if (size < whole)
        text_add(part, "\u2026");
}

void writer_add_caption(const struct writer *writer, uint32_t event, size_t maximum,
                        struct text *part)
{
    const struct picture_event *shown = &writer->picture->events[event];

    if (shown->key) {
        text_add(part, shown->data ? "(put " : "(delete ");
        add_start(shown->key, strlen(shown->key), maximum, part);
        text_add(part, shown->size > 0 ? ") " : ")");
    } else if (!shown->data || (shown->is_internal && shown->size == 0)) {
        text_add(part, shown->is_internal ? "(internal)" : "(delete)");
    }
    if (shown->data)
        add_start(shown->data, shown->size, maximum, part);
}

void writer_visit(struct writer *writer, const struct writer_visitor *visitor, void *context)
{
    const struct picture *picture = writer->picture;
    size_t fault = writer->extras.has_faults ? 0 : picture->fault_count;
    size_t exchange = writer->extras.has_exchanges ? 0 : picture->exchange_count;

    for (size_t i = 0; writer_goes_on(writer);) {
        uint64_t shown_ms =
            i < picture->delivery_count ? picture->deliveries[i].time_ms : UINT64_MAX;
        uint64_t fault_ms =
            fault < picture->fault_count ? picture->faults[fault].time_ms : UINT64_MAX;
        uint64_t exchange_ms =
            exchange < picture->exchange_count ? picture->exchanges[exchange].time_ms : UINT64_MAX;

        if (exchange_ms < shown_ms && exchange_ms < fault_ms)
            visitor->exchange(context, &picture->exchanges[exchange++]);
        else if (fault < picture->fault_count &&
                 (fault_ms < shown_ms ||
                  (fault_ms == shown_ms && picture->faults[fault].place <= i)))
            visitor->fault(context, &picture->faults[fault++]);
        else if (i < picture->delivery_count)
            visitor->delivery(context, &picture->deliveries[i++]);
        else
            return;
    }
}

void writer_add_clock(const struct writer *writer, const struct counts *clock, struct text *part)
{
    const char *gap = "";

    text_add(part, "{");
    for (uint32_t author = 0; author < writer->picture->author_count; author++) {
        if (counts_get(clock, author) == 0)
            continue;
        text_add(part, gap);
        add_dot(writer, author, counts_get(clock, author), part);
        gap = " ";
    }
    text_add(part, "}");
}
