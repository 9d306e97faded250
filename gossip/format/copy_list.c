#include "gossip/format/copy_list.h"

#include <string.h>

void copy_list_write(const struct copy_list *list, struct writer *writer)
{
    append_varint(writer, list->count);
    for (size_t i = 0; i < list->count; i++) {
        append_varint(writer, list->copies[i].seq);
        append_bytes(writer, list->copies[i].original, LISTED_HASH_SIZE);
    }
    append_varint(writer, list->branch_count);
    for (size_t i = 0; i < list->branch_count; i++) {
        append_bytes(writer, list->branches[i].author, GOSSIP_ID_SIZE);
        append_bytes(writer, list->branches[i].first_hash, GOSSIP_HASH_SIZE);
        append_varint(writer, list->branches[i].first_hlc);
        append_varint(writer, list->branches[i].last);
    }
}

static size_t read_count(struct reader *reader, size_t most)
{
    uint64_t count = read_varint(reader);

    reader->failed = reader->failed || count > most;
    return reader->failed ? 0 : (size_t)count;
}

static void read_into(struct reader *reader, size_t size, uint8_t *ret_bytes)
{
    const uint8_t *bytes = read_bytes(reader, size);

    if (bytes != nullptr)
        memcpy(ret_bytes, bytes, size);
}

bool copy_list_read(const struct frame *frame, struct copy_list *ret_list)
{
    struct reader reader = {};

    if (!list_field_find(frame, &reader.data, &reader.size))
        return false;
    ret_list->count = read_count(&reader, LISTED_COPIES_MAX);
    for (size_t i = 0; i < ret_list->count; i++) {
        ret_list->copies[i].seq = read_varint(&reader);
        reader.failed =
            reader.failed || (i > 0 && ret_list->copies[i].seq <= ret_list->copies[i - 1].seq);
        read_into(&reader, LISTED_HASH_SIZE, ret_list->copies[i].original);
    }
    ret_list->branch_count = read_count(&reader, LISTED_BRANCHES_MAX);
    for (size_t i = 0; i < ret_list->branch_count; i++) {
        read_into(&reader, GOSSIP_ID_SIZE, ret_list->branches[i].author);
        read_into(&reader, GOSSIP_HASH_SIZE, ret_list->branches[i].first_hash);
        ret_list->branches[i].first_hlc = read_varint(&reader);
        ret_list->branches[i].last = read_varint(&reader);
    }
    return !reader.failed;
}
