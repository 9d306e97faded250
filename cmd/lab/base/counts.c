#include "cmd/lab/base/counts.h"

#include <stdlib.h>
#include <string.h>

#include "cmd/lab/base/allocate.h"

void counts_set(struct counts *counts, uint32_t author, uint64_t count)
{
    counts->items =
        room_for(counts->items, &counts->capacity, (size_t)author + 1, sizeof(*counts->items));
    counts->items[author] = count;
}

void counts_copy(struct counts *counts, const struct counts *other)
{
    size_t used = other->capacity;

    while (used > 0 && other->items[used - 1] == 0)
        used--;
    if (used == 0) {
        counts_clear(counts);
        return;
    }
    counts->items = room_for(counts->items, &counts->capacity, used, sizeof(*counts->items));
    memcpy(counts->items, other->items, used * sizeof(*counts->items));
    memset(counts->items + used, 0, (counts->capacity - used) * sizeof(*counts->items));
}

bool counts_equal(const struct counts *a, const struct counts *b)
{
    size_t wider = a->capacity > b->capacity ? a->capacity : b->capacity;

    for (size_t i = 0; i < wider; i++) {
        if (counts_get(a, (uint32_t)i) != counts_get(b, (uint32_t)i))
            return false;
    }
    return true;
}

bool counts_cover(const struct counts *a, const struct counts *b)
{
    for (size_t i = 0; i < b->capacity; i++) {
        if (counts_get(a, (uint32_t)i) < b->items[i])
            return false;
    }
    return true;
}

void counts_merge(struct counts *counts, const struct counts *other)
{
    for (uint32_t i = 0; i < other->capacity; i++) {
        if (other->items[i] > counts_get(counts, i))
            counts_set(counts, i, other->items[i]);
    }
}

void counts_clear(struct counts *counts)
{
    free(counts->items);
    *counts = (struct counts){};
}
