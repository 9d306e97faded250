#include "gossip/base/glob.h"

#include <fnmatch.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

static void test_table(void **)
{
    static const struct {
        const char *pattern;
        const char *text;
        bool fits;
    } cases[] = {
        {"*/pool", "config/db/pool", true},
        {"*/pool", "config/db/pools", false},
        {"*", ".hidden", true},
        {"k?se", "käse", true},
        {"k??se", "käse", false},
        {"*?", "€", true},
        {"*??", "€", false},
        {"[ä-ü]", "ö", true},
        {"[!ä-ü]", "ö", false},
        {"[^a]", "ö", true},
        {"[]]", "]", true},
        {"[a-]", "-", true},
        {"[a", "[a", true},
        {"\\*", "*", true},
        {"\\*", "a", false},
        {"a\\", "a\\", true},
        {"?", "\xff", true},
    };

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
        if (glob_fits(cases[i].pattern, cases[i].text) != cases[i].fits)
            fail_msg("%s against %s", cases[i].pattern, cases[i].text);
}

/* The string that number stands for. Each string of these parts has a number. */
static void spell(unsigned number, const char *const *parts, unsigned count, char ret_text[32])
{
    for (*ret_text = '\0'; number > 0; number = (number - 1) / count) {
        const char *part = parts[(number - 1) % count];

        memcpy(ret_text + strlen(ret_text), part, strlen(part) + 1);
    }
}

static void test_all_short_patterns_against_fnmatch(void **)
{
    static const char *const parts[] = {"a", "b", "*", "?", "[ab]", "[!a]", "[+-a]", "\\*"};
    static const char *const letters[] = {"a", "b", "*"};
    char pattern[32];
    char text[32];

    for (unsigned i = 0; i < 5000; i++) {
        spell(i, parts, 8, pattern);
        for (unsigned k = 0; k < 150; k++) {
            spell(k, letters, 3, text);
            if (glob_fits(pattern, text) != (fnmatch(pattern, text, 0) == 0))
                fail_msg("%s against %s", pattern, text);
        }
    }
}

/* A search that tried each length for each star would not end. */
static void test_many_stars(void **)
{
    char pattern[256] = {};
    char text[256] = {};

    memset(text, 'a', 255);
    for (size_t i = 0; i < 255; i++)
        pattern[i] = i % 2 ? '*' : 'a';
    assert_true(glob_fits(pattern, text));
    pattern[254] = 'b';
    assert_false(glob_fits(pattern, text));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_table),
        cmocka_unit_test(test_all_short_patterns_against_fnmatch),
        cmocka_unit_test(test_many_stars),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
