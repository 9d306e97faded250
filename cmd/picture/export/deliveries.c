/* A run as CSV: a row for each time that a node writes or is shown an event. */
#include "cmd/picture/export/csv.h"
#include "cmd/picture/export/writer.h"
#include "gossip/base/hex.h"

static void add_name(struct writer *writer, struct csv *csv, uint32_t event)
{
    struct text name = {0};

    if (event != PICTURE_NONE)
        writer_add_name(writer, event, &name);
    csv_add(csv, writer_string(writer, &name));
    text_clear(&name);
}

static void add_content(struct writer *writer, struct csv *csv, const struct picture_event *event)
{
    char hash[2 * GOSSIP_HASH_SIZE + 1];
    struct text clock = {0};

    hex_write(event->hash, GOSSIP_HASH_SIZE, hash);
    writer_add_clock(writer, &event->clock, &clock);
    csv_add_bytes(csv, event->data, event->size);
    csv_add(csv, writer_string(writer, &clock));
    csv_add(csv, hash);
    add_name(writer, csv, event->is_reissue ? event->replaces : PICTURE_NONE);
    text_clear(&clock);
}

void deliveries_write(struct writer *writer)
{
    const struct picture *picture = writer->picture;
    struct csv csv = {.text = &writer->text};

    text_add(csv.text,
             "time_ms,node,what,event,writer,from,delay_ms,kind,data,clock,hash,replaces\n");
    for (size_t i = 0; i < picture->delivery_count && writer_goes_on(writer); i++) {
        const struct picture_delivery *delivery = &picture->deliveries[i];
        const struct picture_event *event = &picture->events[delivery->event];

        csv_add_count(&csv, delivery->time_ms);
        csv_add(&csv, picture->nodes[delivery->node]);
        csv_add(&csv, delivery->is_own ? "published" : "delivered");
        add_name(writer, &csv, delivery->event);
        csv_add(&csv, picture->nodes[event->node]);
        csv_add(&csv, delivery->from == PICTURE_NONE ? NULL : picture->nodes[delivery->from]);
        if (delivery->is_own)
            csv_add(&csv, NULL);
        else
            csv_add_count(&csv, delivery->time_ms - event->time_ms);
        csv_add(&csv, event->is_internal ? "internal" : event->data ? "event" : "delete");
        if (delivery->is_own)
            add_content(writer, &csv, event);
        else
            text_add(csv.text, ",,,,");
        csv_end_row(&csv);
    }
}
