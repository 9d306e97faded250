/*
 * Trace hashes: that order and boundaries matter, and that they are the same everywhere.
 */
#include "cmd/lab/sim/world/trace.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>

static uint64_t hash_texts(const char *first, const char *second)
{
    struct trace trace = {};

    trace_bytes(&trace, first, strlen(first));
    trace_bytes(&trace, second, strlen(second));
    return trace.hash;
}

static uint64_t hash_numbers(uint64_t first, uint64_t second)
{
    struct trace trace = {};

    trace_number(&trace, first);
    trace_number(&trace, second);
    return trace.hash;
}

static void test_order_matters(void **)
{
    assert_true(hash_numbers(1, 2) != hash_numbers(2, 1));
    assert_true(hash_numbers(1, 2) == hash_numbers(1, 2));
    assert_true(hash_texts("a", "b") != hash_texts("b", "a"));
    assert_true(hash_texts("a", "b") == hash_texts("a", "b"));
    assert_true(hash_texts("abcdefgh12345678", "") != hash_texts("12345678abcdefgh", ""));
}

static void test_boundaries_matter(void **)
{
    struct trace once = {};

    assert_true(hash_texts("ab", "c") != hash_texts("a", "bc"));
    assert_true(hash_texts("abc", "") != hash_texts("", "abc"));
    trace_bytes(&once, "abc", 3);
    assert_true(hash_texts("abc", "") != once.hash);
    /* A zero is a byte too. */
    assert_true(hash_texts("", "") != once.hash);
    for (size_t size = 0; size < 40; size++) {
        static const uint8_t zeros[41];
        struct trace less = {};
        struct trace more = {};

        trace_bytes(&less, zeros, size);
        trace_bytes(&more, zeros, size + 1);
        assert_true(less.hash != more.hash);
    }
}

static void test_every_bit_matters(void **)
{
    uint8_t bytes[37] = {};
    struct trace zero = {};

    trace_bytes(&zero, bytes, sizeof(bytes));
    for (size_t bit = 0; bit < 8 * sizeof(bytes); bit++) {
        struct trace other = {};

        bytes[bit / 8] ^= (uint8_t)(1 << bit % 8);
        trace_bytes(&other, bytes, sizeof(bytes));
        bytes[bit / 8] ^= (uint8_t)(1 << bit % 8);
        assert_true(other.hash != zero.hash);
    }
    for (unsigned bit = 0; bit < 64; bit++)
        assert_true(hash_numbers(UINT64_C(1) << bit, 0) != hash_numbers(0, 0));
}

/* Seeds that have been written down stay what they were, on every machine. */
static void test_pinned(void **)
{
    struct trace trace = {};

    trace_number(&trace, 0);
    assert_true(trace.hash == UINT64_C(0xe220a8397b1dcdaf)); /* splitmix64's first from seed 0. */
    trace_number(&trace, UINT64_MAX);
    assert_true(trace.hash == UINT64_C(0x2dd82c88fa32b270));
    trace_bytes(&trace, "", 0);
    assert_true(trace.hash == UINT64_C(0x7985575aa0f03783));
    trace_bytes(&trace, "gossip", 6);
    assert_true(trace.hash == UINT64_C(0x9c03f6df52a09630));
    trace_bytes(&trace, "nodes that tell each other", 26);
    assert_true(trace.hash == UINT64_C(0xd402a3efae2dca16));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_order_matters),
        cmocka_unit_test(test_boundaries_matter),
        cmocka_unit_test(test_every_bit_matters),
        cmocka_unit_test(test_pinned),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
