/* Plays one script with many seeds, and sums up the results. */
#include "cmd/verbs/lab/run/run.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cmd/base/units.h"
#include "cmd/verbs/lab/run/series.h"

constexpr int FAILED_SHOWN_MAX = 20; /* Failed seeds to list. */
constexpr int BAR_WIDTH = 30;

/* What is known of many seeds. */
struct many {
    struct series series;
    struct text failures; /* One line for each failed seed. */
    uint64_t healed_ms;   /* The longest way to agreement after a heal. */
    uint64_t healed_seed;
    bool has_healed;
    bool is_saved; /* All results are written. */
    uint64_t delivery_ms;
    uint64_t delivery_seed;
};

static void show_bar(const struct run_wish *wish, const struct many *many, uint64_t seed)
{
    uint64_t count = wish->last - wish->seed + 1;
    uint64_t done = seed - wish->seed + 1;
    char bar[BAR_WIDTH + 1];

    if (!isatty(STDERR_FILENO))
        return;
    memset(bar, '.', BAR_WIDTH);
    memset(bar, '#', (size_t)(done * BAR_WIDTH / count));
    bar[BAR_WIDTH] = '\0';
    fprintf(stderr, "\r[%s] seed %" PRIu64 ", %" PRIu64 " of %" PRIu64 ", %" PRIu64 " failed ", bar,
            seed, done, count, many->series.failed);
}

static void note_failure(struct many *many, const struct played *played)
{
    if (many->series.failed > FAILED_SHOWN_MAX)
        return;
    text_print(&many->failures, "  seed %-8" PRIu64 " ", played->seed);
    text_add_escaped(&many->failures, played->title, strlen(played->title), TEXT_ESCAPE_SCRIPT);
    if (played->line > 0)
        text_print(&many->failures, ", line %u", played->line);
    text_add(&many->failures, "\n");
}

static void note_figures(struct many *many, const struct played *played)
{
    const struct figures *figures = &played->figures;

    for (size_t i = 0; i < figures->heal_count; i++) {
        if (!figures->heals[i].has_caught_up ||
            (many->has_healed && figures->heals[i].caught_up_ms <= many->healed_ms))
            continue;
        many->has_healed = true;
        many->healed_ms = figures->heals[i].caught_up_ms;
        many->healed_seed = played->seed;
    }
    if (figures->latencies[LATENCY_ALL].max_ms > many->delivery_ms) {
        many->delivery_ms = figures->latencies[LATENCY_ALL].max_ms;
        many->delivery_seed = played->seed;
    }
}

static void note_seed(void *context, const struct played *played)
{
    struct many *many = context;

    note_figures(many, played);
    if (!played->passed)
        note_failure(many, played);
    show_bar(many->series.wish, many, played->seed);
}

static void print_many(const struct run_wish *wish, const struct script *script,
                       const struct many *many, const struct results *results, struct text *text)
{
    text_print(text,
               "%s on %s, seeds %" PRIu64 " to %" PRIu64 ": %" PRIu64 " passed, %" PRIu64
               " failed\n",
               script->name, wish->place->ops->name, wish->seed, wish->last, many->series.passed,
               many->series.failed);
    if (many->failures.size > 0)
        text_add(text, many->failures.data);
    if (many->series.failed > FAILED_SHOWN_MAX)
        text_print(text, "  and %" PRIu64 " more\n", many->series.failed - FAILED_SHOWN_MAX);
    if (many->has_healed)
        text_print(text, "  longest way to agreement after a heal: %s, seed %" PRIu64 "\n",
                   units_write_exactly(many->healed_ms).text, many->healed_seed);
    if (many->delivery_ms > 0)
        text_print(text, "  longest delivery: %s, seed %" PRIu64 "\n",
                   units_write_exactly(many->delivery_ms).text, many->delivery_seed);
    if (many->series.first) {
        text_print(text, "\nOf seed %" PRIu64 "\n", many->series.first->run.report.seed);
        report_print_failures(&many->series.first->run.report, text);
    }
    text_add(text, "\n");
    omissions_print_of_run(&many->series.omissions, wish->is_strict, text);
    if (results->directory) {
        text_add(text, "results: ");
        text_add_escaped(text, results->directory, strlen(results->directory),
                         TEXT_ESCAPE_TERMINAL);
        text_add(text, "\n");
    }
    if (many->series.first) {
        text_print(text, "again:   %s\n", many->series.first->run.report.repeat);
    } else if (many->is_saved) {
        text_add(text, "again:   ");
        run_print_command(wish, results->directory, "script.lab", text);
        text_print(text, " --seeds %" PRIu64 "..%" PRIu64 "\n", wish->seed, wish->last);
    }
}

enum exit_code run_many(const struct run_wish *wish, const struct text *source,
                        const struct script *script)
{
    struct many many = {.series = {.wish = wish, .source = source, .note = note_seed}};
    struct series *series = &many.series;
    struct results results = {};
    struct text text = {};
    enum exit_code written = EXIT_OK;
    enum exit_code code;
    struct run *first;

    series->context = &many;
    code = series_play(series);
    first = series->first ? &series->first->run : nullptr;
    /* After an error too, the seeds that were played have results. */
    if (series->passed + series->failed > 0)
        written = run_write(wish, script, first, &series->verdicts, &results);
    if (code == EXIT_OK) {
        many.is_saved = written == EXIT_OK;
        if (wish->is_json)
            run_print_seeds(wish, series->passed, series->failed, &text);
        else
            print_many(wish, script, &many, &results, &text);
        code = run_conclude(wish, first, &results, &text);
    }
    code = first_error(code, written);
    if (code == EXIT_OK && first)
        code = EXIT_NO;
    series_clear(series);
    text_clear(&many.failures);
    results_clear(&results);
    return code;
}
