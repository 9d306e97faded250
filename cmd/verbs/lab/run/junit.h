/*
 * The XML that CI systems read: one test for each script.
 */
#ifndef GOSSIP_LAB_JUNIT_H
#define GOSSIP_LAB_JUNIT_H

#include "cmd/base/exit.h"
#include "cmd/base/text.h"

enum junit_result { JUNIT_PASSED, JUNIT_FAILURE, JUNIT_ERROR, JUNIT_SKIPPED, JUNIT_RESULTS };

/* Strings may be of any origin, and all but name may be NULL. */
struct junit_test {
    const char *name;
    enum junit_result result;
    uint64_t took_ms;
    const char *message; /* Its first line says why the test has not passed. */
    const char *details;
    const char *out;
    const char *err;
};

/* Set suite and path, and the rest to zero. */
struct junit {
    const char *suite;
    const char *path;
    int file;
    struct text tests;
    size_t counts[JUNIT_RESULTS];
    uint64_t took_ms;
};

/* Makes the file, or empties an earlier report. Refuses a file that holds anything else. */
enum exit_code junit_open(struct junit *junit);
void junit_add(struct junit *junit, const struct junit_test *test);

/* Writes the tests, and closes the file. Both functions complain on an error. */
enum exit_code junit_close(struct junit *junit);

#endif
