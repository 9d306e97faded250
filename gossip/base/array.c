#include "gossip/base/array.h"

#include <stdckdint.h>
#include <stdint.h>
#include <stdlib.h>

constexpr int CAPACITY_MIN = 16;

void *array_reserve(void *items, size_t *capacity, size_t count, size_t size)
{
    size_t wider = *capacity == 0 ? CAPACITY_MIN : *capacity;
    size_t bytes;
    void *moved;

    if (count <= *capacity && items != nullptr)
        return items;
    while (wider < count && wider <= SIZE_MAX / 2)
        wider *= 2; /* Doubling keeps the total cost of all moves linear. */
    if (wider < count || ckd_mul(&bytes, wider, size))
        return nullptr;
    moved = realloc(items, bytes);
    if (moved != nullptr)
        *capacity = wider;
    return moved;
}
