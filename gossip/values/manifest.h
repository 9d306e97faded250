/*
 * The manifest of a sorted set: which segments there are. It is one entry of the store's table, and
 * changes in the same commit as the segments.
 *
 * Its key in SPACE_MANIFEST is "keys". Its value has varints: the delivery number up to which
 * events are listed, the last segment number, and for each segment its number, level, state and
 * mark. A growing segment also has the size and the bytes of its last item.
 */
#ifndef GOSSIP_MANIFEST_H
#define GOSSIP_MANIFEST_H

#include "gossip/values/segment.h"

constexpr int MERGED_AT_ONCE = 8;
constexpr int LEVELS = 16; /* Enough for ever: it takes 8^15 flushes to reach the last level. */
/* Room for what each level has at rest, and for the flushes during a long merge. */
constexpr int SEGMENTS_MAX = 12 * LEVELS;

enum segment_state {
    SEGMENT_LIVE,    /* It is complete, and readers use it. */
    SEGMENT_GROWING, /* The first live segments of the level below are being merged into it. */
    SEGMENT_DEAD,    /* Its items are in another segment. Its blocks are being removed. */
};

struct segment {
    uint64_t number;
    unsigned level;
    enum segment_state state;
    uint64_t mark; /* The mark of the newest flush whose items are in this segment. */
};

struct manifest {
    uint64_t mark;
    uint64_t last_number;
    size_t count;
    struct segment segments[SEGMENTS_MAX]; /* Ascending by number. */
    struct item merged[LEVELS];            /* The last item of each level's growing segment. */
};

/* Reads it into manifest, which is all zero, and stays so if the table has none. DAMAGED, IO,
 * NOMEM. */
int manifest_load(struct manifest *manifest, struct gossip_table *table);

/* Adds it to changes. NOMEM. */
int manifest_write(const struct manifest *manifest, struct table_changes *changes);

/* Appends a segment with a new number. NULL: there is no room. */
struct segment *manifest_add(struct manifest *manifest, unsigned level, enum segment_state state);

#endif
