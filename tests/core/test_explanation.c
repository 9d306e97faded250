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
    explanation_set(&explanation, "%s", "b\xc3\xa4r\xc2\x9b");
    assert_string_equal(explanation.text, "b\xc3\xa4r??");
    explanation_add(&explanation, "try again");
    assert_string_equal(explanation.text, "b\xc3\xa4r??; try again");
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

static void test_a_long_path_leaves_the_next_step(void **)
{
    static char path[3 * PATH_MAX];
    struct explanation explanation;

    for (size_t length = 1000; length < sizeof(path); length += 97) {
        memset(path, 'p', length);
        explanation_set(&explanation, "there is no %s; `gossip init --dir %s` makes one", path,
                        path);
        assert_memory_equal(explanation.text, "there is no ppp", 15);
        assert_non_null(strstr(explanation.text, " `gossip init --dir ppp"));
        assert_string_equal(strrchr(explanation.text, ' ') - 6, " makes one");
        assert_true((strstr(explanation.text, "p...") == nullptr) == (length < 2030));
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
