#include "gossip/values/manifest.h"

#include <assert.h>

#include "gossip/base/bytes.h"

constexpr int MANIFEST_MAX =
    (3 + SEGMENTS_MAX) * (2 * VARINT_MAX_SIZE + 2) + LEVELS * (2 + ITEM_MAX);

static const uint8_t name[] = {'k', 'e', 'y', 's'};

static bool read_segment(struct reader *reader, struct manifest *manifest)
{
    uint64_t before = manifest->count == 0 ? 0 : manifest->segments[manifest->count - 1].number;
    uint64_t number = read_varint(reader);
    uint64_t level = read_varint(reader);
    uint64_t state = read_varint(reader);
    uint64_t mark = read_varint(reader);

    if (manifest->count == SEGMENTS_MAX || number <= before || number > manifest->last_number ||
        level >= LEVELS || state > SEGMENT_DEAD)
        return false;
    manifest->segments[manifest->count++] =
        (struct segment){number, (unsigned)level, (enum segment_state)state, mark};
    if (state == SEGMENT_GROWING) {
        uint64_t size = read_varint(reader);
        const uint8_t *bytes = size < ITEM_MAX ? read_bytes(reader, (size_t)size) : nullptr;

        if (bytes == nullptr || size == 0 || manifest->merged[level].size > 0)
            return false;
        item_set(&manifest->merged[level], bytes, (size_t)size);
    }
    return !reader->failed;
}

static int take_manifest(void *context, const struct gossip_entry *entry)
{
    struct reader reader = {entry->value, entry->value_size, 0, false};
    struct manifest *manifest = context;

    if (bytes_compare(entry->key, entry->key_size, name, sizeof(name)) != 0)
        return 0;
    manifest->mark = read_varint(&reader);
    manifest->last_number = read_varint(&reader);
    while (!reader.failed && reader.offset < reader.size)
        reader.failed = !read_segment(&reader, manifest);
    return reader.failed ? GOSSIP_ERR_DAMAGED : 1;
}

static int refuse_block(void *, const struct gossip_entry *)
{
    return GOSSIP_ERR_DAMAGED;
}

int manifest_load(struct manifest *manifest, struct gossip_table *table)
{
    int found =
        table->ops->scan(table, SPACE_MANIFEST, name, sizeof(name), take_manifest, manifest);

    /* Blocks without a manifest mean damage. If we took the index for empty, new segments would
     * reuse the numbers of those blocks. */
    if (found == 0)
        found = table->ops->scan(table, SPACE_BLOCKS, name, 0, refuse_block, nullptr);
    return found < 0 ? found : GOSSIP_OK;
}

int manifest_write(const struct manifest *manifest, struct table_changes *changes)
{
    uint8_t bytes[MANIFEST_MAX];
    struct writer writer = {bytes, sizeof(bytes), 0, false};

    write_varint(&writer, manifest->mark);
    write_varint(&writer, manifest->last_number);
    for (size_t i = 0; i < manifest->count; i++) {
        const struct segment *segment = &manifest->segments[i];
        const struct item *merged = &manifest->merged[segment->level];

        write_varint(&writer, segment->number);
        write_varint(&writer, segment->level);
        write_varint(&writer, segment->state);
        write_varint(&writer, segment->mark);
        if (segment->state == SEGMENT_GROWING) {
            write_varint(&writer, merged->size);
            write_bytes(&writer, merged->bytes, merged->size);
        }
    }
    assert(!writer.failed);
    return table_changes_add(
        changes, &(struct gossip_entry){SPACE_MANIFEST, name, sizeof(name), bytes, writer.size});
}

struct segment *manifest_add(struct manifest *manifest, unsigned level, enum segment_state state)
{
    if (manifest->count == SEGMENTS_MAX)
        return nullptr;
    manifest->segments[manifest->count] =
        (struct segment){++manifest->last_number, level, state, manifest->mark};
    return &manifest->segments[manifest->count++];
}
