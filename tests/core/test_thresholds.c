/*
 * The thresholds of a limit. The table has a limit of 16,000 kB, so a step is 1,000 kB.
 */
#include "gossip/library/disk/thresholds.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "gossip/base/splitmix.h"

constexpr int KB = 1000;
constexpr int LIMIT = 16000 * KB;
constexpr int USABLE = 10000 * KB;
constexpr int MIB = 1 << 20;

/* A compaction of these takes 1,400 kB, and their first slices add 1,200 kB. */
#define VALUES .values = {.reads = 2000, .count = 2000, .bytes = 1000 * KB}
#define PRUNED VALUES, .kept = 2000, .passed = 6000
#define QUICK  .may_be_early = true, .events = 4000

static struct thresholds thresholds_with(struct store_sizes sizes)
{
    sizes.limit = LIMIT;
    sizes.usable = USABLE;
    return thresholds_of(&sizes);
}

static void test_where_pruning_begins(void **)
{
    static const struct {
        const char *store;
        struct store_sizes sizes;
        uint64_t level_kb, slices_kb, early_kb, near_kb, tight_kb;
    } cases[] = {
        {"is empty", {}, 8000, 8000, 8000, 6400, 6000},
        {"wants room", {.wanted = 3000 * KB}, 5000, 5000, 5000, 4000, 3750},
        {"wants more than it has", {.wanted = LIMIT}, 0, 0, 0, 0, 0},
        {"has proofs to add", {.values.growth = 3000 * KB}, 6000, 6000, 6000, 4800, 4500},
        {"has never pruned", {VALUES}, 8000, 7300, 8000, 5840, 5475},
        {"has pruned a little",
         {VALUES, .kept = 2000, .passed = 2000},
         8000,
         7700,
         8000,
         6160,
         5775},
        {"has pruned much", {PRUNED}, 8000, 8000, 8000, 6400, 6000},
        {"only grows", {VALUES, .gets_keys = true, .used = 500 * KB}, 8000, 8000, 8000, 6400, 6000},
        {"grows among garbage",
         {VALUES, .gets_keys = true, .used = 5000 * KB},
         8000,
         7300,
         8000,
         5840,
         5475},
        {"fills quickly", {PRUNED, QUICK}, 8000, 8000, 6600, 5280, 4950},
        {"fills quickly with values",
         {PRUNED, .may_be_early = true, .events = 3999},
         8000,
         8000,
         8000,
         6400,
         6000},
        {"has large values", {QUICK, .values.bytes = 2000 * KB}, 8000, 8000, 8000, 6400, 5200},
    };

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct thresholds at = thresholds_with(cases[i].sizes);

        if (at.level != cases[i].level_kb * KB || at.slices != cases[i].slices_kb * KB ||
            at.early != cases[i].early_kb * KB || at.near != cases[i].near_kb * KB ||
            at.tight != cases[i].tight_kb * KB)
            fail_msg("a store that %s has other thresholds", cases[i].store);
    }
}

static void test_the_other_thresholds(void **)
{
    struct thresholds at = thresholds_with((struct store_sizes){PRUNED});

    assert_int_equal(at.over, 10500 * KB);
    assert_int_equal(at.full, 8875 * KB);
    assert_int_equal(at.full_ends, 8750 * KB);
    assert_int_equal(at.compaction_fits, 7100 * KB);
    assert_int_equal(at.near_ends, 4800 * KB);
    assert_int_equal(at.counts, 1250 * KB);
    assert_int_equal(at.values_fit, 8000 * KB);
    assert_int_equal(at.values_most, 5000 * KB);
    assert_int_equal(at.limit_needed, LIMIT);
    at = thresholds_with((struct store_sizes){.values = {.bytes = 4000 * KB, .forks = 1000 * KB}});
    assert_int_equal(at.limit_needed, 47 * MIB);
    at = thresholds_with((struct store_sizes){VALUES, .kept = 1000, .used = 20000 * KB});
    assert_int_equal(at.growth, 10600 * KB);
    assert_int_equal(thresholds_step(UINT64_C(4096) * MIB), 64 * MIB);
}

static void test_they_stand_as_in_the_drawing(void **)
{
    struct splitmix lots = {1};

    for (int i = 0; i < 10000; i++) {
        struct store_sizes sizes = {
            .gets_keys = i % 2, .may_be_early = i % 3, .events = UINT32_MAX};
        struct thresholds at;

        sizes.used = splitmix_between(&lots, 0, LIMIT);
        sizes.wanted = splitmix_between(&lots, 0, USABLE / 2);
        sizes.values.count = splitmix_between(&lots, 0, 20000);
        sizes.values.bytes = splitmix_between(&lots, 0, USABLE / 2);
        sizes.values.growth = splitmix_between(&lots, 0, sizes.values.bytes);
        sizes.passed = splitmix_between(&lots, 0, 100000);
        at = thresholds_with(sizes);
        assert_true(at.full > at.full_ends && at.full_ends > at.level);
        assert_true(at.level >= at.slices && at.level >= at.early);
        assert_true(at.slices >= at.begins && at.early >= at.begins && at.begins >= at.near);
        assert_true(at.near >= at.near_ends && at.near + 4 >= at.tight);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_where_pruning_begins),
        cmocka_unit_test(test_the_other_thresholds),
        cmocka_unit_test(test_they_stand_as_in_the_drawing),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
