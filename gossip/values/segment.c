#include "gossip/values/segment.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "gossip/base/array.h"
#include "gossip/base/bytes.h"

constexpr int NUMBER_SIZE = 8;
constexpr int BLOCK_KEY_MAX = NUMBER_SIZE + ITEM_MAX;
constexpr int LENGTHS_MAX = 4; /* The two varints before an item. */

const struct item item_end = {1, {0xff}};

int item_compare(const struct item *a, const struct item *b)
{
    return bytes_compare(a->bytes, a->size, b->bytes, b->size);
}

void item_set(struct item *item, const uint8_t *bytes, size_t size)
{
    assert(size <= ITEM_MAX);
    memmove(item->bytes, bytes, size);
    item->size = size;
}

int table_changes_add(struct table_changes *changes, const struct gossip_entry *entry)
{
    struct gossip_entry copy = *entry;
    struct gossip_entry *entries =
        array_reserve(changes->entries, &changes->capacity, changes->count + 1, sizeof(*entries));

    if (entries == nullptr)
        return GOSSIP_ERR_NOMEM;
    changes->entries = entries;
    copy.key = arena_copy(&changes->arena, entry->key, entry->key_size);
    if (entry->value != nullptr)
        copy.value = arena_copy(&changes->arena, entry->value, entry->value_size);
    if (copy.key == nullptr || (entry->value != nullptr && copy.value == nullptr))
        return GOSSIP_ERR_NOMEM;
    entries[changes->count++] = copy;
    return GOSSIP_OK;
}

void table_changes_clear(struct table_changes *changes)
{
    arena_clear(&changes->arena);
    free(changes->entries);
    *changes = (struct table_changes){};
}

static size_t block_key(uint64_t segment, const struct item *item, uint8_t ret_key[BLOCK_KEY_MAX])
{
    put_fixed(ret_key, segment, NUMBER_SIZE);
    memcpy(ret_key + NUMBER_SIZE, item->bytes, item->size);
    return NUMBER_SIZE + item->size;
}

static bool is_block_of(const struct gossip_entry *entry, uint64_t segment)
{
    return entry->key_size > NUMBER_SIZE && get_fixed(entry->key, NUMBER_SIZE) == segment;
}

/* Appends an item without the first bytes, which it shares with the item before. */
static void append(struct segment_writer *writer, const uint8_t *bytes, size_t size, size_t shared)
{
    struct writer block = {writer->block, BLOCK_MAX, writer->size, false};

    write_varint(&block, shared);
    write_varint(&block, size - shared);
    write_bytes(&block, bytes + shared, size - shared);
    assert(!block.failed);
    writer->size = block.size;
    item_set(&writer->last, bytes, size);
}

void segment_write_begin(struct segment_writer *writer, uint64_t segment, const struct item *after,
                         struct table_changes *changes)
{
    writer->segment = segment;
    writer->changes = changes;
    writer->count = 0;
    writer->size = 0;
    append(writer, after->bytes, after->size, 0);
}

int segment_write_end(struct segment_writer *writer)
{
    uint8_t key[BLOCK_KEY_MAX];
    size_t key_size = block_key(writer->segment, &writer->last, key);

    if (writer->count == 0)
        return GOSSIP_OK;
    return table_changes_add(writer->changes, &(struct gossip_entry){SPACE_BLOCKS, key, key_size,
                                                                     writer->block, writer->size});
}

int segment_write(struct segment_writer *writer, const uint8_t *bytes, size_t size)
{
    size_t shared = 0;

    while (shared < size && shared < writer->last.size &&
           bytes[shared] == writer->last.bytes[shared])
        shared++;
    if (writer->size + LENGTHS_MAX + (size - shared) + NUMBER_SIZE + size > BLOCK_MAX) {
        int error = segment_write_end(writer);

        if (error < 0)
            return error;
        segment_write_begin(writer, writer->segment, &writer->last, writer->changes);
    }
    append(writer, bytes, size, shared);
    writer->count++;
    return GOSSIP_OK;
}

bool segment_step(struct segment_reader *reader)
{
    struct reader block = {reader->block, reader->size, reader->offset, false};
    uint64_t shared = read_varint(&block);
    uint64_t rest = read_varint(&block);

    if (block.failed || shared > reader->item.size || rest >= ITEM_MAX - shared ||
        rest > block.size - block.offset)
        return false;
    memmove(reader->item.bytes + shared, block.data + block.offset, (size_t)rest);
    reader->item.size = (size_t)(shared + rest);
    reader->offset = block.offset + (size_t)rest;
    return true;
}

bool segment_rewind(struct segment_reader *reader)
{
    reader->offset = 0;
    reader->item.size = 0;
    return segment_step(reader);
}

bool segment_is_near(const struct segment_reader *reader, const struct item *from)
{
    return reader->size > 0 && reader->offset > 0 && item_compare(&reader->sought, from) <= 0 &&
           item_compare(from, &reader->last) <= 0;
}

/* Returns whether from falls into the block that the reader holds. If so, rewinds as needed, so
 * that stepping forward finds it. */
static bool approach(struct segment_reader *reader, const struct item *from)
{
    if (segment_is_near(reader, from))
        return true;
    if (reader->size == 0 || item_compare(from, &reader->last) > 0)
        return false;
    if (segment_rewind(reader) && item_compare(&reader->item, from) < 0)
        return true;
    reader->offset = 0;
    return false;
}

static int take_block(void *context, const struct gossip_entry *entry)
{
    struct segment_reader *reader = context;

    if (!is_block_of(entry, reader->segment) || entry->key_size > BLOCK_KEY_MAX ||
        entry->value_size > BLOCK_MAX)
        return GOSSIP_ERR_DAMAGED;
    item_set(&reader->last, entry->key + NUMBER_SIZE, entry->key_size - NUMBER_SIZE);
    memcpy(reader->block, entry->value, entry->value_size);
    reader->size = entry->value_size;
    reader->offset = 0;
    return 1;
}

static int load_block(struct segment_reader *reader, struct gossip_table *table,
                      const struct item *from)
{
    uint8_t key[BLOCK_KEY_MAX];
    size_t key_size = block_key(reader->segment, from, key);
    int found = table->ops->scan(table, SPACE_BLOCKS, key, key_size, take_block, reader);

    if (found < 0)
        return found;
    return found > 0 && approach(reader, from) ? GOSSIP_OK : GOSSIP_ERR_DAMAGED;
}

int segment_seek(struct segment_reader *reader, struct gossip_table *table, const struct item *from)
{
    int error = approach(reader, from) ? GOSSIP_OK : load_block(reader, table, from);

    while (error >= 0 && item_compare(&reader->item, from) < 0)
        error = segment_step(reader) ? GOSSIP_OK : GOSSIP_ERR_DAMAGED;
    if (error < 0)
        reader->size = 0;
    item_set(&reader->sought, from->bytes, from->size);
    return error;
}

int segment_seek_after(struct segment_reader *reader, struct gossip_table *table,
                       const struct item *after)
{
    struct item from;

    assert(after->size < ITEM_MAX);
    item_set(&from, after->bytes, after->size);
    from.bytes[from.size++] = 0;
    return segment_seek(reader, table, &from);
}

struct removal {
    uint64_t segment;
    size_t limit;
    struct table_changes *changes;
    bool has_more;
};

static int remove_block(void *context, const struct gossip_entry *entry)
{
    struct removal *removal = context;

    if (!is_block_of(entry, removal->segment))
        return 1;
    removal->has_more = removal->changes->count >= removal->limit;
    if (removal->has_more)
        return 1;
    return table_changes_add(removal->changes, &(struct gossip_entry){SPACE_BLOCKS, entry->key,
                                                                      entry->key_size, nullptr, 0});
}

int segment_remove(uint64_t segment, struct gossip_table *table, size_t limit,
                   struct table_changes *changes)
{
    struct removal removal = {segment, limit, changes, false};
    uint8_t key[NUMBER_SIZE];
    int error;

    put_fixed(key, segment, sizeof(key));
    error = table->ops->scan(table, SPACE_BLOCKS, key, sizeof(key), remove_block, &removal);
    return error < 0 ? error : !removal.has_more;
}
