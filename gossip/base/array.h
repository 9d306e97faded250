/*
 * Arrays that grow.
 */
#ifndef GOSSIP_ARRAY_H
#define GOSSIP_ARRAY_H

#include <stddef.h>

/* Returns items with room for count items of size bytes each. The array may have moved. *capacity
 * is set to the number of items that there is room for. NULL without memory; then items and
 * *capacity are unchanged. */
void *array_reserve(void *items, size_t *capacity, size_t count, size_t size);

/* The place of the first of count sorted items that compare() does not find less than key. */
static inline size_t array_place(const void *items, size_t count, size_t size, const void *key,
                                 int (*compare)(const void *item, const void *key))
{
    size_t low = 0;

    for (size_t high = count; low < high;) {
        size_t middle = low + (high - low) / 2;

        if (compare((const char *)items + middle * size, key) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

#endif
