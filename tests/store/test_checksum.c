/*
 * Checksums of rows: those of now and those of version 3, each of which tells of any bit that has
 * flipped.
 */
#include "store/sqlite/checksum.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "gossip/limits.h"

constexpr int DELIVERY = 7;
constexpr int AUTHOR = 2;
constexpr int SEQ = 5;

static uint8_t hash[] = "hhhhhhhhhhhhhhhhhhhhhhhhhhhhhhhh";
static uint8_t body[] = "body";
static uint8_t context[] = "context";

static bool fits_event(int64_t checksum)
{
    return checksum_fits_event(checksum, DELIVERY, AUTHOR, SEQ, hash, GOSSIP_HASH_SIZE, body,
                               sizeof(body) - 1);
}

static bool fits_context(int64_t checksum)
{
    return checksum_fits_context(checksum, DELIVERY, context, sizeof(context) - 1);
}

static void require_flips_told(bool fits(int64_t checksum), int64_t checksum, uint8_t *bytes,
                               size_t size)
{
    for (size_t bit = 0; bit < 8 * size; bit++) {
        bytes[bit / 8] ^= (uint8_t)(1 << bit % 8);
        assert_false(fits(checksum));
        bytes[bit / 8] ^= (uint8_t)(1 << bit % 8);
    }
}

static void test_flipped_bits(void **)
{
    const int64_t events[] = {
        checksum_event(DELIVERY, AUTHOR, SEQ, hash, GOSSIP_HASH_SIZE, body, sizeof(body) - 1),
        1127969398};
    const int64_t contexts[] = {checksum_context(DELIVERY, context, sizeof(context) - 1),
                                1818586597};

    assert_true(events[0] < 0 && contexts[0] < 0);
    for (unsigned i = 0; i < 2; i++) {
        assert_true(fits_event(events[i]));
        require_flips_told(fits_event, events[i], hash, GOSSIP_HASH_SIZE);
        require_flips_told(fits_event, events[i], body, sizeof(body) - 1);
        assert_true(fits_context(contexts[i]));
        require_flips_told(fits_context, contexts[i], context, sizeof(context) - 1);
        for (unsigned bit = 0; bit < 64; bit++) {
            assert_false(fits_event(events[i] ^ (int64_t)(UINT64_C(1) << bit)));
            assert_false(fits_context(contexts[i] ^ (int64_t)(UINT64_C(1) << bit)));
        }
    }
}

/* Bytes that go over from one column to the next are told too. */
static void test_columns(void **)
{
    int64_t checksum = checksum_event(DELIVERY, AUTHOR, SEQ, "abc", 3, "def", 3);

    assert_true(checksum_fits_event(checksum, DELIVERY, AUTHOR, SEQ, "abc", 3, "def", 3));
    assert_false(checksum_fits_event(checksum, DELIVERY, AUTHOR, SEQ, "ab", 2, "cdef", 4));
    assert_false(checksum_fits_event(checksum, DELIVERY + 1, AUTHOR, SEQ, "abc", 3, "def", 3));
    assert_false(checksum_fits_event(checksum, DELIVERY, AUTHOR + 1, SEQ, "abc", 3, "def", 3));
    assert_false(checksum_fits_event(checksum, DELIVERY, AUTHOR, SEQ + 1, "abc", 3, "def", 3));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_flipped_bits),
        cmocka_unit_test(test_columns),
    };

    return cmocka_run_group_tests_name("checksum", tests, nullptr, nullptr);
}
