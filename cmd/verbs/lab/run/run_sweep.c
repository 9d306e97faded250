/* Plays one script with every case of its parameters and every seed. */
#include "cmd/verbs/lab/run/run.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cmd/verbs/lab/run/series.h"

struct study {
    const struct run_wish *wish;
    struct series series;
    struct sweep sweep;
    struct results results;
    bool has_script; /* In results. */
    bool has_figure;
    struct results first_results; /* Of the first run that failed. */
};

static void note_run(void *context, const struct played *played)
{
    struct study *study = context;

    sweep_add(&study->sweep, played->case_index, played->seed, played->passed, &played->figures);
    if (isatty(STDERR_FILENO))
        fprintf(stderr, "\rcase %zu of %zu, seed %" PRIu64 ", %" PRIu64 " failed    ",
                played->case_index + 1, parameters_cases(study->wish->parameters), played->seed,
                study->series.failed);
}

static void print_seeds(const struct run_wish *wish, struct text *text)
{
    text_print(text, "%s, seed%s %" PRIu64, wish->place->ops->name,
               wish->last > wish->seed ? "s" : "", wish->seed);
    if (wish->last > wish->seed)
        text_print(text, " to %" PRIu64, wish->last);
}

static void print_again(const struct study *study, struct text *text)
{
    const struct run_wish *wish = study->wish;

    run_print_command(wish, study->has_script ? study->results.directory : nullptr,
                      study->has_script ? "script.lab" : wish->name, text);
    if (wish->last > wish->seed)
        text_print(text, " --seeds %" PRIu64 "..%" PRIu64, wish->seed, wish->last);
    else
        text_print(text, " --seed %" PRIu64, wish->seed);
    parameters_print(wish->parameters, true, text);
    sweep_print_options(&wish->figure, text);
    if (wish->is_csv)
        text_add(text, " --csv");
}

static void print_path(const struct study *study, const char *label, const char *file,
                       struct text *text)
{
    text_add(text, label);
    text_add_escaped(text, study->results.directory, strlen(study->results.directory),
                     TEXT_ESCAPE_TERMINAL);
    text_print(text, "%s\n", file);
}

static void print_summary(const struct study *study, struct text *text)
{
    text_add_escaped(text, study->wish->name, strlen(study->wish->name), TEXT_ESCAPE_TERMINAL);
    text_add(text, " on ");
    print_seeds(study->wish, text);
    text_print(text, ": %" PRIu64 " passed, %" PRIu64 " failed\n\n", study->series.passed,
               study->series.failed);
    sweep_print_table(&study->sweep, text);
    if (study->series.first) {
        const struct report *report = &study->series.first->run.report;

        text_print(text, "\nThe first failure, with --seed %" PRIu64, report->seed);
        parameters_choose(study->wish->parameters, study->series.first->case_index);
        parameters_print(study->wish->parameters, false, text);
        text_add(text, "\n");
        report_print_failures(report, text);
        text_print(text, "  alone:  %s\n", report->repeat);
    }
    text_add(text, "\n");
    omissions_print_of_run(&study->series.omissions, study->wish->is_strict, text);
    if (study->results.directory)
        print_path(study, "results: ", "", text);
    if (study->results.directory && study->has_figure)
        print_path(study, "figure:  ", "/figure.svg", text);
    text_add(text, "again:   ");
    print_again(study, text);
    text_add(text, "\n");
}

static void print_json(const struct study *study, struct text *text)
{
    struct text again = {};

    run_print_seeds(study->wish, study->series.passed, study->series.failed, text);
    if (study->results.directory)
        run_add_field(text, "results", study->results.directory);
    print_again(study, &again);
    run_add_field(text, "again", again.data);
    text_clear(&again);
}

static enum exit_code write_figure(struct study *study)
{
    struct text title = {};
    struct text text = {};
    enum exit_code code;

    text_add(&title, "On ");
    print_seeds(study->wish, &title);
    sweep_print_chart(&study->sweep, title.data, &text);
    text_clear(&title);
    code = results_save(&study->results, EXIT_OK, "figure.svg", &text);
    study->has_figure = code == EXIT_OK;
    return code;
}

static enum exit_code write_sweep(struct study *study)
{
    struct results *results = &study->results;
    struct text text = {};
    enum exit_code code = run_begin_results(study->wish, study->series.source, results);

    study->has_script = code == EXIT_OK;
    if (results->directory) {
        code = first_error(code, run_write_files(results, study->wish->place->ops->name,
                                                 study->wish->seed, nullptr));
        sweep_print_csv(&study->sweep, &text);
        code = results_save(results, code, "runs.csv", &text);
        code = first_error(code, write_figure(study));
        print_summary(study, &text);
        code = results_save(results, code, "summary.txt", &text);
        code = run_write_verdicts(study->wish, results, code, &study->series.verdicts);
    }
    code = results_end(results, code);
    run_tell_of_results(results);
    return code;
}

/* The first failure gets a directory of its own, like any single run. */
static enum exit_code write_results(struct study *study)
{
    struct trial *first = study->series.first;
    enum exit_code code = EXIT_OK;

    if (first) {
        parameters_choose(study->wish->parameters, first->case_index);
        code = run_write(study->wish, &first->script, &first->run, nullptr, &study->first_results);
    }
    return first_error(code, write_sweep(study));
}

static enum exit_code show(struct study *study)
{
    struct text text = {};

    if (study->wish->is_json)
        print_json(study, &text);
    else
        print_summary(study, &text);
    if (study->wish->is_csv && !text.failed) {
        fputs(text.data, stderr);
        text_clear(&text);
        sweep_print_csv(&study->sweep, &text);
    }
    return run_conclude(study->wish, study->series.first ? &study->series.first->run : nullptr,
                        &study->first_results, &text);
}

enum exit_code run_sweep(const struct run_wish *wish, const struct text *source)
{
    struct study study = {
        .wish = wish,
        .series = {.wish = wish, .source = source, .with_parameters = true, .note = note_run},
        .sweep = {.parameters = wish->parameters, .figure = &wish->figure, .is_csv = wish->is_csv}};
    enum exit_code written = EXIT_OK;
    enum exit_code code;

    if (!sweep_check(&study.sweep))
        return EXIT_USAGE;
    study.series.context = &study;
    code = series_play(&study.series);
    /* After an error too, the runs that were played have results. */
    if (study.sweep.count > 0)
        written = write_results(&study);
    if (code == EXIT_OK)
        code = first_error(show(&study), written);
    series_clear(&study.series);
    results_clear(&study.first_results);
    results_clear(&study.results);
    sweep_clear(&study.sweep);
    return first_error(code, study.series.failed > 0 ? EXIT_NO : EXIT_OK);
}
