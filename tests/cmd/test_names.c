#include "cmd/server/node/health/names.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

constexpr int AUTHORS_MAX = 9;

/* Name, epoch and the first bytes of the id in hex. */
struct seed {
    const char *name;
    const char *epoch;
    const char *id;
    char key;
    bool is_first;
};

static void read_hex(const char *text, uint8_t *bytes)
{
    for (size_t i = 0; text[2 * i]; i++) {
        char digits[] = {text[2 * i], text[2 * i + 1], '\0'};

        bytes[i] = (uint8_t)strtoul(digits, nullptr, 16);
    }
}

static bool is_first(void *context, uint32_t author)
{
    const struct seed *seeds = context;

    return seeds[author].is_first;
}

static struct names *make_names(const struct seed *seeds, size_t count)
{
    struct gossip_author authors[AUTHORS_MAX] = {{}};
    struct names *names;

    for (size_t i = 0; i < count; i++) {
        authors[i].number = (uint32_t)i;
        authors[i].name = seeds[i].name;
        authors[i].key[0] = (uint8_t)seeds[i].key;
        read_hex(seeds[i].epoch, authors[i].epoch);
        read_hex(seeds[i].id, authors[i].id);
    }
    assert_int_equal(names_create(authors, count, is_first, (void *)(uintptr_t)seeds, &names),
                     GOSSIP_OK);
    return names;
}

static const struct seed seeds[] = {
    {"n2", "1111111111111111", "aa"},
    {"n1", "ab12000000000000", "bb"},
    {"n1", "ab13ff0000000000", "cc"},
    {"n1", "ab13fe0000000000", "dd"},
    {nullptr, "0000000000000000", "c0ffee0100"},
    {nullptr, "0000000000000000", "c0ffee0101"},
    {"evil", "7777777777777777", "01"},
    {"evil", "7777777777777777", "02"}, /* Another key that has chosen the same epoch. */
};

constexpr int SEED_COUNT = sizeof(seeds) / sizeof(seeds[0]);

static void test_shown(void **)
{
    static const char *const shown[] = {
        "n2",
        "n1#ab12",
        "n1#ab13ff",
        "n1#ab13fe",
        "?c0ffee0100",
        "?c0ffee0101",
        "evil#777777777777777701",
        "evil#777777777777777702",
    };
    struct names *names = make_names(seeds, SEED_COUNT);

    assert_int_equal(names_count(names), SEED_COUNT);
    for (uint32_t i = 0; i < SEED_COUNT; i++)
        assert_string_equal(names_get(names, i), shown[i]);
    for (uint32_t i = 0; i < SEED_COUNT; i++)
        for (uint32_t j = 0; j < SEED_COUNT; j++)
            assert_int_equal(names_rank(names, i) < names_rank(names, j),
                             strcmp(shown[i], shown[j]) < 0);
    names_destroy(names);
}

static void test_alone(void **)
{
    static const struct seed one[] = {{"n1", "ab12000000000000", "bb"},
                                      {nullptr, "00", "0123456789"}};
    struct names *names = make_names(one, 2);

    assert_string_equal(names_get(names, 0), "n1");
    assert_string_equal(names_get(names, 1), "?01234567");
    names_destroy(names);
}

/* What is shown can be typed. */
static void test_round_trip(void **)
{
    struct names *names = make_names(seeds, SEED_COUNT);

    for (uint32_t i = 0; i < SEED_COUNT; i++) {
        struct text explanation = {};
        const char *shown = names_get(names, i);
        char written[GOSSIP_VCLOCK_NAME_MAX];
        uint32_t author = UINT32_MAX;

        assert_int_equal(names_find(names, shown, strlen(shown), &author, &explanation), GOSSIP_OK);
        assert_int_equal(author, i);
        assert_int_equal(names_write(names, i, written, sizeof(written)), strlen(shown));
        assert_string_equal(written, shown);
    }
    names_destroy(names);
}

static void test_dots(void **)
{
    static const struct {
        const char *text;
        int error;
        uint32_t author;
        uint64_t seq;
        const char *explanation; /* Part of it. */
    } cases[] = {
        {"n2:1", GOSSIP_OK, 0, 1, nullptr},
        {"n2:4611686018427387904", GOSSIP_OK, 0, GOSSIP_COUNTER_MAX, nullptr},
        {"n2#1111:7", GOSSIP_OK, 0, 7, nullptr},
        {"n2#1:7", GOSSIP_OK, 0, 7, nullptr}, /* Enough digits, as there is only one. */
        {"n1#ab12:3", GOSSIP_OK, 1, 3, nullptr},
        {"n1#ab13f:3", GOSSIP_ERR_INVALID, 0, 0,
         "2 authors are called n1#ab13f, say which: "
         "n1#ab13ff, n1#ab13fe"},
        {"n1:3", GOSSIP_ERR_INVALID, 0, 0,
         "3 authors are called n1, say which: n1#ab12, "
         "n1#ab13ff, n1#ab13fe"},
        {"n3:1", GOSSIP_ERR_NOT_FOUND, 0, 0, "no author is called n3 here"},
        {"n2#2222:1", GOSSIP_ERR_NOT_FOUND, 0, 0, "no author is called n2#2222"},
        {"?c0ffee0101:1", GOSSIP_OK, 5, 1, nullptr},
        {"?c0ffee:1", GOSSIP_ERR_INVALID, 0, 0, "2 authors"},
        {"n2:0", GOSSIP_ERR_INVALID, 0, 0, "looks like n1:3"},
        {"n2:01", GOSSIP_ERR_INVALID, 0, 0, "looks like n1:3"},
        {"n2:-1", GOSSIP_ERR_INVALID, 0, 0, "looks like n1:3"},
        {"n2:+1", GOSSIP_ERR_INVALID, 0, 0, "looks like n1:3"},
        {"n2:4611686018427387905", GOSSIP_ERR_INVALID, 0, 0, "looks like n1:3"},
        {"n2:18446744073709551617", GOSSIP_ERR_INVALID, 0, 0, "looks like n1:3"},
        {"n2:1x", GOSSIP_ERR_INVALID, 0, 0, "looks like n1:3"},
        {"n2:", GOSSIP_ERR_INVALID, 0, 0, "looks like n1:3"},
        {"n2", GOSSIP_ERR_INVALID, 0, 0, "looks like n1:3"},
        {":1", GOSSIP_ERR_INVALID, 0, 0, "looks like n1:3"},
        {"", GOSSIP_ERR_INVALID, 0, 0, "looks like n1:3"},
        {"#ab12:1", GOSSIP_ERR_NOT_FOUND, 0, 0, "no author is called #ab12"},
        {"n2#:1", GOSSIP_ERR_INVALID, 0, 0, "a name is missing"},
        {"?:1", GOSSIP_ERR_INVALID, 0, 0, "a name is missing"},
        {"\x1b[2J:1", GOSSIP_ERR_NOT_FOUND, 0, 0, "no author is called \\x1b[2J here"},
        {"\x1b[2J", GOSSIP_ERR_INVALID, 0, 0, "\"\\x1b[2J\""},
    };
    struct names *names = make_names(seeds, SEED_COUNT);

    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        struct gossip_dot dot = {};
        struct text explanation = {};
        int error = names_read_dot(names, cases[i].text, &dot, &explanation);

        assert_int_equal(error, cases[i].error);
        assert_int_equal(dot.author, cases[i].author);
        assert_true(dot.seq == cases[i].seq);
        if (cases[i].explanation)
            assert_non_null(strstr(explanation.data, cases[i].explanation));
        else
            assert_null(explanation.data);
        text_clear(&explanation);
    }
    names_destroy(names);
}

/* In full, a name is the same whoever else is known. */
static void test_all_digits(void **)
{
    struct names *names = make_names(seeds, SEED_COUNT);
    uint32_t found;

    names_show_all(names);
    assert_string_equal(names_get(names, 0), "n2#1111111111111111aa000000000000000000000000000000");
    assert_string_equal(names_get(names, 2), "n1#ab13ff0000000000cc000000000000000000000000000000");
    assert_string_equal(names_get(names, 4), "?c0ffee01000000000000000000000000");
    for (uint32_t i = 0; i < SEED_COUNT; i++) {
        const char *name = names_get(names, i);

        assert_int_equal(names_find(names, name, strlen(name), &found, nullptr), GOSSIP_OK);
        assert_int_equal(found, i);
        for (uint32_t j = 0; j < SEED_COUNT; j++)
            assert_int_equal(names_rank(names, i) < names_rank(names, j),
                             strcmp(name, names_get(names, j)) < 0);
    }
    names_destroy(names);
}

/* A key's first epoch keeps the name. */
static const struct seed epochs[] = {
    {"n1", "ab12000000000000", "aa", 'a', true},  {"n1", "ab13000000000000", "bb", 'a', false},
    {"n1", "cd00000000000000", "cc", 'a', false}, {"n2", "1100000000000000", "dd", 'b', true},
    {"n2", "2200000000000000", "ee", 'b', true}, /* Written without a trace of the other. */
    {"n3", "3300000000000000", "ff", 'c', true},  {"n3", "4400000000000000", "a1", 'c', false},
    {"n3", "5500000000000000", "a2", 'd', true},  /* Another node of that name. */
    {"n4", "6600000000000000", "a3", 'e', false}, /* Nothing of it has come yet. */
};

static void test_epochs(void **)
{
    static const char *const shown[] = {
        "n1", "n1#ab13", "n1#cd00", "n2#1100", "n2#2200", "n3#3300", "n3#4400", "n3#5500", "n4",
    };
    static const struct {
        const char *name;
        int error;
        uint32_t author;
        size_t epochs; /* That a node of this name has; 0: an error. */
    } cases[] = {
        {"n1", GOSSIP_OK, 0, 3},       {"n1#ab12", GOSSIP_OK, 0, 1},
        {"n1#ab13", GOSSIP_OK, 1, 1},  {"n1#cd", GOSSIP_OK, 2, 1},
        {"n1#ab", GOSSIP_ERR_INVALID}, {"n2", GOSSIP_ERR_INVALID, 0, 2},
        {"n2#1100", GOSSIP_OK, 3, 1},  {"n3", GOSSIP_ERR_INVALID},
        {"n4", GOSSIP_OK, 8, 1},       {"n5", GOSSIP_ERR_NOT_FOUND},
    };
    size_t count = sizeof(epochs) / sizeof(epochs[0]);
    struct names *names = make_names(epochs, count);
    uint32_t found[sizeof(epochs) / sizeof(epochs[0])];
    struct text explanation = {};

    for (uint32_t i = 0; i < count; i++)
        assert_string_equal(names_get(names, i), shown[i]);
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        const char *name = cases[i].name;
        size_t size = strlen(name);
        uint32_t author = 0;
        size_t all = 0;

        assert_int_equal(names_find(names, name, size, &author, &explanation), cases[i].error);
        assert_int_equal(author, cases[i].author);
        assert_int_equal(names_find_node(names, name, size, found, &all, &explanation) == GOSSIP_OK,
                         cases[i].epochs > 0);
        assert_int_equal(all, cases[i].epochs);
    }
    text_clear(&explanation);
    /* Where the name alone does not do, a first epoch is told by its digits. */
    assert_int_equal(names_find(names, "n3", 2, found, &explanation), GOSSIP_ERR_INVALID);
    assert_string_equal(explanation.data, "3 authors are called n3, say which: n3#3300, n3#4400, "
                                          "n3#5500");
    text_clear(&explanation);
    names_destroy(names);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_shown), cmocka_unit_test(test_all_digits),
        cmocka_unit_test(test_alone), cmocka_unit_test(test_round_trip),
        cmocka_unit_test(test_dots),  cmocka_unit_test(test_epochs),
    };

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
