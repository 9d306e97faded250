/* Times, sizes and rates, as people type them. */
#include "cmd/base/units.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>
#include <cmocka.h>

#define REFUSED UINT64_MAX

static uint64_t amount_of(const char *text, enum measure measure)
{
    uint64_t amount;

    return units_read(text, strlen(text), measure, 0, &amount) ? REFUSED : amount;
}

static void test_spellings(void **)
{
    static const struct {
        enum measure measure;
        const char *text;
        uint64_t amount;
    } cases[] = {
        {MEASURE_TIME, "10m", 600000},       {MEASURE_TIME, "10 Min", 600000},
        {MEASURE_TIME, "1h30m", 5400000},    {MEASURE_TIME, "1.5h", 5400000},
        {MEASURE_TIME, "1w", 604800000},     {MEASURE_TIME, "30days", 2592000000},
        {MEASURE_TIME, "10", REFUSED},       {MEASURE_TIME, "-1s", REFUSED},
        {MEASURE_TIME, "1month", REFUSED},   {MEASURE_TIME, "1,5h", REFUSED},
        {MEASURE_TIME, "10MB", REFUSED},     {MEASURE_TIME, "", REFUSED},
        {MEASURE_TIME, "1e30s", REFUSED},    {MEASURE_TIME, "18446744073709551617ms", REFUSED},
        {MEASURE_SIZE, "1.5GB", 1500000000}, {MEASURE_SIZE, "10gb", 10000000000},
        {MEASURE_SIZE, "10Gi", 10737418240}, {MEASURE_SIZE, "10m", REFUSED},
        {MEASURE_SIZE, "1.000B", REFUSED},   {MEASURE_RATE, "2Mbit/s", 250000},
        {MEASURE_RATE, "64KiB/s", 65536},
    };

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        if (amount_of(cases[i].text, cases[i].measure) != cases[i].amount)
            fail_msg("\"%s\" is read wrongly", cases[i].text);
    }
}

static void test_what_is_written_is_read(void **)
{
    for (enum measure measure = MEASURE_TIME; measure <= MEASURE_RATE; measure++) {
        for (uint64_t round = 1; round < UNITS_MAX / 2000; round *= measure ? 32 : 60) {
            for (uint64_t times = 0; times < 2000; times++)
                assert_int_equal(amount_of(units_write(measure, times * round).text, measure),
                                 times * round);
        }
    }
}

static void test_two_meanings_are_refused(void **)
{
    enum measure measure;
    uint64_t amount;

    assert_non_null(units_read_any("90m", &measure, &amount));
    assert_null(units_read_any("90min", &measure, &amount));
    assert_int_equal(measure, MEASURE_TIME);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_spellings),
        cmocka_unit_test(test_what_is_written_is_read),
        cmocka_unit_test(test_two_meanings_are_refused),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
