#include "cmd/verbs/lab/run/junit.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cmd/base/console/complain.h"
#include "cmd/base/console/output.h"

#define NEXT "name another file after --junit"

constexpr int OUTPUT_MAX = 1 << 16; /* Of one text. CI systems refuse large reports. */

enum exit_code junit_open(struct junit *junit)
{
    char start[256] = "";
    struct stat status;
    enum exit_code code = EXIT_OK;

    junit->file = open(junit->path, O_RDWR | O_CREAT | O_CLOEXEC, 0666);
    if (junit->file < 0)
        return complain_of_system("cannot write", junit->path, NEXT);
    if (fstat(junit->file, &status) == 0 && !S_ISREG(status.st_mode))
        return EXIT_OK;
    /* `--junit *.lab` names a script. */
    if (pread(junit->file, start, sizeof(start) - 1, 0) != 0 && !strstr(start, "<testsuite")) {
        struct text path = {};

        text_add_quoted(&path, junit->path);
        complain("lab: %s exists and is no JUnit report; " NEXT, path.failed ? "it" : path.data);
        text_clear(&path);
        code = EXIT_NO;
    } else if (ftruncate(junit->file, 0) < 0) {
        code = complain_of_system("cannot write", junit->path, NEXT);
    }
    if (code != EXIT_OK)
        close(junit->file);
    return code;
}

/* What is safe for a terminal holds no character that XML forbids. */
static void add_line(struct text *text, const char *line, size_t length)
{
    struct text shown = {};

    text_add_escaped(&shown, line, length, TEXT_ESCAPE_SCRIPT);
    text->failed |= shown.failed;
    for (size_t i = 0; i < shown.size; i++) {
        if (strchr("<>&\"", shown.data[i]))
            text_print(text, "&#%d;", shown.data[i]);
        else
            text_add_char(text, shown.data[i]);
    }
    text_clear(&shown);
}

/* Keeps the end of a long text, where the verdict is. */
static void add_lines(struct text *text, const char *lines)
{
    if (strlen(lines) > OUTPUT_MAX) {
        lines += strlen(lines) - OUTPUT_MAX;
        text_add(text, "...");
    }
    while (*lines) {
        size_t length = strcspn(lines, "\n");

        add_line(text, lines, length);
        text_add(text, "\n");
        lines += length + (lines[length] == '\n');
    }
}

static void add_output(struct text *text, const char *tag, const char *lines)
{
    if (!lines || !*lines)
        return;
    text_print(text, "<%s>", tag);
    add_lines(text, lines);
    text_print(text, "</%s>\n", tag);
}

void junit_add(struct junit *junit, const struct junit_test *test)
{
    static const char *const tags[JUNIT_RESULTS] = {
        [JUNIT_FAILURE] = "failure", [JUNIT_ERROR] = "error", [JUNIT_SKIPPED] = "skipped"};
    const char *message = test->message ? test->message : "";
    struct text *text = &junit->tests;

    junit->counts[test->result]++;
    junit->took_ms += test->took_ms;
    text_print(text, "<testcase classname=\"lab.%s\" name=\"", junit->suite);
    add_line(text, test->name, strlen(test->name));
    text_print(text, "\" time=\"%.3f\">\n", (double)test->took_ms / 1000);
    if (test->result != JUNIT_PASSED) {
        text_print(text, "<%s message=\"", tags[test->result]);
        add_line(text, message, strcspn(message, "\n"));
        text_add(text, "\">");
        add_lines(text, test->details ? test->details : "");
        text_print(text, "</%s>\n", tags[test->result]);
    }
    add_output(text, "system-out", test->out);
    add_output(text, "system-err", test->err);
    text_add(text, "</testcase>\n");
}

enum exit_code junit_close(struct junit *junit)
{
    const size_t *counts = junit->counts;
    struct output output = {.path = junit->path, .file = junit->file};
    struct text text = {.failed = junit->tests.failed};
    enum exit_code code = EXIT_MEMORY;

    text_print(&text,
               "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites>\n"
               "<testsuite name=\"lab.%s\" tests=\"%zu\" failures=\"%zu\" errors=\"%zu\" "
               "skipped=\"%zu\" time=\"%.3f\">\n",
               junit->suite,
               counts[JUNIT_PASSED] + counts[JUNIT_FAILURE] + counts[JUNIT_ERROR] +
                   counts[JUNIT_SKIPPED],
               counts[JUNIT_FAILURE], counts[JUNIT_ERROR], counts[JUNIT_SKIPPED],
               (double)junit->took_ms / 1000);
    text_add_bytes(&text, junit->tests.data, junit->tests.size);
    text_add(&text, "</testsuite>\n</testsuites>\n");
    if (text.failed)
        complain("lab: no memory for the JUnit report; free some and try again");
    else
        code = output_write(&output, text.data, text.size);
    if (close(junit->file) < 0 && code == EXIT_OK)
        code = complain_of_system("cannot write", junit->path, NEXT);
    text_clear(&text);
    text_clear(&junit->tests);
    return code;
}
