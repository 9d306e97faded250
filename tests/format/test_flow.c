/*
 * Acks, pieces and packed items: their golden bytes, and what their readers make of damage.
 */
#include "gossip/format/roster.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <cmocka.h>

#include "gossip/base/splitmix.h"
#include "gossip/state/path.h"
#include "tests/support/vectors.h"

static struct reader field(const struct vectors *vectors, const char *name)
{
    struct reader reader = {};

    reader.data = vectors_get(vectors, name, &reader.size);
    return reader;
}

static void expect_bytes(struct reader golden, const uint8_t *bytes, size_t size)
{
    assert_int_equal(size, golden.size);
    assert_memory_equal(bytes, golden.data, size);
}

static void test_ack(void **)
{
    struct vectors *vectors = vectors_open("flow");
    struct reader golden = field(vectors, "ack");
    uint8_t bytes[ACK_SIZE_MAX + 1] = {};
    struct ack ack;

    assert_true(ack_read(golden, &ack));
    assert_true(ack.asks);
    assert_int_equal(ack.request, UINT64_C(0x1122334455667788));
    for (uint64_t i = 0; i < 1100; i++) {
        assert_int_equal(ack_covers(&ack, i), i >= 873 && i <= 1000);
        assert_int_equal(ack_has(&ack, i), i == 1000 || i == 999 || i == 991 || i == 873);
    }
    expect_bytes(golden, bytes, ack_write(&ack, bytes));
    assert_int_equal(ack.save_ms, 0);
    for (uint64_t ms = 0; ms < 5000; ms += 7) {
        uint8_t slow[ACK_SIZE_MAX];

        ack.save_ms = ms;
        assert_true(ack_read((struct reader){slow, ack_write(&ack, slow), 0, false}, &ack));
        assert_true(ack.asks);
        assert_int_equal(ack.save_ms, ms > 2016 ? 2016 : ms / 32 * 32);
    }
    for (size_t size = 0; size <= sizeof(bytes); size++)
        assert_int_equal(ack_read((struct reader){bytes, size, 0, false}, &ack),
                         size >= golden.size && size <= ACK_SIZE_MAX);
    vectors_close(vectors);
}

static void test_pieces_in_any_order(void **)
{
    static const char *const names[] = {"piece_0", "piece_1", "piece_2"};
    struct vectors *vectors = vectors_open("flow");
    struct reader message = field(vectors, "message");
    uint8_t bytes[GOSSIP_PLAIN_MAX];
    struct path path = {};

    for (unsigned order = 0; order < 6; order++) {
        for (unsigned i = 0; i < 3; i++) {
            unsigned index = (order + i * (1 + order / 3)) % 3;
            struct reader piece = field(vectors, names[index]);
            uint64_t counter = 10 * order + 1 + index;
            size_t size;

            expect_bytes(piece, bytes, piece_write(message.data, message.size, index, 3, bytes));
            assert_int_equal(path_take_piece(&path,
                                             (struct reader){piece.data, piece.size - 1, 0, false},
                                             &counter, bytes, &size),
                             GOSSIP_DATAGRAM_MALFORMED);
            assert_int_equal(path_take_piece(&path, piece, &counter, bytes, &size),
                             GOSSIP_DATAGRAM_ACCEPTED);
            expect_bytes((struct reader){message.data, i < 2 ? 0 : message.size, 0, false}, bytes,
                         size);
            assert_int_equal(counter, 10 * order + 1 + (i < 2 ? index : 0));
        }
    }
    path_drop_pieces(&path);
    vectors_close(vectors);
}

static void test_packed(void **)
{
    struct vectors *vectors = vectors_open("flow");
    struct reader entries = field(vectors, "roster");
    struct reader plain = field(vectors, "item");
    struct page_item item = {PAGE_AUTHOR, plain.data, plain.size};
    struct writer packed = {};
    struct writer unpacked = {};
    struct roster roster = {};

    assert_int_equal(roster_read(entries.data, entries.size, &roster), GOSSIP_OK);
    assert_int_equal(roster_pack(&roster, &item, &packed), GOSSIP_OK);
    assert_int_equal(item.kind, PAGE_PACKED);
    expect_bytes(field(vectors, "packed"), item.bytes, item.size);
    assert_int_equal(roster_unpack(&roster, &item, &unpacked), GOSSIP_OK);
    assert_int_equal(item.kind, PAGE_AUTHOR);
    expect_bytes(plain, item.bytes, item.size);
    free(packed.data);
    free(unpacked.data);
    roster_clear(&roster);
    vectors_close(vectors);
}

static void write_mixture(struct splitmix *lots, struct writer *item)
{
    for (unsigned i = 0; i < 40; i++) {
        uint8_t id[GOSSIP_ID_SIZE];
        uint64_t seq =
            splitmix_below(lots, 4) == 0 ? splitmix_next(lots) >> splitmix_below(lots, 64) : i;

        memset(id, (int)i, sizeof(id));
        write_bytes(item, id, splitmix_below(lots, 8) == 0 ? splitmix_below(lots, 16) : 16);
        if (splitmix_below(lots, 8) == 0)
            write_fixed(item, seq, 8);
        else
            write_varint(item, seq);
    }
}

static void test_any_item_comes_back(void **)
{
    struct splitmix lots = {1};
    struct writer entries = {};
    struct writer packed = {};
    struct writer unpacked = {};
    struct roster roster = {};

    for (unsigned i = 0; i < 37; i++) {
        uint8_t id[GOSSIP_ID_SIZE];

        memset(id, (int)(i * 5 % 37), sizeof(id));
        roster_write_entry(&entries, id, id[0]);
    }
    assert_int_equal(roster_read(entries.data, entries.size, &roster), GOSSIP_OK);
    for (unsigned round = 0; round < 2000; round++) {
        uint8_t bytes[40 * 32];
        struct writer plain = {bytes, sizeof(bytes), 0, false};
        struct page_item item;
        int result;

        write_mixture(&lots, &plain);
        item = (struct page_item){PAGE_VALUE, bytes, plain.size};
        assert_int_equal(roster_pack(&roster, &item, &packed), GOSSIP_OK);
        assert_int_equal(item.kind, PAGE_PACKED);
        assert_int_equal(roster_unpack(&roster, &item, &unpacked), GOSSIP_OK);
        expect_bytes((struct reader){bytes, plain.size, 0, false}, item.bytes, item.size);
        packed.data[splitmix_below(&lots, packed.size)] = (uint8_t)splitmix_next(&lots);
        item = (struct page_item){PAGE_PACKED, packed.data, packed.size - round % 3};
        result = roster_unpack(&roster, &item, &unpacked);
        assert_true(result == GOSSIP_OK || result == GOSSIP_ERR_FORGED);
    }
    free(entries.data);
    free(packed.data);
    free(unpacked.data);
    roster_clear(&roster);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_ack),
        cmocka_unit_test(test_pieces_in_any_order),
        cmocka_unit_test(test_packed),
        cmocka_unit_test(test_any_item_comes_back),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
