/*
 * Puts what an experiment has seen into causal order. It reads real processes one after the other,
 * so it can see a delivery a moment before the writer shows the event.
 */
#ifndef CMD_PICTURE_SIGHTINGS_H
#define CMD_PICTURE_SIGHTINGS_H

#include "cmd/lab/picture/picture.h"

struct sighted_event {
    struct picture_event
        event;         /* Owns its clock and texts. replaces is a number of these events. */
    bool is_published; /* Its writer has shown it. */
    uint32_t number;   /* In the picture. PICTURE_NONE: it is not there yet. */
};

struct sightings {
    struct sighted_event *events;
    size_t event_count, event_capacity;
    struct picture_delivery *deliveries; /* As they were seen, with the numbers of these events. */
    size_t delivery_count, delivery_capacity;
};

/* Adds an event of which only the name is known yet, and returns its number. */
uint32_t sightings_add_event(struct sightings *sightings, uint32_t author, uint64_t seq,
                             uint32_t node);
void sightings_add_delivery(struct sightings *sightings, const struct picture_delivery *delivery);

/* Adds events and deliveries to picture, and frees them here. Each node's order stays. Where an
 * event was delivered before it was written, the writer's deliveries up to it move to that time. */
void sightings_finish(struct sightings *sightings, struct picture *picture);

#endif
