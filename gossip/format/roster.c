#include "gossip/format/roster.h"

#include <stdlib.h>

#include "gossip/base/array.h"

struct roster_entry {
    uint8_t id[GOSSIP_ID_SIZE]; /* First, for compare_ids(). */
    uint64_t seq;
    uint32_t rank;
};

/* Entries of the roster as they stand in an item: ascending by id, each id followed by a seq. */
struct list {
    uint32_t *places; /* In the roster's entries. */
    size_t count;
    size_t capacity;
    bool is_fixed; /* A seq is a u64. Else a varint. */
};

void roster_clear(struct roster *roster)
{
    free(roster->entries);
    free(roster->by_rank);
    *roster = (struct roster){0};
}

static void add_varint(struct writer *writer, uint64_t value)
{
    writer_reserve(writer, VARINT_MAX_SIZE);
    write_varint(writer, value);
}

static void add_bytes(struct writer *writer, const uint8_t *bytes, size_t size)
{
    writer_reserve(writer, size);
    write_bytes(writer, bytes, size);
}

void roster_write_entry(struct writer *bytes, const uint8_t id[GOSSIP_ID_SIZE], uint64_t seq)
{
    add_bytes(bytes, id, GOSSIP_ID_SIZE);
    add_varint(bytes, seq);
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

    if (roster->entries != NULL)
        return GOSSIP_ERR_FORGED;
    roster->entries = calloc(capacity, sizeof(*roster->entries));
    roster->by_rank = calloc(capacity, sizeof(*roster->by_rank));
    if (roster->entries == NULL || roster->by_rank == NULL)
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
        array_reserve(list->places, &list->capacity, list->count + 1, sizeof(*places));

    if (places == NULL)
        return false;
    list->places = places;
    places[list->count++] = place;
    return true;
}

/* ---- Packing. ---- */

/* Reads an id of the roster and its seq. NULL: there is none, and the reader has not moved. */
static const struct roster_entry *read_entry(const struct roster *roster, struct reader *reader,
                                             bool is_fixed, uint64_t *ret_seq)
{
    const uint8_t *id = reader->data + reader->offset;
    const struct roster_entry *entry;
    struct reader rest = *reader;

    if (reader->size - reader->offset <= GOSSIP_ID_SIZE ||
        (roster->filter[filter_bit(id) / 8] >> filter_bit(id) % 8 & 1) == 0)
        return NULL;
    entry = bsearch(id, roster->entries, roster->count, sizeof(*entry), compare_ids);
    rest.offset += GOSSIP_ID_SIZE;
    *ret_seq = is_fixed ? read_fixed(&rest, 8) : read_varint(&rest);
    if (entry == NULL || rest.failed)
        return NULL;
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

    while ((entry = read_entry(roster, &rest, list->is_fixed, &seq)) != NULL) {
        uint32_t place = (uint32_t)(entry - roster->entries);

        if (list->count > 0 && place <= list->places[list->count - 1])
            break;
        if (!list_add(list, place))
            return false;
        if (seq != entry->seq) {
            add_varint(exceptions, list->count);
            add_varint(exceptions, seq);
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
    qsort(ranks, list->count, sizeof(*ranks), compare_numbers);
    for (size_t first = 0, end = 1; first < list->count; first = end++) {
        while (end < list->count && ranks[end] == ranks[end - 1] + 1)
            end++;
        add_varint(packed, end - first);
        add_varint(packed, ranks[first] - next);
        next = ranks[end - 1] + 1;
    }
    add_varint(packed, 0);
}

int roster_pack(const struct roster *roster, struct page_item *item, struct writer *buffer)
{
    struct reader reader = {item->bytes, item->size, 0, false};
    struct writer exceptions = {0};
    struct list list = {0};
    size_t start = 0; /* Of the bytes that are not written yet. */

    buffer->size = 0;
    add_bytes(buffer, &item->kind, 1);
    while (reader.size - reader.offset > GOSSIP_ID_SIZE && !buffer->failed) {
        size_t offset = reader.offset;

        /* No seq is 0, and hardly any has more than 56 bits. */
        list.is_fixed = item->bytes[offset + GOSSIP_ID_SIZE] == 0;
        list.count = exceptions.size = 0;
        buffer->failed = !read_list(roster, &reader, &list, &exceptions) || exceptions.failed;
        if (list.count == 0) {
            reader.offset++;
            continue;
        }
        add_varint(buffer, 2 * (offset - start) + list.is_fixed);
        add_bytes(buffer, item->bytes + start, offset - start);
        write_stretches(roster, &list, buffer);
        add_varint(&exceptions, 0);
        buffer->failed = buffer->failed || exceptions.failed;
        add_bytes(buffer, exceptions.data, exceptions.size);
        start = reader.offset;
    }
    add_varint(buffer, 2 * (item->size - start));
    add_bytes(buffer, item->bytes + start, item->size - start);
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
    qsort(list->places, list->count, sizeof(*list->places), compare_numbers);
    return GOSSIP_OK;
}

static int unpack_list(const struct roster *roster, struct reader *packed, struct list *list,
                       struct writer *plain)
{
    int error = read_stretches(roster, packed, list);
    uint64_t exception = read_varint(packed);

    for (size_t i = 0; i < list->count && error >= 0; i++) {
        const struct roster_entry *entry = &roster->entries[list->places[i]];
        uint64_t seq = entry->seq;

        if (exception == i + 1) {
            seq = read_varint(packed);
            exception = read_varint(packed);
        }
        writer_reserve(plain, GOSSIP_ID_SIZE + VARINT_MAX_SIZE);
        write_bytes(plain, entry->id, GOSSIP_ID_SIZE);
        if (list->is_fixed)
            write_fixed(plain, seq, 8);
        else
            write_varint(plain, seq);
    }
    return error >= 0 && (exception != 0 || packed->offset == packed->size) ? GOSSIP_ERR_FORGED
                                                                            : error;
}

int roster_unpack(const struct roster *roster, struct page_item *item, struct writer *buffer)
{
    struct reader packed = {item->bytes, item->size, 0, false};
    uint8_t kind = (uint8_t)read_fixed(&packed, 1);
    struct list list = {0};
    int error = GOSSIP_OK;

    if (item->kind != PAGE_PACKED)
        return GOSSIP_OK;
    buffer->size = 0;
    do {
        uint64_t head = read_varint(&packed);
        const uint8_t *bytes = head / 2 > PAGE_MAX ? NULL : read_bytes(&packed, (size_t)(head / 2));

        if (bytes == NULL || packed.failed || buffer->size + head / 2 > PAGE_MAX) {
            error = GOSSIP_ERR_FORGED;
            break;
        }
        add_bytes(buffer, bytes, (size_t)(head / 2));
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
