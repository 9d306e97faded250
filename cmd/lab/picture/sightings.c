#include "cmd/lab/picture/sightings.h"

#include <stdlib.h>

#include "cmd/lab/base/allocate.h"

/* How far the deliveries of one node are in the picture. */
struct lane {
    size_t next;     /* Those before this index are. */
    bool is_waiting; /* For another lane. Only results that contradict themselves come back here. */
};

struct ordering {
    struct sightings *sightings;
    struct picture *picture;
    struct lane *lanes;
    uint64_t now_ms;
};

uint32_t sightings_add_event(struct sightings *sightings, uint32_t author, uint64_t seq,
                             uint32_t node)
{
    struct picture_event event = {
        .author = author, .seq = seq, .node = node, .data = room_copy("", 0)};

    counts_set(&event.clock, author, seq);
    *ROOM_ADD(sightings->events, sightings->event_count, sightings->event_capacity) =
        (struct sighted_event){.event = event, .number = PICTURE_NONE};
    return (uint32_t)sightings->event_count - 1;
}

void sightings_add_delivery(struct sightings *sightings, const struct picture_delivery *delivery)
{
    *ROOM_ADD(sightings->deliveries, sightings->delivery_count, sightings->delivery_capacity) =
        *delivery;
}

static void place_event(struct ordering *ordering, struct sighted_event *sighted)
{
    struct picture_event event = sighted->event;

    event.time_ms = ordering->now_ms;
    event.replaces =
        event.is_reissue ? ordering->sightings->events[event.replaces].number : PICTURE_NONE;
    event.is_reissue = event.replaces != PICTURE_NONE;
    sighted->number = picture_add_event(ordering->picture, &event);
}

/* It calls itself at most once for each node. NOLINTNEXTLINE(misc-no-recursion) */
static void place(struct ordering *ordering, size_t index)
{
    const struct sightings *sightings = ordering->sightings;
    struct picture_delivery delivery = sightings->deliveries[index];
    struct sighted_event *sighted = &sightings->events[delivery.event];
    struct lane *writer = &ordering->lanes[sighted->event.node];

    ordering->lanes[delivery.node] = (struct lane){.next = index + 1, .is_waiting = true};
    for (size_t i = writer->next; sighted->number == PICTURE_NONE && sighted->is_published &&
                                  !writer->is_waiting && i < sightings->delivery_count;
         i++)
        if (sightings->deliveries[i].node == sighted->event.node)
            place(ordering, i);
    ordering->lanes[delivery.node].is_waiting = false;
    if (sighted->number == PICTURE_NONE)
        place_event(ordering, sighted);
    delivery.event = sighted->number;
    delivery.time_ms = ordering->now_ms;
    if (!delivery.is_own)
        picture_add_delivery(ordering->picture, &delivery);
}

void sightings_finish(struct sightings *sightings, struct picture *picture)
{
    struct ordering ordering = {.sightings = sightings,
                                .picture = picture,
                                .lanes = room_new((picture->node_count + 1) * sizeof(struct lane))};

    for (size_t i = 0; i < sightings->delivery_count; i++) {
        ordering.now_ms = sightings->deliveries[i].time_ms;
        if (i >= ordering.lanes[sightings->deliveries[i].node].next)
            place(&ordering, i);
    }
    for (size_t i = 0; i < sightings->event_count; i++) {
        counts_clear(&sightings->events[i].event.clock);
        free(sightings->events[i].event.data);
        free(sightings->events[i].event.key);
    }
    free(ordering.lanes);
    free(sightings->events);
    free(sightings->deliveries);
    *sightings = (struct sightings){};
}
