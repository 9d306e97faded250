#include "gossip/format/frame.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "gossip/base/bytes.h"
#include "gossip/format/copy_list.h"
#include "tests/support/property.h"
#include "tests/support/vectors.h"

#define COUNTER_MAX GOSSIP_COUNTER_MAX

/* Sixteen bytes of one kind. */
#define ID_00 "00000000000000000000000000000000"
#define ID_80 "80808080808080808080808080808080"
#define ID_FF "ffffffffffffffffffffffffffffffff"
#define STAMP "0123456789abcdef"

/* Bytes of their own on the heap, so that a sanitizer sees who reads past them. */
static uint8_t *bytes_of(const uint8_t *data, size_t size)
{
    uint8_t *bytes = malloc(size);

    assert_non_null(bytes);
    if (size > 0)
        memcpy(bytes, data, size);
    return bytes;
}

/* Hex with spaces between whatever likes them. */
static uint8_t *hex(const char *text, size_t *ret_size)
{
    uint8_t bytes[512];
    size_t size = 0;

    while (*text != '\0') {
        unsigned byte;

        if (*text == ' ') {
            text++;
            continue;
        }
        assert_true(size < sizeof(bytes));
        assert_int_equal(sscanf(text, "%2x", &byte), 1);
        bytes[size++] = (uint8_t)byte;
        text += 2;
    }
    *ret_size = size;
    return bytes_of(bytes, size);
}

/* docs/reference/protocol.md, "Body": what is refused whatever its author has written before. */
static void test_refused(void **)
{
    static const struct {
        const char *why;
        const char *body;
    } cases[] = {
        {"nothing", ""},
        {"no stamp", "01234567 89abcd"},
        {"no kind", STAMP},
        {"no counts", STAMP "01"},
        {"no count of news", STAMP "01 00"},
        {"kind 0", STAMP "00 00 00"},
        {"kind past 32 bits", STAMP "8080808010 00 00"},
        {"kind past 64 bits", STAMP "80808080808080808002 00 00"},
        {"kind without an end", STAMP "8080808080808080808000 00 00"},
        {"kind not shortest", STAMP "8100 00 00"},
        {"kind not shortest, in three", STAMP "818000 00 00"},
        {"count of knowns not shortest", STAMP "01 8000 00"},
        {"count of news not shortest", STAMP "01 00 8000"},
        {"gap not shortest", STAMP "01 01 8100 05 00"},
        {"known seq not shortest", STAMP "01 01 01 8500 00"},
        {"new seq not shortest", STAMP "01 00 01" ID_80 "8500"},
        {"first gap 0", STAMP "01 01 00 05 00"},
        {"second gap 0", STAMP "01 02 01 05 00 05 00"},
        {"known seq 0", STAMP "01 01 01 00 00"},
        {"new seq 0", STAMP "01 00 01" ID_80 "00"},
        {"known seq past 2^62", STAMP "01 01 01 818080808080808040 00"},
        {"new seq past 2^62", STAMP "01 00 01" ID_80 "818080808080808040"},
        {"known seq 2^63", STAMP "01 01 01 80808080808080808001 00"},
        {"known seq 2^64 - 1", STAMP "01 01 01 ffffffffffffffffff01 00"},
        {"known seq past 64 bits", STAMP "01 01 01 ffffffffffffffffff02 00"},
        {"a mention no author can get to", STAMP "01 01 8080808010 05 00"},
        {"mentions that wrap", STAMP "01 02 02 05 ffffffffffffffffff01 05 00"},
        {"mentions that add up too high", STAMP "01 02 ffffffff0f 05 01 05 00"},
        {"an id twice", STAMP "01 00 02" ID_80 "01" ID_80 "02"},
        {"ids out of order", STAMP "01 00 02" ID_80 "01" ID_00 "02"},
        {"ids out of order in the end", STAMP "01 00 03" ID_00 "01" ID_FF "02" ID_80 "03"},
        {"a known too few", STAMP "01 02 01 05"},
        {"a known cut off after its gap", STAMP "01 01 01"},
        {"a known cut off in its seq", STAMP "01 01 01 80"},
        {"a new too few", STAMP "01 00 02" ID_80 "01"},
        {"an id cut off", STAMP "01 00 01 808080808080808080808080808080"},
        {"a new cut off after its id", STAMP "01 00 01" ID_80},
        {"16,385 knowns", STAMP "01 818001 01 01 00"},
        {"16,385 news", STAMP "01 00 818001" ID_80 "01"},
        {"2^64 - 1 knowns", STAMP "01 ffffffffffffffffff01 01 01 00"},
        {"2^64 - 1 news", STAMP "01 00 ffffffffffffffffff01" ID_80 "01"},
        {"1 known and 16,384 news", STAMP "01 01 01 01 808001" ID_80 "01"},
    };

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct frame frame;
        struct frame before;
        size_t size;
        uint8_t *body = hex(cases[i].body, &size);

        memset(&frame, 0x5a, sizeof(frame));
        before = frame;
        if (frame_read(body, size, &frame))
            fail_msg("taken: %s", cases[i].why);
        assert_memory_equal(&frame, &before, sizeof(frame));
        free(body);
    }
}

/* What looks odd and is right. */
static void test_taken(void **)
{
    static const struct {
        const char *body;
        uint64_t kind;
        uint32_t knowns;
        uint32_t news;
        size_t fields_size;
    } cases[] = {
        {STAMP "01 00 00", 1, 0, 0, 0},
        {STAMP "ffffffff0f 00 00", UINT32_MAX, 0, 0, 0},
        {STAMP "04 00 00 ff", 4, 0, 0, 1}, /* Fields are not judged. */
        {STAMP "01 01 01 808080808080808040 00", 1, 1, 0, 0},
        {STAMP "01 01 ffffffff0f 01 00", 1, 1, 0, 0},
        {STAMP "02 02 01 02 01 01 00 00", 2, 2, 0, 1},
        {STAMP "01 00 02" ID_00 "01" ID_FF "808080808080808040", 1, 0, 2, 0},
        {STAMP "01 01 07 01 01" ID_80 "01 1a00", 1, 1, 1, 2},
    };

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct frame frame;
        size_t size;
        uint8_t *body = hex(cases[i].body, &size);

        assert_true(frame_read(body, size, &frame));
        assert_true(frame.hlc == UINT64_C(0x0123456789abcdef));
        assert_true(frame.kind == cases[i].kind);
        assert_int_equal(frame.known_count, cases[i].knowns);
        assert_int_equal(frame.new_count, cases[i].news);
        assert_int_equal(frame.fields_size, cases[i].fields_size);
        assert_ptr_equal(frame.fields + frame.fields_size, body + size);
        free(body);
    }
}

/* Entries such as an author might have, of its own ids. */
struct draft {
    uint64_t hlc;
    uint64_t kind;
    struct frame_entry entries[64];
    uint8_t ids[64][GOSSIP_ID_SIZE];
    size_t count;
};

static int compare_ids(const void *a, const void *b)
{
    return memcmp(a, b, GOSSIP_ID_SIZE);
}

/* Numbers of all lengths, so that varints of all lengths appear. */
static uint64_t any_number(uint64_t *seed, uint64_t max)
{
    uint64_t bits = random_below(seed, 64);
    uint64_t number = random_next(seed) >> bits;

    return number % max + 1;
}

static void draft_make(struct draft *draft, uint64_t *seed)
{
    size_t knowns = (size_t)random_below(seed, 33);
    size_t news = (size_t)random_below(seed, 32);
    uint64_t mention = 0;

    memset(draft, 0, sizeof(*draft));
    draft->hlc = random_next(seed);
    draft->kind = any_number(seed, UINT32_MAX);
    draft->count = knowns + news;
    for (size_t i = 0; i < knowns; i++) {
        mention += any_number(seed, UINT32_MAX / 33);
        draft->entries[i].mention = mention;
    }
    for (size_t i = 0; i < news; i++) {
        uint64_t half = random_next(seed);

        /* Alike but for a few bytes: order is told by the last of them too. */
        memset(draft->ids[i], (int)random_below(seed, 3), GOSSIP_ID_SIZE);
        put_fixed(draft->ids[i] + 8, half, 8);
        draft->ids[i][15] = (uint8_t)i; /* No two alike. */
    }
    qsort(draft->ids, news, GOSSIP_ID_SIZE, compare_ids);
    for (size_t i = 0; i < news; i++)
        draft->entries[knowns + i].id = draft->ids[i];
    for (size_t i = 0; i < draft->count; i++)
        draft->entries[i].seq = any_number(seed, COUNTER_MAX);
}

static void check_entries(const struct frame *frame, const struct draft *draft)
{
    struct frame_entries entries = frame_entries(frame);
    struct frame_entry entry;

    for (size_t i = 0; i < draft->count; i++) {
        assert_true(frame_next(&entries, &entry));
        assert_true(entry.seq == draft->entries[i].seq);
        assert_true(entry.mention == draft->entries[i].mention);
        assert_int_equal(entry.id == nullptr, draft->entries[i].id == nullptr);
        if (entry.id != nullptr)
            assert_memory_equal(entry.id, draft->entries[i].id, GOSSIP_ID_SIZE);
    }
    assert_false(frame_next(&entries, &entry));
    assert_false(frame_next(&entries, &entry));
}

static void test_round_trip(void **)
{
    constexpr int FIELDS = 5;
    uint64_t seed = random_start();

    for (int round = 0; round < 300; round++) {
        struct draft draft;
        struct frame frame;
        size_t size;
        uint8_t *body;

        draft_make(&draft, &seed);
        size = frame_size(draft.kind, draft.entries, draft.count);
        body = malloc(size + FIELDS);
        assert_non_null(body);
        memset(body, 0xee, size + FIELDS);
        frame_write(body, draft.hlc, draft.kind, draft.entries, draft.count);
        for (size_t i = 0; i < FIELDS; i++)
            assert_int_equal(body[size + i], 0xee);

        assert_true(frame_read(body, size + FIELDS, &frame));
        assert_true(frame.hlc == draft.hlc);
        assert_true(frame.kind == draft.kind);
        assert_int_equal(frame.known_count + frame.new_count, draft.count);
        assert_ptr_equal(frame.fields, body + size);
        assert_int_equal(frame.fields_size, FIELDS);
        check_entries(&frame, &draft);

        for (size_t cut = 0; cut < size; cut++) {
            uint8_t *shorter = bytes_of(body, cut);

            assert_false(frame_read(shorter, cut, &frame));
            free(shorter);
        }
        free(body);
    }
}

/* A frame has one form: whatever is taken is what we would write for the same entries. */
static void test_canonical(void **)
{
    uint64_t seed = random_start();
    size_t taken = 0;

    for (int round = 0; round < 40000; round++) {
        static struct draft draft;
        static uint8_t body[4096];
        static uint8_t again[4096];
        struct frame_entry entries[256];
        struct frame_entries walk;
        struct frame frame;
        size_t size;
        size_t count = 0;

        if (round % 100 == 0)
            draft_make(&draft, &seed);
        size = frame_size(draft.kind, draft.entries, draft.count);
        assert_true(size + 32 < sizeof(body));
        frame_write(body, draft.hlc, draft.kind, draft.entries, draft.count);
        memset(body + size, 1, 32); /* Room for an entry more. */
        for (uint64_t i = 0, times = 1 + random_below(&seed, 3); i < times; i++) {
            uint64_t place = random_below(&seed, 2) == 0 ? 8 + random_below(&seed, 4)
                                                         : random_below(&seed, size);

            if (place < size)
                body[place] = (uint8_t)random_next(&seed);
        }
        if (!frame_read(body, size + 32, &frame))
            continue;
        taken++;
        walk = frame_entries(&frame);
        while (frame_next(&walk, &entries[count])) {
            count++;
            assert_true(count < sizeof(entries) / sizeof(entries[0]));
        }
        assert_int_equal(count, frame.known_count + frame.new_count);
        assert_int_equal(frame_size(frame.kind, entries, count), frame.fields - body);
        frame_write(again, frame.hlc, frame.kind, entries, count);
        assert_memory_equal(again, body, (size_t)(frame.fields - body));
    }
    assert_in_range(taken, 1000, 39000); /* It tried both. */
}

/* Both lists together may have 16,384 entries, and a body 1 MiB. */
static void test_greatest(void **)
{
    constexpr int ENTRIES = GOSSIP_CONTEXT_ENTRIES_MAX;
    static const size_t splits[] = {0, 1, ENTRIES / 2, ENTRIES - 1, ENTRIES};
    uint8_t *ids = calloc(ENTRIES + 1, GOSSIP_ID_SIZE);
    struct frame_entry *entries = calloc(ENTRIES + 1, sizeof(*entries));
    uint8_t *body = calloc(1, GOSSIP_BODY_MAX + 1);

    assert_non_null(ids);
    assert_non_null(entries);
    assert_non_null(body);
    for (size_t i = 0; i < sizeof(splits) / sizeof(splits[0]); i++) {
        struct writer writer = {body, GOSSIP_BODY_MAX, 0, false};
        struct frame_entries walk;
        struct frame_entry entry;
        struct frame frame;
        size_t count = 0;

        for (size_t j = 0; j < ENTRIES; j++) {
            put_fixed(ids + j * GOSSIP_ID_SIZE, j, 8);
            entries[j] = j < splits[i] ? (struct frame_entry){.mention = j + 1, .seq = COUNTER_MAX}
                                       : (struct frame_entry){.id = ids + j * GOSSIP_ID_SIZE,
                                                              .seq = COUNTER_MAX};
        }
        assert_true(frame_size(2, entries, ENTRIES) <= GOSSIP_BODY_MAX);
        frame_write(body, 1, 2, entries, ENTRIES);
        assert_true(frame_read(body, GOSSIP_BODY_MAX, &frame));
        assert_false(frame_read(body, GOSSIP_BODY_MAX + 1, &frame));
        walk = frame_entries(&frame);
        while (frame_next(&walk, &entry))
            count++;
        assert_int_equal(count, ENTRIES);

        /* One more by id, written by hand. */
        write_fixed(&writer, 1, 8);
        write_varint(&writer, 2);
        write_varint(&writer, splits[i]);
        for (size_t j = 0; j < splits[i]; j++) {
            write_varint(&writer, 1);
            write_varint(&writer, 1);
        }
        write_varint(&writer, ENTRIES - splits[i] + 1);
        for (size_t j = splits[i]; j <= ENTRIES; j++) {
            uint8_t id[GOSSIP_ID_SIZE] = {};

            put_fixed(id, j, 8);
            write_bytes(&writer, id, sizeof(id));
            write_varint(&writer, 1);
        }
        assert_false(writer.failed);
        assert_false(frame_read(body, writer.size, &frame));
    }
    free(body);
    free(entries);
    free(ids);
}

static bool find(const char *fields, const char **ret_payload, size_t *ret_size, uint8_t **ret_body)
{
    struct frame frame;
    char text[1024];
    const uint8_t *payload = nullptr;
    size_t size;
    bool found;

    snprintf(text, sizeof(text), STAMP "01 00 00 %s", fields);
    *ret_body = hex(text, &size);
    assert_true(frame_read(*ret_body, size, &frame));
    found = payload_find(&frame, &payload, ret_size);
    assert_int_equal(found, payload != nullptr);
    *ret_payload = (const char *)payload;
    return found;
}

static void test_payload(void **)
{
    static const struct {
        const char *fields;
        const char *payload; /* NULL: none that can be read. */
    } cases[] = {
        {"", nullptr},
        {"1a00", ""},
        {"1a03 616263", "abc"},
        {"1a03 616263 1a02 7879", "xy"}, /* The last counts ... */
        {"1a03 616263 1a00", ""},        /* ... also where it is empty. */
        {"0a01 6b 1202 0801 1a01 70 2201 6f", "p"},
        {"2201 6f 1a01 70 0a01 6b", "p"}, /* In any order. */
        {"1a01 70 28 01", "p"},           /* Unknown: a varint, */
        {"1a01 70 28 ffffffffffffffffff01", "p"},
        {"29 0102030405060708 1a01 70", "p"}, /* eight bytes, */
        {"2d 01020304 1a01 70", "p"},         /* four, */
        {"2a03 1a0141 1a01 70", "p"},         /* a message with a field 3 of its own, */
        {"c23e 01 41 1a01 70", "p"},          /* a field of a high number. */
        {"2a03 1a0141", nullptr},
        {"18 05", nullptr}, /* Field 3 of another type is an unknown field. */
        {"18 05 1a01 70", "p"},
        {"1a01 70 18 05", "p"},
        {"1a 8100 70", nullptr},      /* Not the shortest length. */
        {"9a00 01 70", nullptr},      /* Not the shortest tag. */
        {"1a01 70 28 8000", nullptr}, /* Not the shortest value. */
        {"1a01 70 00", nullptr},      /* There is no field 0. */
        {"00 05 1a01 70", nullptr},
        {"02 00 1a01 70", nullptr},
        {"1a01 70 2b 2c", nullptr}, /* A group, */
        {"1a01 70 2c", nullptr},    /* its end, */
        {"1a01 70 2e", nullptr},    /* and types that no version knows. */
        {"1a01 70 2f", nullptr},
        {"1a01 70 28", nullptr},
        {"1a01 70 29 01020304050607", nullptr},
        {"1a01 70 2d 010203", nullptr},
        {"1a01 70 2a", nullptr},
        {"1a01 70 2a02 41", nullptr},
        {"1a01 70 2a ffffffffffffffffff01 41", nullptr},
        {"1a", nullptr},
        {"1a01", nullptr},
        {"1a ffffffff0f 70", nullptr},
        {"1a01 70 ffffffffffffffffff02", nullptr},
    };

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        const char *payload;
        uint8_t *body;
        size_t size = 77;
        bool found = find(cases[i].fields, &payload, &size, &body);

        if (found != (cases[i].payload != nullptr))
            fail_msg("%s: %s", found ? "found" : "not found", cases[i].fields);
        if (found) {
            assert_int_equal(size, strlen(cases[i].payload));
            assert_memory_equal(payload, cases[i].payload, size);
        } else {
            assert_int_equal(size, 77);
        }
        free(body);
    }
}

/* The stamp's milliseconds, less what field 6 says. */
static void test_time(void **)
{
    static const struct {
        const char *fields;
        uint64_t time_ms;
    } cases[] = {
        {"", 1000},
        {"1a01 70", 1000},
        {"1a01 70 30 01", 999},
        {"30 01 1a01 70", 999},
        {"30 01 30 e807", 0}, /* The last counts. */
        {"30 e907", 1000},    /* Before 1970 there is nothing: it is not believed. */
        {"30 ffffffffffffffffff01", 1000},
        {"30 00", 1000},
        {"3201 01", 1000}, /* Field 6 of another type is an unknown field. */
        {"30 01 3201 01", 999},
        {"30 01 1a02 70", 1000}, /* Fields that cannot be read. */
    };

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct frame frame;
        char text[256];
        uint8_t *body;
        size_t size;

        snprintf(text, sizeof(text), "00000000 03e8 0007 01 00 00 %s", cases[i].fields);
        body = hex(text, &size);
        assert_true(frame_read(body, size, &frame));
        if (frame_time_ms(&frame) != cases[i].time_ms)
            fail_msg("%s: %ju", cases[i].fields, (uintmax_t)frame_time_ms(&frame));
        free(body);
    }
}

static void test_payload_field(void **)
{
    static const size_t sizes[] = {0, 1, 127, 128, 16383, 16384, 1000000};

    for (size_t i = 0; i < sizeof(sizes) / sizeof(sizes[0]); i++) {
        uint8_t *payload = malloc(sizes[i] + 1);
        size_t field_size = payload_field_size(sizes[i]);
        size_t start = frame_size(1, nullptr, 0);
        uint8_t *body = malloc(start + field_size);
        const uint8_t *found;
        struct frame frame;
        size_t size;

        assert_non_null(payload);
        assert_non_null(body);
        for (size_t j = 0; j < sizes[i]; j++)
            payload[j] = (uint8_t)(j * 7);
        frame_write(body, 1, 1, nullptr, 0);
        payload_field_write(body + start, payload, sizes[i]);
        assert_true(frame_read(body, start + field_size, &frame));
        assert_true(payload_find(&frame, &found, &size));
        assert_int_equal(size, sizes[i]);
        assert_memory_equal(found, payload, size);
        assert_ptr_equal(found + size, body + start + field_size);
        assert_false(frame_read(body, start - 1, &frame));
        assert_true(frame_read(body, start + field_size - 1, &frame));
        assert_false(payload_find(&frame, &found, &size));
        free(body);
        free(payload);
    }
}

/* What only an author's earlier events tell: such frames can be read, and are refused later. */
static bool is_told_by_the_past(const char *field)
{
    return strcmp(field, "refused.mention_not_given_out") == 0 ||
           strcmp(field, "refused.mention_given_out_here") == 0 ||
           strcmp(field, "refused.news_mentioned_before") == 0 ||
           strcmp(field, "refused.news_own_id") == 0;
}

static void test_golden_refused(void **)
{
    struct vectors *vectors = vectors_open("refused");
    size_t refused = 0;
    size_t taken = 0;
    const char *field;

    for (size_t i = 0; (field = vectors_field(vectors, i)) != nullptr; i++) {
        bool is_taken = strncmp(field, "taken.", 6) == 0;
        struct frame frame;
        size_t size;
        const uint8_t *body = vectors_get(vectors, field, &size);

        if (!is_taken && strncmp(field, "refused.", 8) != 0)
            continue;
        is_taken = is_taken || is_told_by_the_past(field);
        if (frame_read(body, size, &frame) != is_taken)
            fail_msg("%s", field);
        refused += !is_taken;
        taken += is_taken;
    }
    assert_true(refused >= 27);
    assert_true(taken >= 6);
    vectors_close(vectors);
}

static void test_golden_events(void **)
{
    struct vectors *vectors = vectors_open("event");

    for (unsigned seq = 1; seq <= vectors_number(vectors, "alice1.count"); seq++) {
        struct frame frame;
        const uint8_t *body;
        const uint8_t *payload;
        size_t size;
        size_t payload_size;
        char field[64];

        snprintf(field, sizeof(field), "alice1.%u.body", seq);
        body = vectors_get(vectors, field, &size);
        assert_true(frame_read(body, size, &frame));
        snprintf(field, sizeof(field), "alice1.%u.kind", seq);
        assert_true(frame.kind == vectors_number(vectors, field));
        snprintf(field, sizeof(field), "alice1.%u.payload", seq);
        assert_int_equal(payload_find(&frame, &payload, &payload_size),
                         vectors_has(vectors, field));
        if (vectors_has(vectors, field))
            assert_memory_equal(payload, vectors_fixed(vectors, field, payload_size), payload_size);
    }
    vectors_close(vectors);
}

/* The bytes of docs/reference/protocol.md, "Values". */
static void test_key_and_beside(void **)
{
    static const struct {
        const char *fields;
        size_t size;
        const char *key;
        size_t names;
    } cases[] = {
        {"\x0a\x01k\x2a\x10ghijklmnopqrstuv", 21, "k", 1},
        {"\x0a\x01k\x2a\x11ghijklmnopqrstuvw", 22, "k", 1},
        {"\x0a\x01k\x2a\x0fghijklmnopqrstu", 20, "k", 0},
        {"\x0a\x01k\x0a\x01l", 6, "l", 0},
        {"\x0a\x01k\x0a\x00", 5, "", 0},
        {"\x0a\x02k\x00", 4, "", 0},
        {"\x0a\x01\xff", 3, "", 0},
        {"\x0a\x01k\x1a\x05", 5, "", 0},
    };
    uint8_t bytes[3 + 65 * BESIDE_HASH_SIZE] = {0x2a, 0x90, 0x08};
    struct frame frame = {.kind = 1, .fields = bytes, .fields_size = sizeof(bytes)};
    struct beside beside;

    beside_field_find(&frame, &beside);
    assert_int_equal(beside.count, 64);
    for (size_t i = sizeof(cases) / sizeof(*cases); i-- > 0;) {
        frame.fields = (const uint8_t *)cases[i].fields;
        frame.fields_size = cases[i].size;
        assert_true(frame_has_key(&frame, cases[i].key));
        beside_field_find(&frame, &beside);
        assert_int_equal(beside.count, cases[i].names);
    }
    key_field_write(bytes, "k");
    beside_field_write(bytes + key_field_size("k"), &beside);
    assert_memory_equal(bytes, cases[0].fields, cases[0].size);
    frame.kind = 2;
    assert_true(frame_has_key(&frame, ""));
}

static void test_copy_list(void **)
{
    struct copy_list list = {
        .copies = {{300, {1}}}, .count = 1, .branches = {{{2}, {3}, 4, 5}}, .branch_count = 1};
    static const uint8_t expected[] = {1, 0xac, 2, 1, [19] = 1, 2, [36] = 3, [68] = 4, 5};
    uint8_t fields[SUPERSEDES_FIELD_SIZE + 2 + sizeof(expected)];
    struct frame frame = {.kind = 2, .fields = fields, .fields_size = sizeof(fields)};
    struct writer bytes = {};
    struct copy_list read = {};
    const uint8_t *hash;

    copy_list_write(&list, &bytes);
    assert_int_equal(bytes.size, sizeof(expected));
    assert_memory_equal(bytes.data, expected, sizeof(expected));
    assert_int_equal(list_fields_size(bytes.size), sizeof(fields));
    list_fields_write(fields, bytes.data, bytes.size);
    assert_true(copy_list_read(&frame, &read));
    assert_memory_equal(&read, &list, sizeof(list));
    assert_true(frame_is_copy_or_list(&frame) && !supersedes_find(&frame, &hash));

    fields[SUPERSEDES_FIELD_SIZE - 1] = 1; /* A copy with that field is no list. */
    assert_true(!copy_list_read(&frame, &read) && supersedes_find(&frame, &hash));
    for (size_t size = 0; size < bytes.size; size++) {
        frame.fields_size = list_fields_size(size);
        list_fields_write(fields, bytes.data, size);
        assert_false(copy_list_read(&frame, &read));
    }
    free(bytes.data);
}

static void test_copy_list_bounds(void **)
{
    static uint8_t list[(LISTED_COPIES_MAX + 2) * (1 + LISTED_HASH_SIZE)];
    static uint8_t fields[sizeof(list) + 64];
    struct frame frame = {.fields = fields, .fields_size = list_fields_size(sizeof(list))};
    struct copy_list read;

    for (size_t why = 0; why < 3; why++) { /* It is right; too long; or names a copy twice. */
        struct writer writer = {.data = list, .capacity = sizeof(list)};
        size_t count = LISTED_COPIES_MAX + (why == 1);

        write_varint(&writer, count);
        for (size_t i = 0; i < count; i++) {
            write_varint(&writer, why == 2 && i == 5 ? 4 : i);
            write_bytes(&writer, (uint8_t[LISTED_HASH_SIZE]){}, LISTED_HASH_SIZE);
        }
        write_varint(&writer, 0);
        list_fields_write(fields, list, sizeof(list));
        assert_int_equal(copy_list_read(&frame, &read), why == 0);
    }
    memset(list, 0, sizeof(list));
    for (uint8_t more = 0; more <= 1; more++) {
        list[0] = 0;
        list[1] = LISTED_BRANCHES_MAX + more;
        list_fields_write(fields, list, sizeof(list));
        assert_int_equal(copy_list_read(&frame, &read), !more);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_key_and_beside),
        cmocka_unit_test(test_refused),
        cmocka_unit_test(test_taken),
        cmocka_unit_test(test_round_trip),
        cmocka_unit_test(test_canonical),
        cmocka_unit_test(test_greatest),
        cmocka_unit_test(test_payload),
        cmocka_unit_test(test_payload_field),
        cmocka_unit_test(test_time),
        cmocka_unit_test(test_golden_refused),
        cmocka_unit_test(test_golden_events),
        cmocka_unit_test(test_copy_list),
        cmocka_unit_test(test_copy_list_bounds),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
