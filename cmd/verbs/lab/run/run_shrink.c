/* The end of a run: shows its summary, and shrinks its script if it has failed. */
#include "cmd/verbs/lab/run/run.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cmd/base/console/output.h"
#include "cmd/verbs/lab/run/reduce.h"

static void tell_progress(void *, const char *line)
{
    if (isatty(STDERR_FILENO))
        fprintf(stderr, "\r%-60s", line);
}

/* Whether no check has failed but that of --strict, which is the last. */
static bool is_only_lax(const struct run *run)
{
    return run->report.script->is_strict && run->report.figures->omissions.is_lax &&
           outcome_failure(&run->outcome) == &run->outcome.checks[run->outcome.count - 1];
}

static void shrink(const struct run *run, struct text *ret_text)
{
    const struct script *whole = run->report.script;
    struct explanation explanation;
    struct script script;
    unsigned tries;

    if (is_only_lax(run)) {
        text_print(ret_text, "# Only --strict fails it, for what it lacks, so it stays whole:\n%s",
                   whole->text);
        return;
    }
    if (!script_read(&script, whole->name, whole->text, whole->size, &explanation))
        abort(); /* It was read before. */
    tries = reduce(&script, &run->report, tell_progress, nullptr);
    run_end_progress();
    if (tries == 0) {
        text_print(ret_text, "# It cannot be made shorter, and fails with --seed %" PRIu64 ":\n%s",
                   run->report.seed, whole->text);
    } else {
        text_print(ret_text,
                   "# The least of it that still fails with --seed %" PRIu64
                   ", found in %u runs:\n",
                   run->report.seed, tries);
        script_print(&script, ret_text);
    }
    script_clear(&script);
}

static void print_shrunk(const char *script, const char *again, struct text *text)
{
    text_add(text, "\n");
    if (again)
        text_print(text, "# Saved; to play it: %s\n", again);
    while (script && *script) {
        size_t length = strcspn(script, "\t\r\n");
        size_t blanks = strspn(script + length, "\t\r\n");

        text_add_escaped(text, script, length, TEXT_ESCAPE_SCRIPT);
        text_add_bytes(text, script + length, blanks);
        script += length + blanks;
    }
}

static void tell_suite(const struct run_wish *wish, const struct run *run)
{
    const struct check *failure = outcome_failure(&run->outcome);
    struct text text = {};

    text_add(&text, failure->title);
    if (failure->line > 0)
        text_print(&text, ", line %u", failure->line);
    text_print(&text, ", seed %" PRIu64 "\nagain: %s\n", run->report.seed, run->report.repeat);
    report_print_failures(&run->report, &text);
    snprintf(wish->digest->failure, sizeof(wish->digest->failure), "%s",
             text.failed ? failure->title : text.data);
    text_clear(&text);
}

enum exit_code run_conclude(const struct run_wish *wish, const struct run *run,
                            struct results *results, struct text *summary)
{
    struct text shrunk = {};
    struct text again = {};
    enum exit_code written = EXIT_OK;
    enum exit_code code;

    if (wish->digest && run && !run->outcome.passed)
        tell_suite(wish, run);
    if (!wish->is_shrinking || !run || run->outcome.passed)
        return output_print(summary);
    code = wish->is_json ? EXIT_OK : output_print(summary);
    if (code != EXIT_OK)
        return code;
    shrink(run, &shrunk);
    if (results->directory)
        written = results_write(results, "shrunk.lab", &shrunk);
    run_tell_of_results(results);
    if (results->directory && written == EXIT_OK) {
        run_print_command(wish, results->directory, "shrunk.lab", &again);
        text_print(&again, " --seed %" PRIu64, run->report.seed);
    }
    if (wish->is_json) {
        run_add_field(summary, "shrunk", shrunk.data);
        if (again.data)
            run_add_field(summary, "shrunk_again", again.data);
    } else if (!wish->is_csv) {
        print_shrunk(shrunk.data, again.data, summary);
    } else if (again.data) {
        fprintf(stderr, "shrunk:  %s\n", again.data);
    }
    code = output_print(summary);
    text_clear(&shrunk);
    text_clear(&again);
    return first_error(code, written);
}
