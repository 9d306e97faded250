#include "gossip/format/roster.h"

#include <stdlib.h>

#include "gossip/base/array.h"

struct roster_entry {
    uint8_t id[GOSSIP_ID_SIZE]; /* Must be the first field, for compare_ids(). */
    uint64_t seq;
    uint32_t rank;
};

/* Entries of the roster as they stand in an item: ascending by id, each id followed by a seq. */
struct list {
    uint32_t *places; /* Indexes into the roster's entries. */
    size_t count;
    size_t capacity;
    bool is_fixed; /* A seq is a u64. Else a varint. */
};

void roster_clear(struct roster *roster)
{
    free(roster->entries);
    free(roster->by_rank);
    *roster = (struct roster){};
}

void roster_set_seq(struct roster *roster, size_t rank, uint64_t seq)
{
    roster->entries[roster->by_rank[rank]].seq = seq;
}

void roster_write_entry(struct writer *bytes, const uint8_t id[GOSSIP_ID_SIZE], uint64_t seq)
{
    append_bytes(bytes, id, GOSSIP_ID_SIZE);
    append_varint(bytes, seq);
}

static int compare_ids(const void *a, const void *b)
{
    return memcmp(a, b, GOSSIP_ID_SIZE);
}

static int compare_numbers(const void *a, const void *b)
{
    uint32_t x = *(const uint32_t *)a;
    uint32_t y = *(const uint32_t *)b;

    return (x > y) - (x < y);
}

static unsigned filter_bit(const uint8_t *id)
{
    return (unsigned)id[0] << 7 | id[1] >> 1;
}

int roster_read(const uint8_t *bytes, size_t size, struct roster *roster)
{
    struct reader reader = {bytes, size, 0, false};
    size_t capacity = size / (GOSSIP_ID_SIZE + 1) + 1;

    if (roster->entries != nullptr)
        return GOSSIP_ERR_FORGED;
    roster->entries = calloc(capacity, sizeof(*roster->entries));
    roster->by_rank = calloc(capacity, sizeof(*roster->by_rank));
    if (roster->entries == nullptr || roster->by_rank == nullptr)
        return GOSSIP_ERR_NOMEM;
    for (; reader.offset < size; roster->count++) {
        struct roster_entry *entry = &roster->entries[roster->count];
        const uint8_t *id = read_bytes(&reader, GOSSIP_ID_SIZE);

        *entry =
            (struct roster_entry){.seq = read_varint(&reader), .rank = (uint32_t)roster->count};
        if (reader.failed)
            return GOSSIP_ERR_FORGED;
        memcpy(entry->id, id, GOSSIP_ID_SIZE);
        roster->filter[filter_bit(id) / 8] |= (uint8_t)(1U << filter_bit(id) % 8);
    }
    qsort(roster->entries, roster->count, sizeof(*roster->entries), compare_ids);
    for (size_t i = 0; i < roster->count; i++)
        roster->by_rank[roster->entries[i].rank] = (uint32_t)i;
    return GOSSIP_OK;
}

static bool list_add(struct list *list, uint32_t place)
{
    uint32_t *places =
        list->count < list->capacity
            ? list->places
            : array_reserve(list->places, &list->capacity, list->count + 1, sizeof(*places));

    if (places == nullptr)
        return false;
    list->places = places;
    places[list->count++] = place;
    return true;
}

/* Sorts distinct numbers below the roster's count. For a long list, marking them in a table is
 * faster than qsort(). */
static void list_sort(const struct roster *roster, struct list *list)
{
    uint8_t *is_in = list->count > roster->count / 64 ? calloc(roster->count, 1) : nullptr;

    if (is_in == nullptr) {
        qsort(list->places, list->count, sizeof(*list->places), compare_numbers);
        return;
    }
    for (size_t i = 0; i < list->count; i++)
        is_in[list->places[i]] = 1;
    for (uint32_t i = 0, count = 0; count < list->count; count += is_in[i++])
        list->places[count] = i;
    free(is_in);
}

/* ---- Packing. ---- */

/* Finds an id in the roster. Lists ascend by id, so we try the entries just after the last match
 * before we bisect. */
static const struct roster_entry *find_entry(const struct roster *roster, const struct list *list,
                                             const uint8_t *id)
{
    size_t next = list->count == 0 ? roster->count : list->places[list->count - 1] + 1;

    for (size_t i = next; i < next + 16 && i < roster->count; i++) {
        if (memcmp(roster->entries[i].id, id, GOSSIP_ID_SIZE) == 0)
            return &roster->entries[i];
    }
    return bsearch(id, roster->entries, roster->count, sizeof(*roster->entries), compare_ids);
}

/* Reads an id of the roster and its seq. NULL: there is none, and the reader has not moved. */
static const struct roster_entry *read_entry(const struct roster *roster, struct reader *reader,
                                             const struct list *list, uint64_t *ret_seq)
{
    const uint8_t *id = reader->data + reader->offset;
    const struct roster_entry *entry;
    struct reader rest = *reader;

    if (reader->size - reader->offset <= GOSSIP_ID_SIZE ||
        (roster->filter[filter_bit(id) / 8] >> filter_bit(id) % 8 & 1) == 0)
        return nullptr;
    entry = find_entry(roster, list, id);
    rest.offset += GOSSIP_ID_SIZE;
    *ret_seq = list->is_fixed ? read_fixed(&rest, 8) : read_varint(&rest);
    if (entry == nullptr || rest.failed)
        return nullptr;
    *reader = rest;
    return entry;
}

/* Reads the list that begins here, if there is one. Seqs that the roster does not have go to
 * exceptions. Returns false if there is no memory. */
static bool read_list(const struct roster *roster, struct reader *reader, struct list *list,
                      struct writer *exceptions)
{
    const struct roster_entry *entry;
    struct reader rest = *reader;
    uint64_t seq;

    while ((entry = read_entry(roster, &rest, list, &seq)) != nullptr) {
        uint32_t place = (uint32_t)(entry - roster->entries);

        if (list->count > 0 && place <= list->places[list->count - 1])
            break;
        if (!list_add(list, place))
            return false;
        if (seq != entry->seq) {
            append_varint(exceptions, list->count);
            append_varint(exceptions, seq);
        }
        *reader = rest;
    }
    return true;
}

/* Writes the list's ranks as stretches: how many are in one, and how many are left out before. */
static void write_stretches(const struct roster *roster, struct list *list, struct writer *packed)
{
    uint32_t *ranks = list->places;
    uint32_t next = 0;

    for (size_t i = 0; i < list->count; i++)
        ranks[i] = roster->entries[ranks[i]].rank;
    list_sort(roster, list);
    for (size_t first = 0, end = 1; first < list->count; first = end++) {
        while (end < list->count && ranks[end] == ranks[end - 1] + 1)
            end++;
        append_varint(packed, end - first);
        append_varint(packed, ranks[first] - next);
        next = ranks[end - 1] + 1;
    }
    append_varint(packed, 0);
}

int roster_pack(const struct roster *roster, struct page_item *item, struct writer *buffer)
{
    struct reader reader = {item->bytes, item->size, 0, false};
    struct writer exceptions = {};
    struct list list = {};
    size_t start = 0; /* Where the bytes begin that are not written yet. */

    buffer->size = 0;
    append_bytes(buffer, &item->kind, 1);
    while (reader.size - reader.offset > GOSSIP_ID_SIZE && !buffer->failed) {
        size_t offset = reader.offset;

        /* Guess the encoding of the seq. A varint never begins with 0, since no seq is 0, while a
         * big-endian u64 nearly always does. */
        list.is_fixed = item->bytes[offset + GOSSIP_ID_SIZE] == 0;
        list.count = exceptions.size = 0;
        buffer->failed = !read_list(roster, &reader, &list, &exceptions) || exceptions.failed;
        if (list.count == 0) {
            reader.offset++;
            continue;
        }
        append_varint(buffer, 2 * (offset - start) + list.is_fixed);
        append_bytes(buffer, item->bytes + start, offset - start);
        write_stretches(roster, &list, buffer);
        append_varint(&exceptions, 0);
        buffer->failed = buffer->failed || exceptions.failed;
        append_bytes(buffer, exceptions.data, exceptions.size);
        start = reader.offset;
    }
    append_varint(buffer, 2 * (item->size - start));
    append_bytes(buffer, item->bytes + start, item->size - start);
    free(list.places);
    free(exceptions.data);
    if (!buffer->failed && buffer->size < item->size)
        *item = (struct page_item){PAGE_PACKED, buffer->data, buffer->size};
    return buffer->failed ? GOSSIP_ERR_NOMEM : GOSSIP_OK;
}

/* ---- Unpacking. ---- */

static int read_stretches(const struct roster *roster, struct reader *packed, struct list *list)
{
    uint64_t rank = 0;

    list->count = 0;
    for (uint64_t count; (count = read_varint(packed)) != 0 && !packed->failed;) {
        uint64_t skipped = read_varint(packed);

        if (skipped > roster->count - rank || count > roster->count - rank - skipped)
            return GOSSIP_ERR_FORGED;
        for (rank += skipped; count > 0; count--) {
            if (!list_add(list, roster->by_rank[rank++]))
                return GOSSIP_ERR_NOMEM;
        }
    }
    if (packed->failed || list->count == 0)
        return GOSSIP_ERR_FORGED;
    list_sort(roster, list);
    return GOSSIP_OK;
}

static int unpack_list(const struct roster *roster, struct reader *packed, struct list *list,
                       struct writer *plain)
{
    int error = read_stretches(roster, packed, list);
    uint64_t exception = read_varint(packed);

    writer_reserve(plain, list->count * (GOSSIP_ID_SIZE + VARINT_MAX_SIZE));
    if (plain->failed)
        return GOSSIP_ERR_NOMEM;
    for (size_t i = 0; i < list->count && error >= 0; i++) {
        const struct roster_entry *entry = &roster->entries[list->places[i]];
        uint8_t *bytes = plain->data + plain->size;
        uint64_t seq = entry->seq;

        if (exception == i + 1) {
            seq = read_varint(packed);
            exception = read_varint(packed);
        }
        memcpy(bytes, entry->id, GOSSIP_ID_SIZE);
        memset(bytes + GOSSIP_ID_SIZE, 0, 8);
        plain->size += GOSSIP_ID_SIZE + (list->is_fixed ? 8 : 0);
        if (!list->is_fixed)
            write_varint(plain, seq);
        for (bytes += GOSSIP_ID_SIZE + 8; list->is_fixed && seq > 0; seq >>= 8)
            *--bytes = (uint8_t)seq;
    }
    return error >= 0 && (exception != 0 || packed->offset == packed->size) ? GOSSIP_ERR_FORGED
                                                                            : error;
}

int roster_unpack(const struct roster *roster, struct page_item *item, struct writer *buffer)
{
    struct reader packed = {item->bytes, item->size, 0, false};
    uint8_t kind = (uint8_t)read_fixed(&packed, 1);
    struct list list = {};
    int error = GOSSIP_OK;

    if (item->kind != PAGE_PACKED)
        return GOSSIP_OK;
    buffer->size = 0;
    do {
        uint64_t head = read_varint(&packed);
        const uint8_t *bytes =
            head / 2 > PAGE_MAX ? nullptr : read_bytes(&packed, (size_t)(head / 2));

        if (bytes == nullptr || packed.failed || buffer->size + head / 2 > PAGE_MAX) {
            error = GOSSIP_ERR_FORGED;
            break;
        }
        append_bytes(buffer, bytes, (size_t)(head / 2));
        list.is_fixed = head % 2 == 1;
        if (packed.offset < packed.size)
            error = unpack_list(roster, &packed, &list, buffer);
    } while (error >= 0 && packed.offset < packed.size);
    free(list.places);
    if (error >= 0 && buffer->failed)
        error = GOSSIP_ERR_NOMEM;
    if (error >= 0)
        *item = (struct page_item){kind, buffer->data, buffer->size};
    return error;
}

/* Writes the item of an author without the two lists that can be long. */
static void write_short(struct page_author author, struct writer *page)
{
    const struct frame *frame = &author.last.frame;
    uint8_t start[8 + 3 * VARINT_MAX_SIZE];
    struct writer body = {};

    frame_write(start, frame->hlc, frame->kind, nullptr, 0);
    append_bytes(&body, start, frame_size(frame->kind, nullptr, 0));
    append_bytes(&body, frame->fields, frame->fields_size);
    author.mention_count = 0;
    author.last.body = body.data;
    author.last.body_size = body.size;
    page->failed = body.failed;
    page_add_author(page, &author);
    free(body.data);
}

int roster_keep_author(const struct roster *roster, struct arena *arena, struct page_author *author)
{
    size_t count = author->mention_count;
    struct page_item item = author->item;
    struct page_item read;
    struct writer buffer = {};
    int error = roster == nullptr || count < ROSTER_LEAST || item.size > PAGE_MAX
                    ? GOSSIP_OK
                    : roster_pack(roster, &item, &buffer);

    item.bytes = error < 0 ? nullptr : arena_copy(arena, item.bytes, item.size);
    read = item;
    buffer.size = 0;
    if (item.bytes != nullptr && item.kind == PAGE_PACKED) {
        write_short(*author, &buffer);
        read.bytes =
            !buffer.failed && page_next(&(struct reader){buffer.data, buffer.size, 0, false}, &read)
                ? arena_copy(arena, read.bytes, read.size)
                : nullptr;
    }
    free(buffer.data);
    if (read.bytes == nullptr || !page_read_author(&read, author))
        return GOSSIP_ERR_NOMEM;
    author->item = item;
    author->mention_count = count;
    if (item.kind == PAGE_PACKED)
        author->mentions = author->last.body = nullptr;
    return (int)(item.size + buffer.size);
}

int roster_open_author(const struct roster *roster, struct writer *buffer,
                       struct page_author *author)
{
    struct page_item item = author->item;
    int error = roster_unpack(roster, &item, buffer);

    if (error < 0 || author->item.kind != PAGE_PACKED)
        return error;
    return page_read_author(&item, author) ? GOSSIP_OK : GOSSIP_ERR_FORGED;
}
