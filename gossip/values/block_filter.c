#include "gossip/values/block_filter.h"

#include <stdlib.h>
#include <string.h>

#include "gossip/base/array.h"
#include "gossip/base/bytes.h"

/* Each item takes at least two bytes, for its two lengths. */
constexpr int BLOCK_ITEMS_MAX = BLOCK_MAX / 2;

/* The filter of one block. The block holds the items that are greater than `before`, up to and
 * including `last`. */
struct block_filter {
    uint16_t last_size;
    uint16_t before_size;
    uint16_t count;
    uint8_t bytes[]; /* last, before, and the hashes. */
};

/* FNV-1a. It need not resist attacks: colliding names only make a lookup as slow as it is without
 * filters. */
uint16_t block_filter_hash(const struct item *item)
{
    uint64_t hash = 0x811c9dc5;

    for (size_t i = 0; i < item->size && item->bytes[i] != 0; i++)
        hash = (hash ^ item->bytes[i]) * 0x01000193 & UINT32_MAX;
    return (uint16_t)(hash ^ hash >> 16);
}

/* The place of the first filter whose last item is not less than from. */
static size_t place_of(const struct block_filters *filters, const struct item *from)
{
    size_t low = 0;

    for (size_t high = filters->count; low < high;) {
        size_t middle = low + (high - low) / 2;
        const struct block_filter *filter = filters->items[middle];

        if (bytes_compare(filter->bytes, filter->last_size, from->bytes, from->size) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

enum filter_answer block_filters_ask(const struct block_filters *filters, const struct item *from,
                                     uint16_t hash)
{
    size_t place = place_of(filters, from);
    const struct block_filter *filter = place < filters->count ? filters->items[place] : nullptr;
    const uint8_t *hashes;
    unsigned matches = 0;

    if (filter == nullptr || bytes_compare(filter->bytes + filter->last_size, filter->before_size,
                                           from->bytes, from->size) >= 0)
        return FILTER_UNKNOWN;
    hashes = filter->bytes + filter->last_size + filter->before_size;
    for (size_t i = 0; i < filter->count; i++) {
        uint16_t other;

        memcpy(&other, hashes + i * sizeof(other), sizeof(other));
        matches += other == hash;
    }
    return matches > 0 ? FILTER_MAY_HAVE : FILTER_LACKS;
}

void block_filters_add(struct block_filters *filters, const struct segment_reader *reader)
{
    struct segment_reader walk = *reader;
    uint16_t hashes[BLOCK_ITEMS_MAX];
    struct block_filter **items;
    struct block_filter *filter;
    struct item before;
    size_t count = 0;
    size_t place;
    size_t size;

    if (!segment_rewind(&walk))
        return;
    before = walk.item;
    while (count < BLOCK_ITEMS_MAX && segment_step(&walk))
        hashes[count++] = block_filter_hash(&walk.item);
    if (item_compare(&walk.item, &walk.last) != 0)
        return;
    items = array_reserve(filters->items, &filters->capacity, filters->count + 1,
                          sizeof(struct block_filter *));
    if (items == nullptr)
        return;
    filters->items = items;
    size = sizeof(*filter) + walk.last.size + before.size + count * sizeof(*hashes);
    filter = malloc(size);
    if (filter == nullptr)
        return;
    *filter =
        (struct block_filter){(uint16_t)walk.last.size, (uint16_t)before.size, (uint16_t)count};
    memcpy(filter->bytes, walk.last.bytes, walk.last.size);
    memcpy(filter->bytes + walk.last.size, before.bytes, before.size);
    memcpy(filter->bytes + walk.last.size + before.size, hashes, count * sizeof(*hashes));
    place = place_of(filters, &walk.last);
    memmove(items + place + 1, items + place,
            (filters->count++ - place) * sizeof(struct block_filter *));
    items[place] = filter;
    filters->bytes += size;
}

void block_filters_clear(struct block_filters *filters)
{
    for (size_t i = 0; i < filters->count; i++)
        free(filters->items[i]);
    free(filters->items);
    *filters = (struct block_filters){};
}
