#include "gossip/format/page.h"

#include <assert.h>
#include <string.h>

constexpr int SEQ_SIZE = 8;
constexpr int DOT_SIZE = GOSSIP_ID_SIZE + SEQ_SIZE;
constexpr int LENGTH_SIZE = 4;
constexpr int PACKED = 0x80;

void place_make(const char *key, const uint8_t *author, uint64_t seq, struct place *ret_place)
{
    struct writer writer = {ret_place->bytes, PLACE_MAX, 0, false};

    write_bytes(&writer, key, strlen(key) + 1);
    write_bytes(&writer, author, GOSSIP_ID_SIZE);
    write_fixed(&writer, seq, SEQ_SIZE);
    assert(!writer.failed);
    ret_place->size = writer.size;
}

int place_compare(const struct place *a, const struct place *b)
{
    return bytes_compare(a->bytes, a->size, b->bytes, b->size);
}

bool place_read(const uint8_t *bytes, size_t size, struct place *ret_place)
{
    if (size <= DOT_SIZE || size > PLACE_MAX ||
        strnlen((const char *)bytes, size) != size - DOT_SIZE - 1)
        return false;
    memcpy(ret_place->bytes, bytes, size);
    ret_place->size = size;
    return true;
}

const char *place_key(const struct place *place)
{
    return place->size == 0 ? "" : (const char *)place->bytes;
}

const uint8_t *place_author(const struct place *place)
{
    return place->bytes + place->size - DOT_SIZE;
}

uint64_t place_seq(const struct place *place)
{
    return get_fixed(place->bytes + place->size - SEQ_SIZE, SEQ_SIZE);
}

void query_write(const struct query *query, struct writer *writer)
{
    write_fixed(writer, query->kind | (query->is_packed ? PACKED : 0), 1);
    write_bytes(writer, query->after.bytes, query->after.size);
}

bool query_read(const uint8_t *bytes, size_t size, struct query *ret_query)
{
    if (size == 0 || bytes[0] % PACKED < QUERY_AUTHORS || bytes[0] % PACKED > QUERY_LIST_HASH)
        return false;
    *ret_query = (struct query){.kind = bytes[0] % PACKED, .is_packed = bytes[0] >= PACKED};
    return size == 1 || place_read(bytes + 1, size - 1, &ret_query->after);
}

size_t page_begin(struct writer *page, enum page_item_kind kind)
{
    writer_reserve(page, 1 + LENGTH_SIZE);
    write_fixed(page, kind, 1);
    write_fixed(page, 0, LENGTH_SIZE);
    return page->size;
}

void page_end(struct writer *page, size_t start)
{
    if (!page->failed)
        put_fixed(page->data + start - LENGTH_SIZE, page->size - start, LENGTH_SIZE);
}

void page_add(struct writer *page, enum page_item_kind kind, const void *bytes, size_t size)
{
    size_t start = page_begin(page, kind);

    writer_reserve(page, size);
    write_bytes(page, bytes, size);
    page_end(page, start);
}

bool page_next(struct reader *page, struct page_item *ret_item)
{
    if (page->offset == page->size)
        return false;
    ret_item->kind = (uint8_t)read_fixed(page, 1);
    ret_item->size = (size_t)read_fixed(page, LENGTH_SIZE);
    ret_item->bytes = read_bytes(page, ret_item->size);
    return !page->failed;
}

bool page_read_kept(const struct page_item *item, struct excerpt *ret_excerpt,
                    struct place *ret_place)
{
    const struct frame *frame = &ret_excerpt->frame;
    char key[GOSSIP_VALUE_KEY_MAX + 1] = "";
    const uint8_t *bytes;
    size_t size;

    if (!excerpt_read(item->bytes, item->size, ret_excerpt))
        return false;
    if (item->kind == PAGE_COPY
            ? !frame_is_copy_or_list(frame)
            : !frame_copy_key(frame, key) || !payload_find(frame, &bytes, &size))
        return false;
    place_make(key, ret_excerpt->author, ret_excerpt->seq, ret_place);
    return true;
}

void page_add_author(struct writer *page, const struct page_author *author)
{
    size_t mentions_size = author->mention_count * PAGE_MENTION_SIZE;
    size_t start = page_begin(page, PAGE_AUTHOR);

    writer_reserve(page, GOSSIP_KEY_SIZE + GOSSIP_EPOCH_SIZE + 2 * VARINT_MAX_SIZE + mentions_size);
    write_bytes(page, author->key, GOSSIP_KEY_SIZE);
    write_bytes(page, author->epoch, GOSSIP_EPOCH_SIZE);
    if (author->last.seq > 0) {
        write_varint(page, 2 * author->unsealed_size + author->is_first_epoch);
        write_varint(page, author->mention_count);
        write_bytes(page, author->mentions, mentions_size);
        excerpt_write(&author->last, page);
    }
    page_end(page, start);
}

bool page_read_author(const struct page_item *item, struct page_author *ret_author)
{
    struct reader reader = {item->bytes, item->size, 0, false};
    uint64_t number;

    *ret_author = (struct page_author){.key = read_bytes(&reader, GOSSIP_KEY_SIZE), .item = *item};
    ret_author->epoch = read_bytes(&reader, GOSSIP_EPOCH_SIZE);
    if (reader.failed || reader.offset == reader.size)
        return !reader.failed;
    number = read_varint(&reader);
    ret_author->unsealed_size = number / 2;
    ret_author->is_first_epoch = number % 2 == 1;
    number = read_varint(&reader);
    if (number > reader.size / PAGE_MENTION_SIZE || ret_author->unsealed_size >= GOSSIP_SEAL_BYTES)
        return false;
    ret_author->mention_count = (size_t)number;
    ret_author->mentions = read_bytes(&reader, ret_author->mention_count * PAGE_MENTION_SIZE);
    return !reader.failed && excerpt_read(reader.data + reader.offset, reader.size - reader.offset,
                                          &ret_author->last);
}

struct chain page_author_chain(const struct page_author *author)
{
    struct chain chain = {.seq = author->last.seq,
                          .mentions = author->mention_count,
                          .unsealed_size = author->unsealed_size};

    memcpy(chain.hash, author->last.hash, GOSSIP_HASH_SIZE);
    memcpy(chain.mentions_hash, author->last.mentions_hash, GOSSIP_HASH_SIZE);
    return chain;
}
