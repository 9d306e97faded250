/*
 * How many events of each author: a prefix of its events, each. If there is no memory, the process
 * ends.
 */
#ifndef CMD_COUNTS_H
#define CMD_COUNTS_H

#include <stddef.h>
#include <stdint.h>

struct counts {
    uint64_t *items;
    size_t capacity;
};

static inline uint64_t counts_get(const struct counts *counts, uint32_t author)
{
    return author < counts->capacity ? counts->items[author] : 0;
}

void counts_set(struct counts *counts, uint32_t author, uint64_t count);
void counts_copy(struct counts *counts, const struct counts *other);
bool counts_equal(const struct counts *a, const struct counts *b);
bool counts_cover(const struct counts *a, const struct counts *b);    /* a >= b, each. */
void counts_merge(struct counts *counts, const struct counts *other); /* The greater, each. */
void counts_clear(struct counts *counts);

#endif
