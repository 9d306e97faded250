#include "cmd/lab/base/event_set.h"

#include <stdlib.h>
#include <string.h>

#include "cmd/lab/base/allocate.h"

void event_set_add(struct event_set *set, uint32_t event)
{
    set->words = room_for(set->words, &set->capacity, event / 64 + 1, sizeof(*set->words));
    set->words[event / 64] |= UINT64_C(1) << event % 64;
}

void event_set_remove(struct event_set *set, uint32_t event)
{
    if (event / 64 < set->capacity)
        set->words[event / 64] &= ~(UINT64_C(1) << event % 64);
}

bool event_set_has(const struct event_set *set, uint32_t event)
{
    return event / 64 < set->capacity && (set->words[event / 64] >> event % 64 & 1) != 0;
}

void event_set_copy(struct event_set *set, const struct event_set *other)
{
    size_t used = other->capacity;

    while (used > 0 && other->words[used - 1] == 0)
        used--;
    if (used == 0) {
        event_set_clear(set);
        return;
    }
    set->words = room_for(set->words, &set->capacity, used, sizeof(*set->words));
    memcpy(set->words, other->words, used * sizeof(*set->words));
    memset(set->words + used, 0, (set->capacity - used) * sizeof(*set->words));
}

void event_set_clear(struct event_set *set)
{
    free(set->words);
    *set = (struct event_set){};
}

uint32_t event_set_missing(const struct event_set *a, const struct event_set *b, uint32_t first)
{
    for (size_t i = first / 64; i < a->capacity; i++) {
        uint64_t missing = a->words[i] & ~(i < b->capacity ? b->words[i] : 0);

        if (i == first / 64)
            missing &= UINT64_MAX << first % 64;
        if (missing == 0)
            continue;
        for (uint32_t bit = 0; bit < 64; bit++) {
            if ((missing >> bit & 1) != 0)
                return (uint32_t)i * 64 + bit;
        }
    }
    return EVENT_SET_NONE;
}
