/*
 * A segment: short byte strings in ascending order, written once, in blocks of the store's table
 * (elsewhere: an SSTable).
 *
 * A block is stored under its last item, and begins with the last item of the block before. The
 * first block begins with the empty item, and the last one ends with item_end. So a reader notices
 * a block that is missing.
 *
 * In SPACE_BLOCKS, a block's key is the segment's number (8 bytes) and its last item. Each item is
 * stored as the number of leading bytes that it shares with the item before, the number of
 * remaining bytes (both varints), and those bytes.
 */
#ifndef GOSSIP_SEGMENT_H
#define GOSSIP_SEGMENT_H

#include "gossip/base/arena.h"
#include "gossip/gossip.h"

constexpr int ITEM_MAX = GOSSIP_VALUE_KEY_MAX + 16;
constexpr int BLOCK_MAX = 2000; /* With its key, so that two blocks fill a page of SQLite. */

/* The spaces of the store's table that are in use. */
constexpr int SPACE_MANIFEST = 1;
constexpr int SPACE_BLOCKS = 2;
constexpr int SPACE_MARKS = 3;       /* struct floor_marks */
constexpr int SPACE_BASES = 4;       /* By author: struct base. */
constexpr int SPACE_LASTS = 5;       /* By author: its event at the floor, in a struct anchor. */
constexpr int SPACE_AUDITS = 6;      /* By member: the state in which we last compared values. */
constexpr int SPACE_LASTS_AGAIN = 7; /* A copy of SPACE_LASTS, for a recovery. */
constexpr int SPACE_KEPT = 8; /* The excerpts of kept events, by place. The second side is 9. */
/* The links that those excerpts share, by author and seal. The second side is 11. */
constexpr int SPACE_LINKS = 10;
constexpr int SPACE_ARRIVALS = 12; /* When events have arrived. */
constexpr int SPACE_TTL = 13;      /* By time: when to look at a value that expires. */
/* Nothing is saved here. A scan may show one entry, whose value of 8 bytes tells how many more
 * bytes the store's volume has. Programs copy a table's functions, so those cannot grow. */
constexpr int SPACE_VOLUME = 14;
/* A second copy of each reference, by index, for a recovery. */
constexpr int SPACE_REFERENCES = 20;
constexpr int SPACE_RECOVERY = 32; /* Up to 63. Empty, except during a recovery. */

struct item {
    size_t size;
    uint8_t bytes[ITEM_MAX];
};

/* Follows all items: no other begins with the byte 0xff. */
extern const struct item item_end;

int item_compare(const struct item *a, const struct item *b);
void item_set(struct item *item, const uint8_t *bytes, size_t size);

/* Entries to be saved together. All zero: none. */
struct table_changes {
    struct arena arena;
    struct gossip_entry *entries;
    size_t count;
    size_t capacity;
};

/* Appends a copy of entry. NOMEM. */
int table_changes_add(struct table_changes *changes, const struct gossip_entry *entry);
void table_changes_clear(struct table_changes *changes);

struct segment_writer {
    uint64_t segment;
    struct table_changes *changes;
    struct item last;
    size_t count; /* Items in block, without the repeated one. */
    size_t size;
    uint8_t block[BLOCK_MAX];
};

/* Begins to write the items that follow after, the last one written before. */
void segment_write_begin(struct segment_writer *writer, uint64_t segment, const struct item *after,
                         struct table_changes *changes);

/* Appends an item, which is greater than the one before. NOMEM. */
int segment_write(struct segment_writer *writer, const uint8_t *bytes, size_t size);

/* Adds the unfinished block to the changes. NOMEM. */
int segment_write_end(struct segment_writer *writer);

/* A place in a segment. It keeps its block, so a seek nearby reads nothing. To make one, set
 * segment and leave the rest zero. */
struct segment_reader {
    uint64_t segment;
    struct item item;   /* The item that was found. */
    struct item sought; /* There is no item from here to just before item. */
    struct item last;   /* The last item of the block. */
    size_t offset;
    size_t size; /* 0: there is no block. */
    uint8_t block[BLOCK_MAX];
};

/* Moves to the first item that is not less than from, which is not empty; or to the item after
 * after. Past the last one that is item_end. DAMAGED, IO, NOMEM. */
int segment_seek(struct segment_reader *reader, struct gossip_table *table,
                 const struct item *from);
int segment_seek_after(struct segment_reader *reader, struct gossip_table *table,
                       const struct item *after);

/* Whether a seek would only have to go forward in the reader's block. */
bool segment_is_near(const struct segment_reader *reader, const struct item *from);

/* segment_rewind() goes to the block's first item, which repeats the last of the block before.
 * segment_step() goes to the next item. Both return false if there is none, or the block is
 * damaged. Do not seek with the reader afterwards. */
bool segment_rewind(struct segment_reader *reader);
bool segment_step(struct segment_reader *reader);

/* Adds the removal of blocks to changes, until these have limit entries. Returns 1 if no block is
 * left, else 0. DAMAGED, IO, NOMEM. */
int segment_remove(uint64_t segment, struct gossip_table *table, size_t limit,
                   struct table_changes *changes);

#endif
