/* The nonce of an exchange, byte for byte as the releases have it. Dots stand for random bytes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "gossip/format/opening.h"

static void assert_read(const char *nonce, const struct opening *expected)
{
    struct opening opening = opening_read((const uint8_t *)nonce);

    assert_int_equal(opening.is_too_old, expected->is_too_old);
    assert_int_equal(opening.asks_for_list, expected->asks_for_list);
    assert_memory_equal(opening.first, expected->first, OPENING_FIRST_SIZE);
    assert_int_equal(opening.stage, expected->stage);
    assert_int_equal(opening.hops, expected->hops);
}

static void assert_written(const struct opening *opening, const char *expected)
{
    uint8_t nonce[GOSSIP_NONCE_SIZE];

    memset(nonce, '.', sizeof(nonce));
    opening_write(opening, nonce);
    assert_memory_equal(nonce, expected, sizeof(nonce));
}

static void test_each_stage_with_and_without_a_list(void **)
{
    static const struct {
        enum fill_stage stage;
        uint8_t hops;
        const char *nonce;
    } cases[] = {
        {FILL_NEW, 0, "....anewsumstree"},   {FILL_NEW, 1, "....ane\001sumstree"},
        {FILL_BEGUN, 0, "....fillsumstree"}, {FILL_BEGUN, 16, "....fil\020sumstree"},
        {FILL_DONE, 0, "........sumstree"},  {FILL_NEVER, 0, "....nonesumstree"},
    };
    /* This id looks like a stage. */
    const struct opening list = {.asks_for_list = true, .first = {'f', 'i', 'l', 2}};

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct opening opening = {.stage = cases[i].stage, .hops = cases[i].hops};

        assert_written(&opening, cases[i].nonce);
        assert_read(cases[i].nonce, &opening);
        opening.asks_for_list = true;
        memcpy(opening.first, list.first, sizeof(opening.first));
        assert_written(&opening, "....fil\002listtree");
    }
    assert_read("....fil\002listtree", &list);
}

static void test_other_bytes_read_as_filled(void **)
{
    const struct opening plain = {.is_too_old = true, .stage = FILL_DONE};

    assert_read("................", &plain);
    assert_read(".......\003........", &plain);
    assert_read("....fil\021........", &plain);
    assert_read("....fil\000........", &plain);
    assert_read("............tree", &(struct opening){.stage = FILL_DONE});
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_each_stage_with_and_without_a_list),
        cmocka_unit_test(test_other_bytes_read_as_filled),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
