#include "gossip/values/blobs.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

constexpr int CHUNK_SIZE = 65536;
constexpr int CHUNKS_MAX = 255;
constexpr int KEY_MAX = 512;

constexpr int IS_WHOLE = 1;
constexpr int IS_PAST = 2;

struct getting {
    struct blob_key key;
    struct writer *blob;
};

static int take_chunk(void *context, const struct gossip_entry *entry)
{
    const struct getting *getting = context;
    struct writer *blob = getting->blob;

    if (entry->key_size != getting->key.size + 1 ||
        memcmp(entry->key, getting->key.bytes, getting->key.size) != 0)
        return IS_PAST;
    if (entry->key[getting->key.size] != blob->size / CHUNK_SIZE)
        return GOSSIP_ERR_DAMAGED;
    writer_reserve(blob, entry->value_size);
    write_bytes(blob, entry->value, entry->value_size);
    if (blob->failed)
        return GOSSIP_ERR_NOMEM;
    return entry->value_size < CHUNK_SIZE ? IS_WHOLE : 0;
}

int blob_get(struct gossip_table *table, struct blob_key key, struct writer *blob)
{
    int result;

    blob->size = 0;
    blob->failed = false;
    result = table->ops->scan(table, key.space, key.bytes, key.size, take_chunk,
                              &(struct getting){key, blob});
    if (result < 0 || result == IS_WHOLE)
        return result;
    return blob->size == 0 ? 0 : GOSSIP_ERR_DAMAGED;
}

/* bytes NULL removes the chunk. */
static int change_chunk(struct table_changes *changes, struct blob_key key, size_t offset,
                        const uint8_t *bytes, size_t size)
{
    uint8_t name[KEY_MAX];

    assert(key.size < KEY_MAX && offset / CHUNK_SIZE < CHUNKS_MAX);
    memcpy(name, key.bytes, key.size);
    name[key.size] = (uint8_t)(offset / CHUNK_SIZE);
    return table_changes_add(changes,
                             &(struct gossip_entry){key.space, name, key.size + 1, bytes,
                                                    size < CHUNK_SIZE ? size : CHUNK_SIZE});
}

int blob_put(struct table_changes *changes, struct blob_key key, const struct writer *blob,
             size_t old_size)
{
    int error = blob->failed ? GOSSIP_ERR_NOMEM : GOSSIP_OK;
    size_t offset = 0;

    for (; offset <= blob->size && error >= 0; offset += CHUNK_SIZE)
        error = change_chunk(changes, key, offset, blob->data + offset, blob->size - offset);
    for (; offset <= old_size && error >= 0; offset += CHUNK_SIZE)
        error = change_chunk(changes, key, offset, nullptr, 0);
    return error;
}

int blob_replace(struct gossip_table *table, struct table_changes *changes, struct blob_key key,
                 const struct writer *blob)
{
    struct writer old = {};
    int error = blob_get(table, key, &old);

    free(old.data);
    return error < 0 ? error : blob_put(changes, key, blob, old.size);
}

int blob_remove(struct table_changes *changes, struct blob_key key, size_t size)
{
    int error = GOSSIP_OK;

    for (size_t offset = 0; offset <= size && error >= 0; offset += CHUNK_SIZE)
        error = change_chunk(changes, key, offset, nullptr, 0);
    return error;
}

struct removing {
    struct table_changes *changes;
    size_t limit;
};

static int remove_entry(void *context, const struct gossip_entry *entry)
{
    const struct removing *removing = context;

    if (removing->changes->count >= removing->limit)
        return 1;
    return table_changes_add(
        removing->changes,
        &(struct gossip_entry){entry->space, entry->key, entry->key_size, nullptr, 0});
}

int blobs_remove_all(struct gossip_table *table, uint32_t space, size_t limit,
                     struct table_changes *changes)
{
    return table->ops->scan(table, space, (const uint8_t *)"", 0, remove_entry,
                            &(struct removing){changes, limit});
}
