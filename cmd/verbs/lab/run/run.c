#include "cmd/verbs/lab/run/run.h"

#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cmd/base/console/complain.h"
#include "cmd/base/json_writer.h"
#include "cmd/lab/base/allocate.h"
#include "cmd/lab/sim/play/lines.h"

/* ---- One run. ---- */

void run_quote(const char *word, char *ret_text, size_t size)
{
    size_t used = 0;

    if (*word && strspn(word, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
                              "./_-+,:@") == strlen(word)) {
        snprintf(ret_text, size, "%s", word);
        return;
    }
    used += (size_t)snprintf(ret_text, size, "'");
    for (; *word && used + 8 < size; word++)
        used +=
            (size_t)snprintf(ret_text + used, size - used, *word == '\'' ? "'\\''" : "%c", *word);
    snprintf(ret_text + used, size - used, "'");
}

void run_end_by(int signal)
{
    kill(getpid(), signal);
    pause(); /* The signal is on its way. */
}

void run_print_command(const struct run_wish *wish, const char *directory, const char *file,
                       struct text *ret_text)
{
    const char *dot = *(directory ? directory : file) == '-' ? "./" : "";
    char *path =
        directory ? room_print("%s%s/%s", dot, directory, file) : room_print("%s%s", dot, file);

    text_add(ret_text, "gossip lab run ");
    text_add_quoted(ret_text, path);
    text_print(ret_text, " --on %s", wish->place->ops->name);
    text_add(ret_text, wish->is_strict ? " --strict" : "");
    free(path);
}

void run_print_seeds(const struct run_wish *wish, uint64_t passed, uint64_t failed,
                     struct text *text)
{
    json_open(text, nullptr);
    json_open_list(text, "seeds");
    json_put_number(text, nullptr, wish->seed);
    json_put_number(text, nullptr, wish->last);
    json_close_list(text);
    json_put_number(text, "passed", passed);
    json_put_number(text, "failed", failed);
    json_close_line(text);
}

void run_add_field(struct text *text, const char *name, const char *value)
{
    if (text->failed || !value) {
        text->failed = true;
        return;
    }
    text->size -= strlen("}\n");
    json_put_string(text, name, value);
    json_close_line(text);
}

/* By hand the default seed chooses. */
static void add_options(const struct run_wish *wish, const struct report *report,
                        bool with_parameters, struct text *text)
{
    if (wish->place == &stage_sim || (script_is_random(report->script) && !report->script->by_hand))
        text_print(text, " --seed %" PRIu64, report->seed);
    if (with_parameters)
        parameters_print(wish->parameters, false, text);
}

/* directory has the saved script, with the values put in; NULL: the script is not saved. */
static void set_repeat(const struct run_wish *wish, const char *directory, struct run *run)
{
    text_clear(&run->repeat);
    run_print_command(wish, directory, directory ? "script.lab" : wish->name, &run->repeat);
    add_options(wish, &run->report, !directory, &run->repeat);
    run->report.repeat = run->repeat.data;
}

void run_finish(const struct run_wish *wish, const struct script *script, uint64_t seed,
                struct stage *stage, struct run *run)
{
    int signal = stage->signal;

    run_close(run, script, seed, stage);
    if (signal != 0)
        run_end_by(signal);
    run->report.parameters = wish->parameters;
    set_repeat(wish, nullptr, run);
}

struct stage *run_open_stage(const struct run_wish *wish, const struct script *script,
                             uint64_t seed, struct run *run)
{
    struct explanation explanation;
    struct stage *stage = wish->place->open(script, seed, &run->journal, complain, &explanation);

    if (!stage)
        complain("%s", explanation.text);
    return stage;
}

bool run_play(const struct run_wish *wish, const struct script *script, uint64_t seed,
              struct run *ret_run)
{
    struct stage *stage;

    run_open(ret_run, script);
    stage = run_open_stage(wish, script, seed, ret_run);
    if (!stage)
        return false;
    play(script, seed, stage, &ret_run->outcome);
    run_finish(wish, script, seed, stage, ret_run);
    return true;
}

/* ---- Results. ---- */

void run_print_verdict(const struct run_wish *wish, const struct run *run, bool with_parameters,
                       struct text *saved, struct text *shown)
{
    struct report report = run->report;

    report.repeat = nullptr;
    lines_verdict(&report, saved);
    add_options(wish, &report, with_parameters, saved);
    text_add(saved, "\n");
    if (wish->is_json)
        lines_verdict(&run->report, shown);
}

enum exit_code run_write_verdicts(const struct run_wish *wish, struct results *results,
                                  enum exit_code code, const struct verdicts *verdicts)
{
    struct text text = {.failed = verdicts->lines.failed};

    for (const char *at = verdicts->lines.data; at && *at && !text.failed;) {
        const char *options = at + strcspn(at, "\n") + 1;
        size_t length = strcspn(options, "\n");
        struct text again = {};

        run_print_command(wish, results->directory, "script.lab", &again);
        text_add_bytes(&again, options, length);
        text_add_bytes(&text, at, (size_t)(options - at));
        run_add_field(&text, "again", again.data);
        text_clear(&again);
        at = options + length + 1;
    }
    return results_save(results, code, "seeds.jsonl", &text);
}

enum exit_code run_begin_results(const struct run_wish *wish, const struct text *script,
                                 struct results *ret_results)
{
    enum exit_code code = results_begin(wish->out, wish->name, script, ret_results);

    if (ret_results->directory && wish->digest)
        snprintf(wish->digest->directory, sizeof(wish->digest->directory), "%s",
                 ret_results->directory);
    return code;
}

void run_tell_of_results(struct results *results)
{
    if (*results->explanation.text)
        complain("%s", results->explanation.text);
    *results->explanation.text = '\0';
}

enum exit_code run_write(const struct run_wish *wish, const struct script *script, struct run *run,
                         const struct verdicts *seeds, struct results *ret_results)
{
    const struct text text = {.data = script->text, .size = script->size};
    enum exit_code code = run_begin_results(wish, &text, ret_results);

    if (code == EXIT_OK && run)
        set_repeat(wish, ret_results->directory, run);
    if (ret_results->directory) {
        code = first_error(code, run_write_files(ret_results, wish->place->ops->name,
                                                 run ? run->report.seed : wish->seed, run));
        if (seeds)
            code = run_write_verdicts(wish, ret_results, code, seeds);
    }
    code = results_end(ret_results, code);
    run_tell_of_results(ret_results);
    if (run)
        run->report.directory = ret_results->directory;
    return code;
}

void run_end_progress(void)
{
    if (isatty(STDERR_FILENO))
        fprintf(stderr, "\r%60s\r", "");
}

enum exit_code run_once(const struct run_wish *wish, const struct script *script)
{
    struct results results = {};
    struct text text = {};
    struct run run;
    enum exit_code written;
    enum exit_code code;

    if (!run_play(wish, script, wish->seed, &run)) {
        run_clear(&run);
        return EXIT_NO;
    }
    written = run_write(wish, script, &run, nullptr, &results);
    if (wish->is_json)
        lines_verdict(&run.report, &text);
    else
        report_print(&run.report, &text);
    code = first_error(run_conclude(wish, &run, &results, &text), written);
    if (code == EXIT_OK && !run.outcome.passed)
        code = EXIT_NO;
    results_clear(&results);
    run_clear(&run);
    return code;
}
