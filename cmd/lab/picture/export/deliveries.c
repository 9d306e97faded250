/* A run as CSV: a row for each time that a node writes or is shown an event. */
#include <math.h>

#include "cmd/lab/picture/export/csv.h"
#include "cmd/lab/picture/export/writer.h"
#include "gossip/base/hex.h"

static void add_name(struct writer *writer, struct csv *csv, uint32_t event)
{
    struct text name = {};

    if (event != PICTURE_NONE)
        writer_add_name(writer, event, &name);
    csv_add(csv, writer_string(writer, &name));
    text_clear(&name);
}

static void add_content(struct writer *writer, struct csv *csv, const struct picture_event *event)
{
    char hash[2 * GOSSIP_HASH_SIZE + 1];
    struct text clock = {};

    hex_write(event->hash, GOSSIP_HASH_SIZE, hash);
    writer_add_clock(writer, &event->clock, &clock);
    csv_add_bytes(csv, event->data, event->size);
    csv_add(csv, writer_string(writer, &clock));
    csv_add(csv, hash);
    add_name(writer, csv, event->is_reissue ? event->replaces : PICTURE_NONE);
    text_clear(&clock);
}

static const char *kind_of(const struct picture_event *event)
{
    if (event->is_internal)
        return "internal";
    return !event->data ? "delete" : event->key ? "put" : "event";
}

static const char *name_of(const struct picture *picture, uint32_t node)
{
    return node == PICTURE_NONE ? nullptr : picture->nodes[node];
}

static void add_delivery(void *context, const struct picture_delivery *delivery)
{
    struct writer *writer = context;
    const struct picture *picture = writer->picture;
    const struct picture_event *event = &picture->events[delivery->event];
    struct csv csv = {.text = &writer->text};

    csv_add_count(&csv, delivery->time_ms);
    csv_add(&csv, picture->nodes[delivery->node]);
    csv_add(&csv, delivery->is_own ? "published" : "delivered");
    add_name(writer, &csv, delivery->event);
    csv_add(&csv, picture->nodes[event->node]);
    csv_add(&csv, name_of(picture, delivery->from));
    if (delivery->is_own)
        csv_add(&csv, nullptr);
    else
        csv_add_count(&csv, delivery->time_ms - event->time_ms);
    csv_add(&csv, kind_of(event));
    if (delivery->is_own)
        add_content(writer, &csv, event);
    else
        text_add(csv.text, ",,,,");
    csv_add(&csv, event->key);
    csv_add(&csv, picture_via_word(delivery->via));
    csv_add(&csv, nullptr);
    csv_end_row(&csv);
}

/* A row without an event. delay_ms is NAN if it has none. */
static void add_other(struct writer *writer, const struct picture_fault *fault, double delay_ms,
                      const char *data)
{
    struct csv csv = {.text = &writer->text};

    csv_add_count(&csv, fault->time_ms);
    csv_add(&csv, name_of(writer->picture, fault->node));
    csv_add(&csv, fault->what);
    text_add(csv.text, ",,,");
    csv_add_number(&csv, delay_ms);
    csv_add(&csv, nullptr);
    csv_add(&csv, data);
    text_add(csv.text, ",,,,,");
    csv_add(&csv, name_of(writer->picture, fault->peer));
    csv_end_row(&csv);
}

static void add_fault(void *context, const struct picture_fault *fault)
{
    add_other(context, fault, (double)NAN, fault->text);
}

static void add_exchange(void *context, const struct picture_exchange *exchange)
{
    add_other(context,
              &(struct picture_fault){.time_ms = exchange->time_ms,
                                      .node = exchange->node,
                                      .peer = exchange->peer,
                                      .what = "exchange"},
              exchange->answer == PICTURE_UNANSWERED ? (double)NAN : (double)exchange->took_ms,
              picture_answer_words(exchange->answer));
}

void deliveries_write(struct writer *writer)
{
    text_add(&writer->text, "time_ms,node,what,event,writer,from,delay_ms,kind,data,clock,hash,"
                            "replaces,key,via,peer\n");
    writer_visit(writer, &(struct writer_visitor){add_delivery, add_fault, add_exchange}, writer);
}
