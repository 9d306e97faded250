#include "gossip/format/token.h"

#include <stdlib.h>
#include <string.h>

#include "gossip/base/base64.h"
#include "gossip/base/bytes.h"
#include "gossip/base/typed.h"

constexpr int VERSION = '1';
constexpr int VERSION_SHORT = '2';
constexpr int PREFIX_SIZE = 2; /* The kind and the version. */
constexpr int CLUSTER_SIZE = 4;
constexpr int CHECK_SIZE = 4;
constexpr int ENTRY_MAX = TOKEN_ID_SIZE + TOKEN_HEAD_SIZE + VARINT_MAX_SIZE;

/* CRC-32 (ISO 3309), half a byte at a time. Finds typing errors. */
static uint32_t check_of(char version, const uint8_t *data, size_t size)
{
    static const uint32_t table[16] = {
        0x00000000, 0x1db71064, 0x3b6e20c8, 0x26d930ac, 0x76dc4190, 0x6b6b51f4,
        0x4db26158, 0x5005713c, 0xedb88320, 0xf00f9344, 0xd6d6a3e8, 0xcb61b38c,
        0x9b64c2b0, 0x86d3d2d4, 0xa00ae278, 0xbdbdf21c,
    };
    uint32_t check = UINT32_MAX;

    for (size_t i = 0; i < size; i++) {
        check ^= data[i];
        check = check >> 4 ^ table[check & 15];
        check = check >> 4 ^ table[check & 15];
    }
    return version == VERSION ? ~check : check; /* So a mistyped version is found too. */
}

static int compare_entries(const void *a, const void *b)
{
    const struct token_entry *x = a;
    const struct token_entry *y = b;
    int order = memcmp(x->id, y->id, TOKEN_ID_SIZE);

    if (order != 0)
        return order;
    if (x->seq != y->seq)
        return x->seq < y->seq ? -1 : 1;
    return memcmp(x->head, y->head, TOKEN_HEAD_SIZE);
}

/* Whether entry i has the id of the entry before it. */
static bool repeats_id(const struct token_entry *entries, size_t count, size_t i)
{
    return i > 0 && i < count && memcmp(entries[i - 1].id, entries[i].id, TOKEN_ID_SIZE) == 0;
}

static size_t bytes_room(size_t count)
{
    return CLUSTER_SIZE + count * ENTRY_MAX + CHECK_SIZE;
}

static size_t text_room(size_t count)
{
    return PREFIX_SIZE + base64_size(bytes_room(count), BASE64_URL);
}

size_t token_room(size_t count)
{
    return text_room(count) + bytes_room(count);
}

static void write_entry(struct writer *writer, const struct token_entry *entry)
{
    write_bytes(writer, entry->id, TOKEN_ID_SIZE);
    write_bytes(writer, entry->head, TOKEN_HEAD_SIZE);
    write_varint(writer, entry->seq);
}

static void write_text(struct writer *writer, enum token_kind kind, char version, char *ret_text)
{
    write_fixed(writer, check_of(version, writer->data, writer->size), CHECK_SIZE);
    ret_text[0] = (char)kind;
    ret_text[1] = version;
    base64_write(writer->data, writer->size, BASE64_URL, ret_text + PREFIX_SIZE);
}

void token_encode_into(enum token_kind kind, const uint8_t cluster[GOSSIP_KEY_SIZE],
                       struct token_entry *entries, size_t count, char *ret_text)
{
    struct writer writer = {.data = (uint8_t *)ret_text + text_room(count),
                            .capacity = bytes_room(count)};

    if (count > 1)
        qsort(entries, count, sizeof(*entries), compare_entries);
    write_bytes(&writer, cluster, CLUSTER_SIZE);
    for (size_t i = 0; i < count; i++) {
        if (kind == TOKEN_CURSOR &&
            (repeats_id(entries, count, i) || repeats_id(entries, count, i + 1)))
            continue;
        write_entry(&writer, &entries[i]);
    }
    write_text(&writer, kind, VERSION, ret_text);
}

char *token_encode_short(const uint8_t cluster[GOSSIP_KEY_SIZE], const struct token *token)
{
    size_t room = token->count + 2; /* The hash and the base take less than two entries. */
    char *text = malloc(token_room(room));
    struct writer writer = {.capacity = bytes_room(room)};

    if (text == nullptr)
        return nullptr;
    writer.data = (uint8_t *)text + text_room(room);
    write_bytes(&writer, cluster, CLUSTER_SIZE);
    write_bytes(&writer, token->hash, TOKEN_HASH_SIZE);
    write_bytes(&writer, token->base.id, TOKEN_ID_SIZE);
    for (size_t i = 0; i < token->count; i++)
        write_entry(&writer, &token->entries[i]);
    write_text(&writer, TOKEN_CURSOR, VERSION_SHORT, text);
    return text;
}

char *token_encode(enum token_kind kind, const uint8_t cluster[GOSSIP_KEY_SIZE],
                   struct token_entry *entries, size_t count)
{
    char *text = malloc(token_room(count));

    if (text != nullptr)
        token_encode_into(kind, cluster, entries, count, text);
    return text;
}

/* Reads the entries between the cluster and the checksum. */
static bool read_entries(enum token_kind kind, uint64_t seq_least, struct reader *reader,
                         struct token *token)
{
    while (reader->offset < reader->size) {
        size_t i = token->count++;
        struct token_entry *entry = &token->entries[i];
        const uint8_t *id = read_bytes(reader, TOKEN_ID_SIZE);
        const uint8_t *head = read_bytes(reader, TOKEN_HEAD_SIZE);

        entry->seq = read_varint(reader);
        if (reader->failed || entry->seq < seq_least || entry->seq > GOSSIP_COUNTER_MAX)
            return false;
        memcpy(entry->id, id, TOKEN_ID_SIZE);
        memcpy(entry->head, head, TOKEN_HEAD_SIZE);
        if ((i > 0 && compare_entries(entry - 1, entry) > 0) ||
            (kind == TOKEN_CURSOR && repeats_id(token->entries, token->count, i)))
            return false;
    }
    return true;
}

static int unseen_last(const void *a, const void *b)
{
    int order =
        (((const struct token_entry *)a)->seq == 0) - (((const struct token_entry *)b)->seq == 0);

    return order != 0 ? order : compare_entries(a, b);
}

static bool read_short(struct reader *reader, struct token *token)
{
    const uint8_t *hash = read_bytes(reader, TOKEN_HASH_SIZE);
    const uint8_t *id = read_bytes(reader, TOKEN_ID_SIZE);

    if (reader->failed || !read_entries(TOKEN_CURSOR, 0, reader, token))
        return false;
    memcpy(token->hash, hash, TOKEN_HASH_SIZE);
    qsort(token->entries, token->count, sizeof(*token->entries), unseen_last);
    for (size_t i = 0; i < token->count; i++) {
        token->unseen_count += token->entries[i].seq == 0;
        if (memcmp(token->entries[i].id, id, TOKEN_ID_SIZE) == 0)
            token->base = token->entries[i];
    }
    token->count -= token->unseen_count;
    return token->base.seq != 0;
}

/* room has length bytes, and token has room for all entries that text can hold. */
static enum token_fault read_text(enum token_kind kind, const uint8_t *cluster, const char *text,
                                  size_t length, uint8_t *room, struct token *token)
{
    struct reader reader;
    size_t size;

    if (length < PREFIX_SIZE || text[0] != (char)kind || text[1] < '1' || text[1] > '9')
        return TOKEN_OTHER_KIND;
    if (text[1] > (kind == TOKEN_CURSOR ? VERSION_SHORT : VERSION))
        return TOKEN_NEWER;
    if (!base64_read(text + PREFIX_SIZE, length - PREFIX_SIZE, BASE64_URL, room, length, &size) ||
        size < CLUSTER_SIZE + CHECK_SIZE ||
        get_fixed(room + size - CHECK_SIZE, CHECK_SIZE) !=
            check_of(text[1], room, size - CHECK_SIZE))
        return TOKEN_ALTERED;
    if (memcmp(room, cluster, CLUSTER_SIZE) != 0)
        return TOKEN_OTHER_CLUSTER;
    reader = (struct reader){room, size - CHECK_SIZE, CLUSTER_SIZE, false};
    if (text[1] == VERSION ? !read_entries(kind, 1, &reader, token) : !read_short(&reader, token))
        return TOKEN_MALFORMED;
    return TOKEN_SOUND;
}

int token_decode(enum token_kind kind, const uint8_t cluster[GOSSIP_KEY_SIZE], const char *text,
                 struct token *ret_token, enum token_fault *ret_fault)
{
    enum token_fault fault = TOKEN_SOUND;
    struct token token = {};
    struct typed typed;
    size_t length;
    uint8_t *room;
    int error = GOSSIP_OK;

    typed_begin(&typed, text, strlen(text));
    typed.line_end = '\n'; /* A carriage return inside a token is damage. */
    if (!typed_next(&typed, &text, &length))
        length = 0;
    room = malloc(length + 1);
    token.entries = calloc(length / TOKEN_ID_SIZE + 1, sizeof(*token.entries));
    if (room == nullptr || token.entries == nullptr)
        error = GOSSIP_ERR_NOMEM;
    else
        fault = read_text(kind, cluster, text, length, room, &token);
    free(room);
    if (ret_fault != nullptr)
        *ret_fault = fault;
    if (fault == TOKEN_NEWER || fault == TOKEN_OTHER_CLUSTER)
        error = GOSSIP_ERR_FOREIGN;
    else if (fault != TOKEN_SOUND)
        error = GOSSIP_ERR_INVALID;
    if (error < 0)
        token_clear(&token);
    else
        *ret_token = token;
    return error;
}

void token_clear(struct token *token)
{
    free(token->entries);
    *token = (struct token){};
}

int token_copy(const struct token *token, struct token *ret_copy)
{
    size_t size = (token->count + token->unseen_count) * sizeof(*token->entries);
    struct token_entry *entries = malloc(size + 1);

    if (entries == nullptr)
        return GOSSIP_ERR_NOMEM;
    if (size > 0)
        memcpy(entries, token->entries, size);
    *ret_copy = *token;
    ret_copy->entries = entries;
    return GOSSIP_OK;
}

static bool is_same_entry(const struct token_entry *a, const struct token_entry *b)
{
    return a->seq == b->seq && memcmp(a->id, b->id, TOKEN_ID_SIZE) == 0 &&
           memcmp(a->head, b->head, TOKEN_HEAD_SIZE) == 0;
}

bool token_equals(const struct token *a, const struct token *b)
{
    bool is_equal = a->count == b->count && a->unseen_count == b->unseen_count &&
                    is_same_entry(&a->base, &b->base) &&
                    memcmp(a->hash, b->hash, TOKEN_HASH_SIZE) == 0;

    for (size_t i = 0; is_equal && i < a->count + a->unseen_count; i++)
        is_equal = is_same_entry(&a->entries[i], &b->entries[i]);
    return is_equal;
}

const struct token_entry *token_find(const struct token *token, const uint8_t id[GOSSIP_ID_SIZE])
{
    for (size_t low = 0, high = token->count; low < high;) {
        size_t middle = low + (high - low) / 2;
        int order = memcmp(token->entries[middle].id, id, TOKEN_ID_SIZE);

        if (order == 0)
            return &token->entries[middle];
        if (order < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return nullptr;
}

bool token_entry_fits(const struct token_entry *entry, const uint8_t hash[GOSSIP_HASH_SIZE])
{
    return get_fixed(entry->head, TOKEN_HEAD_SIZE) == 0 ||
           memcmp(entry->head, hash, TOKEN_HEAD_SIZE) == 0;
}
