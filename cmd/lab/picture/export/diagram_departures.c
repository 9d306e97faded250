/* A run does not record when an event was sent. As on the page, an arrow starts when the sender has
 * the event and the way is open, so that no arrow goes through a partition. */
#include <stdlib.h>

#include "cmd/lab/base/allocate.h"
#include "cmd/lab/picture/export/diagram.h"

struct opening {
    uint64_t time_ms;
    const struct picture_span *span; /* Ends then. */
};

static int compare_openings(const void *a, const void *b)
{
    const struct opening *first = a;
    const struct opening *second = b;

    return (first->time_ms > second->time_ms) - (first->time_ms < second->time_ms);
}

/* opened_ms has a row for each sender, and a column for each receiver. */
static void open_ways(const struct picture_span *span, size_t node_count, uint64_t *opened_ms)
{
    uint64_t *row = &opened_ms[span->node * node_count];

    if (span->from_ms == span->to_ms)
        return;
    if (span->kind == PICTURE_CUT) {
        row[span->other] = span->to_ms;
        return;
    }
    for (size_t node = 0; node < node_count; node++) {
        if (span->kind != PICTURE_SIDE)
            row[node] = opened_ms[node * node_count + span->node] = span->to_ms;
        else if ((span - span->node)[node].other != span->other)
            row[node] = span->to_ms;
    }
}

static void wait_for_openings(const struct writer *writer, uint64_t *departures_ms)
{
    const struct picture *picture = writer->picture;
    size_t node_count = picture->node_count;
    uint64_t *opened_ms = room_new(node_count * node_count * sizeof(*opened_ms));
    struct opening *openings = room_new(picture->span_count * sizeof(*openings));

    for (size_t i = 0; i < picture->span_count; i++)
        openings[i] = (struct opening){picture->spans[i].to_ms, &picture->spans[i]};
    qsort(openings, picture->span_count, sizeof(*openings), compare_openings);
    for (size_t i = 0, next = 0; i < writer->arrow_count; i++) {
        const struct picture_delivery *to = &picture->deliveries[writer->arrows[i].to];
        size_t way = picture->deliveries[writer->arrows[i].from].node * node_count + to->node;

        while (next < picture->span_count && openings[next].time_ms <= to->time_ms)
            open_ways(openings[next++].span, node_count, opened_ms);
        if (departures_ms[i] < opened_ms[way])
            departures_ms[i] = opened_ms[way];
    }
    free(openings);
    free(opened_ms);
}

/* Beside the exchanges, an arrow starts no earlier than the one that has brought its event. */
static void wait_for_exchanges(const struct writer *writer, uint64_t *departures_ms)
{
    const struct picture *picture = writer->picture;
    const struct picture_exchange *next = picture->exchanges;
    size_t count = picture->node_count;
    uint64_t *met_ms = room_new(count * count * sizeof(*met_ms));

    for (size_t i = 0; i < writer->arrow_count; i++) {
        const struct picture_delivery *to = &picture->deliveries[writer->arrows[i].to];
        size_t way = picture->deliveries[writer->arrows[i].from].node * count + to->node;

        for (; next < picture->exchanges + picture->exchange_count && next->time_ms < to->time_ms;
             next++)
            if (next->answer != PICTURE_IN_STEP)
                met_ms[next->node * count + next->peer] = met_ms[next->peer * count + next->node] =
                    next->time_ms;
        if (to->via == PICTURE_VIA_EXCHANGE && departures_ms[i] < met_ms[way])
            departures_ms[i] = met_ms[way];
    }
    free(met_ms);
}

uint64_t *diagram_find_departures(const struct writer *writer)
{
    uint64_t *departures_ms = room_new((writer->arrow_count + 1) * sizeof(*departures_ms));

    for (size_t i = 0; i < writer->arrow_count; i++)
        departures_ms[i] = writer->times_ms[writer->arrows[i].from];
    if (writer->picture->span_count > 0)
        wait_for_openings(writer, departures_ms);
    if (writer->extras.has_exchanges && writer->picture->exchange_count > 0)
        wait_for_exchanges(writer, departures_ms);
    return departures_ms;
}
