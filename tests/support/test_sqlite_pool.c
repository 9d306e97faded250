/* AddressSanitizer still finds mistakes with SQLite's memory when it comes from sqlite_pool.c. */
#include <assert.h>
#include <setjmp.h>
#include <sqlite3.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>
#include <cmocka.h>

constexpr int SIZE = 64;

static void use_well(char *block)
{
    block[SIZE - 1] = 7;
    block = sqlite3_realloc(block, 100 * SIZE); /* Too large for the pool. */
    block = sqlite3_realloc(block, SIZE);
    if (block[SIZE - 1] != 7)
        abort();
    sqlite3_free(block);
}

static void write_past_the_end(char *block)
{
    block[SIZE] = 1;
    sqlite3_free(block);
}

static void write_before_the_start(char *block)
{
    block[-1] = 1;
    sqlite3_free(block);
}

static void write_after_free(char *block)
{
    char *next;

    sqlite3_free(block);
    next = sqlite3_malloc(SIZE);
    block[0] = 1;
    sqlite3_free(next);
}

static void free_twice(char *block)
{
    sqlite3_free(block);
    sqlite3_free(block);
}

static void leak(char *block)
{
    block[0] = 1;
}

/* Calls use() in a child. Returns whether it exits with 0; ret_report gets its stderr. */
static bool ends_well(void (*use)(char *block), char *ret_report, size_t size)
{
    FILE *report = tmpfile();
    int status;
    pid_t child;

    assert(report != nullptr);
    fflush(nullptr);
    child = fork();
    assert_true(child >= 0);
    if (child == 0) {
        dup2(fileno(report), STDERR_FILENO);
        use(sqlite3_malloc(SIZE));
        exit(EXIT_SUCCESS);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(fseek(report, 0, SEEK_SET), 0);
    ret_report[fread(ret_report, 1, size - 1, report)] = '\0';
    fclose(report);
    return status == 0;
}

static void test_mistakes_are_found(void **)
{
    static const struct {
        void (*use)(char *block);
        const char *report;
    } mistakes[] = {
        {write_past_the_end, "use-after-poison"},
        {write_before_the_start, "use-after-poison"},
        {write_after_free, "use-after-poison"},
        {free_twice, "freed twice"},
        {leak, "were not freed"},
    };
    char report[4096];

    if (getenv("GOSSIP_TEST_NO_POOL") != nullptr) {
        print_message("GOSSIP_TEST_NO_POOL is set, so there is no pool to test\n");
        skip();
    }
    assert_true(ends_well(use_well, report, sizeof(report)));
    for (size_t i = 0; i < sizeof(mistakes) / sizeof(mistakes[0]); i++) {
        if (ends_well(mistakes[i].use, report, sizeof(report)) ||
            strstr(report, mistakes[i].report) == nullptr)
            fail_msg("mistake %zu is not found as \"%s\": %s", i, mistakes[i].report, report);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_mistakes_are_found)};

    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
