#include "gossip/values/deleted.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <cmocka.h>

#include "gossip/base/splitmix.h"

constexpr int KEYS = 40;

struct name {
    char text[12];
};

static struct name name_of(unsigned key)
{
    struct name name = {{}};

    if (key < KEYS)
        snprintf(name.text, sizeof(name.text), "k%02u", key);
    return name;
}

static void note(struct gossip_node *node, struct deleted **deleted, unsigned key, bool is_deleted)
{
    struct name next = name_of(key + 1);
    const char *after = key + 1 < KEYS ? next.text : nullptr;

    if (is_deleted)
        assert_int_equal(deleted_add(node, deleted, name_of(key).text, after), GOSSIP_OK);
    else if (*deleted != nullptr)
        assert_int_equal(deleted_remove(*deleted, name_of(key).text, after), GOSSIP_OK);
}

/* A stretch ends exactly at the next key that has a value. */
static void test_against_a_model(void **)
{
    static struct gossip_node node;
    struct deleted *deleted = nullptr;
    struct splitmix lots = {1};
    bool is_deleted[KEYS + 1] = {false};

    for (unsigned round = 0; round < 2000; round++) {
        unsigned key = (unsigned)splitmix_next(&lots) % KEYS;

        is_deleted[key] = splitmix_next(&lots) % 4 != 0;
        note(&node, &deleted, key, is_deleted[key]);
        for (unsigned i = KEYS, end = KEYS; i-- > 0;) {
            const char *found = deleted_find(&node, deleted, name_of(i).text, 0);

            end = is_deleted[i] ? end : i;
            assert_true((found != nullptr) == is_deleted[i]);
            if (found != nullptr)
                assert_string_equal(found, name_of(end).text);
        }
    }
    deleted_destroy(deleted);
}

/* A reader that began earlier still sees the value. A peer can bring one back without an event. */
static void test_stretches_that_do_not_hold(void **)
{
    static struct gossip_node node = {.delivery = 5};
    struct deleted *deleted = nullptr;

    note(&node, &deleted, 3, true);
    assert_null(deleted_find(&node, deleted, "k03", 4));
    assert_non_null(deleted_find(&node, deleted, "k03", 5));
    node.floor.marks.found++;
    assert_null(deleted_find(&node, deleted, "k03", 5));
    deleted_destroy(deleted);
}

/* Living keys part the expired ones into many stretches. Past the limit, the long ones stay. */
static void test_many_stretches(void **)
{
    static struct gossip_node node;
    struct deleted *deleted = nullptr;
    char key[GOSSIP_VALUE_KEY_MAX + 1];
    char next[GOSSIP_VALUE_KEY_MAX + 1];

    note(&node, &deleted, 1, true);
    note(&node, &deleted, 2, true);
    for (unsigned i = 0; i < 40000; i += 2) {
        snprintf(key, sizeof(key), "m%0200u", i);
        snprintf(next, sizeof(next), "m%0200u", i + 1);
        assert_int_equal(deleted_add(&node, &deleted, key, next), GOSSIP_OK);
        node.records.eviction_sum++; /* As by the removal of a member. */
        snprintf(key, sizeof(key), "m%0200u", 0u);
        assert_true(i > 20000 || deleted_find(&node, deleted, key, 0) != nullptr);
    }
    assert_null(deleted_find(&node, deleted, key, 0));
    assert_string_equal(deleted_find(&node, deleted, "k01", 0), "k03");
    deleted_destroy(deleted);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_against_a_model),
        cmocka_unit_test(test_many_stretches),
        cmocka_unit_test(test_stretches_that_do_not_hold),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
