/* The table of keys that were read grows with those keys, and not with the node's events. */
#include "gossip/values/sole.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <cmocka.h>

static void note(const struct gossip_node *node, struct soles *soles, unsigned number)
{
    char key[16];

    snprintf(key, sizeof(key), "k%u", number);
    soles_note(node, soles, key, (struct sole){.delivery = 1 + number});
}

static void test_few_keys_among_many_events(void **)
{
    static struct gossip_node node;
    struct soles soles = {};

    for (node.delivery = 1; node.delivery < 10'000'000; node.delivery += 1000)
        note(&node, &soles, (unsigned)(node.delivery / 1000 % 4));
    assert_true(soles.count * sizeof(*soles.slots) <= 64 << 10);
    free(soles.slots);
}

static void test_many_keys_are_remembered_after_one_reading(void **)
{
    static struct gossip_node node = {.delivery = 200'000};
    struct soles soles = {};
    unsigned found = 0;

    for (unsigned i = 0; i < node.delivery; i++)
        note(&node, &soles, i);
    for (unsigned i = 0; i < node.delivery; i++) {
        char key[16];

        snprintf(key, sizeof(key), "k%u", i);
        found += soles_find(&node, &soles, key).delivery == 1 + i;
    }
    assert_true(found > node.delivery * 95 / 100);
    assert_true(soles.count * sizeof(*soles.slots) <= 8 << 20);
    free(soles.slots);
}

static void test_a_floor_or_a_cut_clears_it(void **)
{
    static struct gossip_node node = {.delivery = 10};
    static struct author author = {.stored = {.have = 5, .cut = 3}};
    struct soles soles = {};

    for (int change = 0; change < 4; change++) {
        note(&node, &soles, 1);
        assert_int_equal(soles_find(&node, &soles, "k1").delivery, 2);
        node.floor.marks.taken += change == 0;
        node.floor.marks.found += change == 1;
        node.authors.cut = change >= 2 ? &author : nullptr;
        author.stored.cut -= change == 3;
        assert_int_equal(soles_find(&node, &soles, "k1").delivery, 0);
        note(&node, &soles, 2);
        assert_int_equal(soles_find(&node, &soles, "k1").delivery, 0);
    }
    free(soles.slots);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_few_keys_among_many_events),
        cmocka_unit_test(test_many_keys_are_remembered_after_one_reading),
        cmocka_unit_test(test_a_floor_or_a_cut_clears_it),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
