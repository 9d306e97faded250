#include "gossip/values/deleted.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <cmocka.h>

#include "gossip/base/splitmix.h"

enum { KEYS = 40 };

struct name {
    char text[12];
};

static struct name name_of(unsigned key)
{
    struct name name = {{0}};

    if (key < KEYS)
        snprintf(name.text, sizeof(name.text), "k%02u", key);
    return name;
}

static void note(struct gossip_node *node, struct deleted **deleted, unsigned key, bool is_deleted)
{
    struct name next = name_of(key + 1);
    const char *after = key + 1 < KEYS ? next.text : NULL;

    if (is_deleted)
        assert_int_equal(deleted_add(node, deleted, name_of(key).text, after), GOSSIP_OK);
    else if (*deleted != NULL)
        assert_int_equal(deleted_remove(*deleted, name_of(key).text, after), GOSSIP_OK);
}

/* A stretch ends exactly at the next key that has a value. */
static void test_against_a_model(void **state)
{
    static struct gossip_node node;
    struct deleted *deleted = NULL;
    struct splitmix lots = {1};
    bool is_deleted[KEYS + 1] = {false};

    (void)state;
    for (unsigned round = 0; round < 2000; round++) {
        unsigned key = (unsigned)splitmix_next(&lots) % KEYS;

        is_deleted[key] = splitmix_next(&lots) % 4 != 0;
        note(&node, &deleted, key, is_deleted[key]);
        for (unsigned i = KEYS, end = KEYS; i-- > 0;) {
            const char *found = deleted_find(&node, deleted, name_of(i).text, 0);

            end = is_deleted[i] ? end : i;
            assert_true((found != NULL) == is_deleted[i]);
            if (found != NULL)
                assert_string_equal(found, name_of(end).text);
        }
    }
    deleted_destroy(deleted);
}

/* A reader that began earlier still sees the value. A peer can bring one back without an event. */
static void test_stretches_that_do_not_hold(void **state)
{
    static struct gossip_node node = {.delivery = 5};
    struct deleted *deleted = NULL;

    (void)state;
    note(&node, &deleted, 3, true);
    assert_null(deleted_find(&node, deleted, "k03", 4));
    assert_non_null(deleted_find(&node, deleted, "k03", 5));
    node.floor.marks.found++;
    assert_null(deleted_find(&node, deleted, "k03", 5));
    deleted_destroy(deleted);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_against_a_model),
        cmocka_unit_test(test_stretches_that_do_not_hold),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
