/*
 * The fuzzer finds nothing in code that its first inputs do not reach. If a kind is new, give it a
 * program in corpus_datagram.c.
 */
#include "tests/fuzz/fuzz_datagram.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <assert.h>
#include <cmocka.h>
#include <glob.h>
#include <stdio.h>

static void run_corpus(void)
{
    glob_t found;

    assert_int_equal(glob(CORPUS "/*", 0, nullptr, &found), 0);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        FILE *file = fopen(found.gl_pathv[i], "rb");
        uint8_t program[8192];
        size_t size;

        assert(file != nullptr);
        size = fread(program, 1, sizeof(program), file);
        assert_int_equal(fclose(file), 0);
        LLVMFuzzerTestOneInput(program, size);
    }
    globfree(&found);
}

static unsigned count_missing(const char *what, const bool *is_reached, unsigned end)
{
    unsigned missing = 0;

    for (unsigned kind = 1; kind < end; kind++) {
        if (!is_reached[kind])
            print_error("no input reaches the %s of kind %u\n", what, kind);
        missing += !is_reached[kind];
    }
    return missing;
}

static void test_every_kind_has_a_seed(void **)
{
    const struct reached *reached = &fuzz_datagram_reached;

    fuzz_datagram_reached.records[GOSSIP_SIGNED_LEAVE] = true; /* The number is only reserved. */
    /* A node asks for it only if the shared links fill its memory. Its items are those of the
     * fuzzer `archive`. */
    fuzz_datagram_reached.pages[QUERY_KEPT] = true;
    run_corpus();
    assert_int_equal(count_missing("message", reached->messages, MESSAGE_KINDS) +
                         count_missing("record", reached->records, RECORD_TYPES) +
                         count_missing("page", reached->pages, QUERY_BARE + 1),
                     0);
    assert_true(reached->pages[QUERY_LIST_HASH]);
    assert_true(reached->has_taken_floor);
    assert_true(reached->has_answered_beacon);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_every_kind_has_a_seed)};

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
