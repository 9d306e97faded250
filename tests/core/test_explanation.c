#include "gossip/base/explanation.h"

#include <setjmp.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

static void test_it_stays_one_line(void **)
{
    struct explanation explanation;

    assert_int_equal(explain(&explanation, -3, "cannot open %s", "a\nb\033[2J"), -3);
    assert_string_equal(explanation.text, "cannot open a\\x0ab\\x1b[2J");
    explanation_add(&explanation, "try again");
    assert_string_equal(explanation.text, "cannot open a\\x0ab\\x1b[2J; try again");
}

static void test_many_controls_fit(void **)
{
    static char path[PATH_MAX];
    struct explanation explanation;

    memset(path, '\n', 3000);
    explanation_set(&explanation, "%s; name another", path);
    assert_null(strchr(explanation.text, '\n'));
    assert_string_equal(strchr(explanation.text, ';'), "; name another");
}

/* The end of a long word may be the end of a secret, which nothing would mask. */
static void test_a_long_path_leaves_the_next_step(void **)
{
    static char path[3 * PATH_MAX];
    struct explanation explanation;

    for (size_t length = 1000; length < sizeof(path); length += 97) {
        memset(path, 'p', length);
        path[length - 1] = 'Z';
        explanation_set(&explanation, "cannot open %s: no such file; name another", path);
        assert_memory_equal(explanation.text, "cannot open ppp", 15);
        assert_string_equal(strrchr(explanation.text, ' ') - 19, " no such file; name another");
        assert_true((strchr(explanation.text, 'Z') == nullptr) ==
                    (strstr(explanation.text, " ... ") != nullptr));
        assert_true(length > 4000 || strstr(explanation.text, path) != nullptr);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_it_stays_one_line),
        cmocka_unit_test(test_many_controls_fit),
        cmocka_unit_test(test_a_long_path_leaves_the_next_step),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
