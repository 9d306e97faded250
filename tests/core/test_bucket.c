#include "gossip/base/bucket.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

constexpr int NOW = 1000000;
constexpr int MINUTE = 60000;

/* 60 a minute: one a second, and 600 at once. */
static const struct rate rate = {60, MINUTE, 600};

static void test_room(void **)
{
    static const struct {
        const char *what;
        struct {
            uint64_t at_ms;
            uint64_t age_ms;
            uint64_t amount;
        } taken[3];
        uint64_t then_ms;
        bool has_room;
    } cases[] = {
        {"nothing was taken", {{0, 0, 0}}, 0, true},
        {"a little less than all", {{0, 0, 599}}, 0, true},
        {"all", {{0, 0, 600}}, 0, false},
        {"all, bit by bit", {{0, 0, 200}, {0, 0, 200}, {0, 0, 200}}, 0, false},
        {"what came in meanwhile", {{0, 0, 300}, {1000, 0, 300}}, 1000, true},
        {"before the pause is over", {{0, 0, 600}}, 999, false},
        {"after it", {{0, 0, 600}}, 1000, true},
        {"a large last piece is paid for", {{0, 0, 599}, {0, 0, 61}}, 60999, false},
        {"until then", {{0, 0, 599}, {0, 0, 61}}, 61000, true},
        {"one that is larger than all passes", {{0, 0, 100000}}, 0, false},
        {"and is not paid for for ever", {{0, 0, 100000}}, 601000, true},
        {"long ago", {{0, 3600000, 2000}}, 0, true},
        {"more than came in since", {{0, 600000, 1200}}, 0, false},
        {"longer ago than the clock counts", {{0, 10000000000, 1000000}}, 0, true},
        {"history in order", {{0, 3600000, 600}, {0, 3000000, 600}, {0, 2400000, 600}}, 0, true},
        {"unused time does not add up for ever", {{0, 0, 1}, {86400000, 0, 600}}, 86400000, false},
    };

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct bucket bucket = {};

        for (size_t j = 0; j < 3 && cases[i].taken[j].amount > 0; j++)
            bucket_take(&bucket, &rate, NOW + cases[i].taken[j].at_ms, cases[i].taken[j].age_ms,
                        cases[i].taken[j].amount);
        if (bucket_has_room(&bucket, &rate, NOW + cases[i].then_ms) != cases[i].has_room)
            fail_msg("%s", cases[i].what);
    }
}

/* Whoever takes whenever there is room gets what comes in, whatever the size of a piece. */
static void test_rate(void **)
{
    for (uint64_t piece = 1; piece <= 64; piece *= 4) {
        struct bucket bucket = {};
        uint64_t taken = 0;

        for (uint64_t ms = 0; ms < 60 * MINUTE; ms += 10) {
            if (!bucket_has_room(&bucket, &rate, NOW + ms))
                continue;
            bucket_take(&bucket, &rate, NOW + ms, 0, piece);
            taken += piece;
        }
        assert_in_range(taken, 600 + 59 * 60, 600 + 60 * 60 + piece);
    }
}

/* One by one, where four are had at once and two a second. */
static void test_one_by_one(void **)
{
    static const struct {
        uint64_t now_ms;
        unsigned taken; /* Of ten that are asked for then. */
    } cases[] = {{NOW, 4},        {NOW, 0},          {NOW + 499, 0},  {NOW + 500, 1},
                 {NOW + 999, 0},  {NOW + 1000, 1},   {NOW + 2000, 2}, {NOW + 2250, 0},
                 {NOW + 2500, 1}, {NOW + 3600000, 4}};
    const struct rate two = {2, 1000, 4};
    struct bucket bucket = {};

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        unsigned taken = 0;

        for (unsigned j = 0; j < 10; j++)
            taken += bucket_take_one(&bucket, &two, cases[i].now_ms);
        assert_int_equal(taken, cases[i].taken);
    }
}

/* Without a bound, and with the least there is. */
static void test_extremes(void **)
{
    const struct rate endless = {UINT64_MAX, MINUTE, UINT64_MAX};
    const struct rate slow = {1, 86400000, 10};
    struct bucket bucket = {};

    for (unsigned i = 0; i < 1000; i++)
        bucket_take(&bucket, &endless, NOW, 0, UINT64_C(1) << 40);
    assert_true(bucket_has_room(&bucket, &endless, NOW));
    bucket = (struct bucket){};
    for (unsigned i = 0; i < 10; i++) {
        assert_true(bucket_has_room(&bucket, &slow, NOW));
        bucket_take(&bucket, &slow, NOW, 0, 1);
    }
    assert_false(bucket_has_room(&bucket, &slow, NOW));
    assert_true(bucket_has_room(&bucket, &slow, NOW + 86400000));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_room),
        cmocka_unit_test(test_rate),
        cmocka_unit_test(test_one_by_one),
        cmocka_unit_test(test_extremes),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
