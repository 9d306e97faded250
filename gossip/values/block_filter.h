/*
 * Filters that let a lookup skip the blocks of a segment that cannot have its name, much as Bloom
 * filters do. The name of an item is what stands before its first zero byte. A filter holds a
 * 16-bit hash of each name in one block. It gives a false match about once in 600 times, which only
 * costs a read.
 *
 * A block gets its filter when it is first read. Filters are never saved.
 */
#ifndef GOSSIP_BLOCK_FILTER_H
#define GOSSIP_BLOCK_FILTER_H

#include "gossip/values/segment.h"

/* The filters of one segment, in the order of their blocks. All zero: none. */
struct block_filters {
    struct block_filter **items;
    size_t count;
    size_t capacity;
    size_t bytes; /* The memory that they take. */
};

enum filter_answer { FILTER_UNKNOWN, FILTER_LACKS, FILTER_MAY_HAVE };

uint16_t block_filter_hash(const struct item *item);

/* Whether a seek to from could find an item with the same name as from. hash is
 * block_filter_hash(from). UNKNOWN: that block has no filter yet. */
enum filter_answer block_filters_ask(const struct block_filters *filters, const struct item *from,
                                     uint16_t hash);

/* Adds the filter of the reader's block, which has none. Without memory, or if the block is
 * damaged, it adds nothing. */
void block_filters_add(struct block_filters *filters, const struct segment_reader *reader);

void block_filters_clear(struct block_filters *filters);

#endif
