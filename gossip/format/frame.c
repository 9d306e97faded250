#include "gossip/format/frame.h"

#include <assert.h>
#include <string.h>

#include "gossip/base/bytes.h"
#include "gossip/base/utf8.h"
#include "gossip/clocks/hlc.h"
#include "gossip/gossip.h"
#include "gossip/values.h"

constexpr int KEY_FIELD = 1;
constexpr int SUPERSEDES_FIELD = 2;
constexpr int SUPERSEDES_HASH_FIELD = 1;
constexpr int PAYLOAD_FIELD = 3;
constexpr int ONCE_FIELD = 4;
constexpr int BESIDE_FIELD = 5;
constexpr int AHEAD_FIELD = 6;
constexpr int TTL_FIELD = 7;
constexpr int LIST_FIELD = 8;
constexpr int ORIGIN_FIELD = 9;

static const uint8_t no_hash[GOSSIP_HASH_SIZE];

/* The protobuf encodings of a field's value. */
enum wire_type {
    TYPE_VARINT = 0,
    TYPE_FIXED_64 = 1,
    TYPE_BYTES = 2,
    TYPE_FIXED_32 = 5,
};

/* Checks both lists but keeps nothing: frame_next() reads the same bytes again. */
static bool entries_are_valid(struct reader *reader, uint32_t *ret_knowns, uint32_t *ret_news)
{
    uint64_t mention = 0;
    const uint8_t *before = nullptr;
    uint64_t count = read_varint(reader);

    if (reader->failed || count > GOSSIP_CONTEXT_ENTRIES_MAX)
        return false;
    *ret_knowns = (uint32_t)count;
    for (uint32_t i = 0; i < *ret_knowns; i++) {
        uint64_t gap = read_varint(reader);
        uint64_t seq = read_varint(reader);

        if (reader->failed || gap == 0 || gap > UINT32_MAX || seq == 0 || seq > GOSSIP_COUNTER_MAX)
            return false;
        mention += gap;
        if (mention > UINT32_MAX)
            return false;
    }
    count = read_varint(reader);
    if (reader->failed || count > GOSSIP_CONTEXT_ENTRIES_MAX - *ret_knowns)
        return false;
    *ret_news = (uint32_t)count;
    for (uint32_t i = 0; i < *ret_news; i++) {
        const uint8_t *id = read_bytes(reader, GOSSIP_ID_SIZE);
        uint64_t seq = read_varint(reader);

        if (reader->failed || seq == 0 || seq > GOSSIP_COUNTER_MAX)
            return false;
        if (before != nullptr && memcmp(before, id, GOSSIP_ID_SIZE) >= 0)
            return false;
        before = id;
    }
    return true;
}

bool frame_read(const uint8_t *body, size_t size, struct frame *ret_frame)
{
    struct reader reader = {body, size, 0, false};
    struct frame frame = {};
    size_t start;

    if (size > GOSSIP_BODY_MAX)
        return false;
    frame.hlc = read_fixed(&reader, 8);
    frame.kind = read_varint(&reader);
    if (reader.failed || frame.kind == 0 || frame.kind > UINT32_MAX)
        return false;
    start = reader.offset;
    if (!entries_are_valid(&reader, &frame.known_count, &frame.new_count))
        return false;
    frame.entries = body + start;
    frame.entries_size = reader.offset - start;
    frame.fields = body + reader.offset;
    frame.fields_size = size - reader.offset;
    *ret_frame = frame;
    return true;
}

static uint64_t next_varint(struct frame_entries *entries)
{
    struct reader reader = {entries->next, (size_t)(entries->end - entries->next), 0, false};
    uint64_t value = read_varint(&reader);

    assert(!reader.failed); /* frame_read() has already checked these bytes. */
    entries->next += reader.offset;
    return value;
}

struct frame_entries frame_entries(const struct frame *frame)
{
    struct frame_entries entries = {.next = frame->entries,
                                    .end = frame->entries + frame->entries_size,
                                    .knowns = frame->known_count,
                                    .news = frame->new_count};

    next_varint(&entries);
    if (entries.knowns == 0)
        next_varint(&entries);
    return entries;
}

bool frame_next(struct frame_entries *entries, struct frame_entry *ret_entry)
{
    struct frame_entry entry = {};

    if (entries->knowns > 0) {
        entries->mention += next_varint(entries);
        entry.mention = entries->mention;
        entry.seq = next_varint(entries);
        if (--entries->knowns == 0)
            next_varint(entries); /* The number of entries with an id. */
    } else if (entries->news > 0) {
        entry.id = entries->next;
        entries->next += GOSSIP_ID_SIZE;
        entry.seq = next_varint(entries);
        entries->news--;
    } else {
        return false;
    }
    *ret_entry = entry;
    return true;
}

static size_t known_count(const struct frame_entry *entries, size_t count)
{
    size_t knowns = 0;

    while (knowns < count && entries[knowns].id == nullptr)
        knowns++;
    return knowns;
}

size_t frame_size(uint64_t kind, const struct frame_entry *entries, size_t count)
{
    size_t knowns = known_count(entries, count);
    size_t size = 8 + varint_size(kind) + varint_size(knowns) + varint_size(count - knowns);
    uint64_t before = 0;

    for (size_t i = 0; i < count; i++) {
        size += i < knowns ? varint_size(entries[i].mention - before) : GOSSIP_ID_SIZE;
        size += varint_size(entries[i].seq);
        before = entries[i].mention;
    }
    return size;
}

void frame_write(uint8_t *ret_bytes, uint64_t hlc, uint64_t kind, const struct frame_entry *entries,
                 size_t count)
{
    size_t knowns = known_count(entries, count);
    struct writer writer = {ret_bytes, frame_size(kind, entries, count), 0, false};
    uint64_t before = 0;

    assert(count <= GOSSIP_CONTEXT_ENTRIES_MAX);
    write_fixed(&writer, hlc, 8);
    write_varint(&writer, kind);
    write_varint(&writer, knowns);
    for (size_t i = 0; i < knowns; i++) {
        assert(entries[i].mention > before);
        write_varint(&writer, entries[i].mention - before);
        write_varint(&writer, entries[i].seq);
        before = entries[i].mention;
    }
    write_varint(&writer, count - knowns);
    for (size_t i = knowns; i < count; i++) {
        assert(i == knowns || memcmp(entries[i - 1].id, entries[i].id, GOSSIP_ID_SIZE) < 0);
        write_bytes(&writer, entries[i].id, GOSSIP_ID_SIZE);
        write_varint(&writer, entries[i].seq);
    }
    assert(!writer.failed && writer.size == writer.capacity);
}

static size_t bytes_field_size(size_t size)
{
    return 1 + varint_size(size) + size;
}

static void write_bytes_field(uint8_t *ret_bytes, unsigned number, const void *data, size_t size)
{
    struct writer writer = {ret_bytes, bytes_field_size(size), 0, false};

    write_varint(&writer, number << 3 | TYPE_BYTES);
    write_varint(&writer, size);
    write_bytes(&writer, data, size);
    assert(!writer.failed);
}

size_t payload_field_size(size_t payload_size)
{
    return bytes_field_size(payload_size);
}

void payload_field_write(uint8_t *ret_bytes, const void *payload, size_t payload_size)
{
    write_bytes_field(ret_bytes, PAYLOAD_FIELD, payload, payload_size);
}

size_t once_field_size(size_t once_size)
{
    return bytes_field_size(once_size);
}

void once_field_write(uint8_t *ret_bytes, const uint8_t *once, size_t once_size)
{
    assert(once_size > 0 && once_size <= GOSSIP_ONCE_MAX);
    write_bytes_field(ret_bytes, ONCE_FIELD, once, once_size);
}

size_t ahead_field_size(uint64_t ahead_ms)
{
    return 1 + varint_size(ahead_ms);
}

static void write_number_field(uint8_t *ret_bytes, unsigned field, uint64_t number)
{
    struct writer writer = {ret_bytes, 1 + varint_size(number), 0, false};

    write_varint(&writer, field << 3 | TYPE_VARINT);
    write_varint(&writer, number);
    assert(!writer.failed);
}

void ahead_field_write(uint8_t *ret_bytes, uint64_t ahead_ms)
{
    write_number_field(ret_bytes, AHEAD_FIELD, ahead_ms);
}

size_t ttl_field_size(uint64_t ttl_ms)
{
    return ttl_ms == 0 ? 0 : 1 + varint_size(ttl_ms);
}

void ttl_field_write(uint8_t *ret_bytes, uint64_t ttl_ms)
{
    if (ttl_ms > 0)
        write_number_field(ret_bytes, TTL_FIELD, ttl_ms);
}

struct field {
    uint64_t number;
    enum wire_type type;
    uint64_t value;      /* For TYPE_VARINT. */
    const uint8_t *data; /* For TYPE_BYTES. */
    size_t size;
};

/* Reads the next field. If that fails, the reader has failed. */
static void read_field(struct reader *reader, struct field *ret_field)
{
    uint64_t tag = read_varint(reader);
    struct field field = {.number = tag >> 3, .type = (enum wire_type)(tag & 7)};

    switch (field.type) {
    case TYPE_VARINT:
        field.value = read_varint(reader);
        break;
    case TYPE_FIXED_64:
        read_bytes(reader, 8);
        break;
    case TYPE_BYTES:
        field.value = read_varint(reader);
        if (field.value > reader->size - reader->offset) {
            reader->failed = true;
            break;
        }
        field.size = (size_t)field.value;
        field.data = reader->data + reader->offset;
        read_bytes(reader, field.size);
        break;
    case TYPE_FIXED_32:
        read_bytes(reader, 4);
        break;
    default:
        reader->failed = true; /* Groups and unknown types. */
    }
    reader->failed = reader->failed || field.number == 0;
    *ret_field = field;
}

/* Finds the last field with this number and type, and ignores all others. false if there is none,
 * or if the fields are unreadable. */
static bool find_field(const uint8_t *fields, size_t fields_size, unsigned number,
                       enum wire_type type, struct field *ret_field)
{
    struct reader reader = {fields, fields_size, 0, false};
    bool found = false;

    while (!reader.failed && reader.offset < reader.size) {
        struct field field;

        read_field(&reader, &field);
        if (field.number != number || field.type != type)
            continue;
        *ret_field = field;
        found = true;
    }
    return found && !reader.failed;
}

static bool find_bytes(const uint8_t *fields, size_t fields_size, unsigned number,
                       const uint8_t **ret_data, size_t *ret_size)
{
    struct field field;

    if (!find_field(fields, fields_size, number, TYPE_BYTES, &field))
        return false;
    *ret_data = field.data;
    *ret_size = field.size;
    return true;
}

uint64_t frame_time_ms(const struct frame *frame)
{
    uint64_t stamp_ms = hlc_ms(frame->hlc);
    struct field ahead;

    if (!find_field(frame->fields, frame->fields_size, AHEAD_FIELD, TYPE_VARINT, &ahead) ||
        ahead.value > stamp_ms)
        return stamp_ms;
    return stamp_ms - ahead.value;
}

uint64_t frame_ttl_ms(const struct frame *frame)
{
    const uint8_t *key;
    struct field ttl;
    size_t size;

    return find_field(frame->fields, frame->fields_size, TTL_FIELD, TYPE_VARINT, &ttl) &&
                   ttl.value <= GOSSIP_TTL_MAX_MS && key_field_find(frame, &key, &size)
               ? ttl.value
               : 0;
}

bool payload_find(const struct frame *frame, const uint8_t **ret_payload, size_t *ret_size)
{
    return find_bytes(frame->fields, frame->fields_size, PAYLOAD_FIELD, ret_payload, ret_size);
}

bool once_field_find(const struct frame *frame, const uint8_t **ret_once, size_t *ret_size)
{
    const uint8_t *once;
    size_t size;

    if (!find_bytes(frame->fields, frame->fields_size, ONCE_FIELD, &once, &size) || size == 0 ||
        size > GOSSIP_ONCE_MAX)
        return false;
    *ret_once = once;
    *ret_size = size;
    return true;
}

static bool find_superseded(const struct frame *frame, const uint8_t **ret_hash)
{
    const uint8_t *message;
    const uint8_t *hash;
    size_t size;

    if (!find_bytes(frame->fields, frame->fields_size, SUPERSEDES_FIELD, &message, &size) ||
        !find_bytes(message, size, SUPERSEDES_HASH_FIELD, &hash, &size) || size != GOSSIP_HASH_SIZE)
        return false;
    *ret_hash = hash;
    return true;
}

bool frame_is_copy_or_list(const struct frame *frame)
{
    const uint8_t *hash;

    return find_superseded(frame, &hash);
}

bool supersedes_find(const struct frame *frame, const uint8_t **ret_hash)
{
    const uint8_t *hash;

    if (!find_superseded(frame, &hash) || memcmp(hash, no_hash, sizeof(no_hash)) == 0)
        return false;
    *ret_hash = hash;
    return true;
}

void origin_field_write(uint8_t ret_bytes[ORIGIN_FIELD_SIZE], const uint8_t key[GOSSIP_KEY_SIZE])
{
    write_bytes_field(ret_bytes, ORIGIN_FIELD, key, GOSSIP_KEY_SIZE);
}

bool origin_field_find(const struct frame *frame, const uint8_t **ret_key)
{
    const uint8_t *key;
    size_t size;

    if (!find_bytes(frame->fields, frame->fields_size, ORIGIN_FIELD, &key, &size) ||
        size != GOSSIP_KEY_SIZE)
        return false;
    *ret_key = key;
    return true;
}

size_t list_fields_size(size_t list_size)
{
    return SUPERSEDES_FIELD_SIZE + bytes_field_size(list_size);
}

void list_fields_write(uint8_t *ret_bytes, const uint8_t *list, size_t list_size)
{
    supersedes_field_write(ret_bytes, no_hash);
    write_bytes_field(ret_bytes + SUPERSEDES_FIELD_SIZE, LIST_FIELD, list, list_size);
}

bool list_field_find(const struct frame *frame, const uint8_t **ret_list, size_t *ret_size)
{
    const uint8_t *hash;

    return find_superseded(frame, &hash) && memcmp(hash, no_hash, sizeof(no_hash)) == 0 &&
           find_bytes(frame->fields, frame->fields_size, LIST_FIELD, ret_list, ret_size);
}

void supersedes_field_write(uint8_t ret_bytes[SUPERSEDES_FIELD_SIZE],
                            const uint8_t hash[GOSSIP_HASH_SIZE])
{
    struct writer writer = {ret_bytes, SUPERSEDES_FIELD_SIZE, 0, false};

    write_varint(&writer, SUPERSEDES_FIELD << 3 | TYPE_BYTES);
    write_varint(&writer, 2 + GOSSIP_HASH_SIZE);
    write_varint(&writer, SUPERSEDES_HASH_FIELD << 3 | TYPE_BYTES);
    write_varint(&writer, GOSSIP_HASH_SIZE);
    write_bytes(&writer, hash, GOSSIP_HASH_SIZE);
    assert(!writer.failed && writer.size == SUPERSEDES_FIELD_SIZE);
}

bool key_is_valid(const void *key, size_t size)
{
    return size > 0 && size <= GOSSIP_VALUE_KEY_MAX && memchr(key, 0, size) == nullptr &&
           utf8_is_valid(key, size);
}

size_t key_field_size(const char *key)
{
    return bytes_field_size(strlen(key));
}

void key_field_write(uint8_t *ret_bytes, const char *key)
{
    write_bytes_field(ret_bytes, KEY_FIELD, key, strlen(key));
}

bool key_field_find(const struct frame *frame, const uint8_t **ret_key, size_t *ret_size)
{
    const uint8_t *key;
    size_t size;

    if (frame->kind != GOSSIP_EVENT_APPLICATION ||
        !find_bytes(frame->fields, frame->fields_size, KEY_FIELD, &key, &size) ||
        !key_is_valid(key, size))
        return false;
    *ret_key = key;
    *ret_size = size;
    return true;
}

bool frame_copy_key(const struct frame *frame, char ret_key[GOSSIP_VALUE_KEY_MAX + 1])
{
    const uint8_t *key;
    size_t size;

    if (!key_field_find(frame, &key, &size))
        return false;
    memcpy(ret_key, key, size);
    ret_key[size] = '\0';
    return true;
}

bool frame_has_key(const struct frame *frame, const char *key)
{
    const uint8_t *found;
    size_t size;

    if (!key_field_find(frame, &found, &size))
        return key[0] == '\0';
    return size == strlen(key) && memcmp(found, key, size) == 0;
}

bool beside_names(const struct beside *beside, const uint8_t *hash)
{
    for (size_t i = 0; i < beside->count; i++) {
        if (memcmp(beside->hashes[i], hash, BESIDE_HASH_SIZE) == 0)
            return true;
    }
    return false;
}

size_t beside_field_size(const struct beside *beside)
{
    return beside->count == 0 ? 0 : bytes_field_size(beside->count * BESIDE_HASH_SIZE);
}

void beside_field_write(uint8_t *ret_bytes, const struct beside *beside)
{
    if (beside->count > 0)
        write_bytes_field(ret_bytes, BESIDE_FIELD, beside->hashes,
                          beside->count * BESIDE_HASH_SIZE);
}

void beside_field_find(const struct frame *frame, struct beside *ret_beside)
{
    const uint8_t *hashes;
    size_t size;

    ret_beside->count = 0;
    if (!find_bytes(frame->fields, frame->fields_size, BESIDE_FIELD, &hashes, &size))
        return;
    if (size > sizeof(ret_beside->hashes))
        size = sizeof(ret_beside->hashes);
    ret_beside->count = size / BESIDE_HASH_SIZE;
    memcpy(ret_beside->hashes, hashes, size);
}
