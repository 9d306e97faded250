/*
 * A set of events, by number. If there is no memory, the process ends.
 */
#ifndef CMD_EVENT_SET_H
#define CMD_EVENT_SET_H

#include <stddef.h>
#include <stdint.h>

#define EVENT_SET_NONE UINT32_MAX

struct event_set {
    uint64_t *words;
    size_t capacity; /* In words. */
};

void event_set_add(struct event_set *set, uint32_t event);
void event_set_remove(struct event_set *set, uint32_t event);
bool event_set_has(const struct event_set *set, uint32_t event);
void event_set_copy(struct event_set *set, const struct event_set *other);
void event_set_clear(struct event_set *set);

/* The least event of a, from first on, that b does not have; EVENT_SET_NONE if there is none. */
uint32_t event_set_missing(const struct event_set *a, const struct event_set *b, uint32_t first);

#endif
