#include "gossip/base/deadlines.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "gossip/gossip.h"
#include "tests/support/allocation.h"
#include "tests/support/property.h"

constexpr int NUMBERS = 100;
constexpr int TIMES = 50;
constexpr int ROUNDS = 20000;

static size_t naive_next(const uint64_t *due, size_t count, size_t number, uint64_t now_ms)
{
    while (number < count && due[number] > now_ms)
        number++;
    return number < count ? number : SIZE_MAX;
}

/* Whatever is set in whatever order, and while there is more and more room, the first and the next
 * are those that a look at all finds. */
static void test_as_a_scan(void **)
{
    uint64_t seed = random_start();
    struct deadlines deadlines = {};
    uint64_t due[NUMBERS];
    size_t count = 0;

    for (unsigned round = 0; round < random_rounds(ROUNDS); round++) {
        uint64_t first = UINT64_MAX;
        size_t number;
        uint64_t now_ms;

        if (count < NUMBERS && random_below(&seed, 50) == 0) {
            assert_int_equal(deadlines_reserve(&deadlines, count + 1), GOSSIP_OK);
            due[count++] = UINT64_MAX;
        }
        if (count > 0) {
            number = (size_t)random_below(&seed, count);
            due[number] = random_below(&seed, 3) == 0 ? UINT64_MAX : random_below(&seed, TIMES);
            deadlines_set(&deadlines, number, due[number]);
        }
        for (size_t i = 0; i < count; i++)
            first = due[i] < first ? due[i] : first;
        assert_int_equal(deadlines_first(&deadlines), first);
        number = (size_t)random_below(&seed, count + 1);
        now_ms = random_below(&seed, TIMES);
        assert_int_equal(deadlines_next(&deadlines, number, now_ms),
                         naive_next(due, count, number, now_ms));
    }
    deadlines_clear(&deadlines);
    assert_int_equal(deadlines_first(&deadlines), UINT64_MAX);
    assert_int_equal(deadlines_next(&deadlines, 0, UINT64_MAX - 1), SIZE_MAX);
}

/* Where there is no memory for more, what there was is as before. */
static void test_no_memory(void **)
{
    struct deadlines deadlines = {};

    assert_int_equal(deadlines_reserve(&deadlines, 3), GOSSIP_OK);
    deadlines_set(&deadlines, 2, 7);
    allocation_fail(1);
    assert_int_equal(deadlines_reserve(&deadlines, NUMBERS), GOSSIP_ERR_NOMEM);
    allocation_fail(0);
    assert_int_equal(deadlines_first(&deadlines), 7);
    assert_int_equal(deadlines_reserve(&deadlines, NUMBERS), GOSSIP_OK);
    assert_int_equal(deadlines_next(&deadlines, 0, 7), 2);
    assert_int_equal(deadlines_next(&deadlines, 3, 7), SIZE_MAX);
    deadlines_clear(&deadlines);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_as_a_scan),
        cmocka_unit_test(test_no_memory),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
