/* Experiments: plays a script on the simulator or on real processes, or runs nodes by hand. */
#include "cmd/base/args/command.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "cmd/base/console/complain.h"
#include "cmd/base/console/output.h"
#include "cmd/base/json_writer.h"
#include "cmd/base/units.h"
#include "cmd/lab/base/allocate.h"
#include "cmd/verbs/lab/hand/hand.h"
#include "cmd/lab/local/stage_local.h"
#include "cmd/verbs/lab/run/ready.h"
#include "cmd/verbs/lab/run/run.h"
#include "cmd/verbs/lab/run/workers.h"
#include "cmd/lab/sim/script/script_check.h"
#include "cmd/verbs/parts/lab_report.h"

/* The rows of lab_options. */
enum {
    ROW_ON,
    ROW_SEED,
    ROW_SEEDS,
    ROW_SET,
    ROW_CSV,
    ROW_PLOT,
    ROW_FIGURE,
    ROW_TITLE,
    ROW_X_LABEL,
    ROW_Y_LABEL,
    ROW_X_SCALE,
    ROW_Y_SCALE,
    ROW_CURVE,
    ROW_JOBS,
    ROW_JUNIT,
    ROW_STRICT,
    ROW_SHRINK,
    ROW_OUT,
    ROW_ABSENT_AFTER,
    ROW_PERIOD,
    ROW_SVG,
    ROW_SHIVIZ,
    ROW_DOT,
    ROW_PERFETTO,
    ROW_FAULTS,
    ROW_EXCHANGES,
};

#define OPTION(name) (UINT64_C(1) << ROW_##name)

/* Each of these asks for a figure. With --set and --seeds, they can stand in a script. */
#define FIGURE_OPTIONS                                                                             \
    (OPTION(PLOT) | OPTION(TITLE) | OPTION(X_LABEL) | OPTION(Y_LABEL) | OPTION(X_SCALE) |          \
     OPTION(Y_SCALE) | OPTION(CURVE))

struct lab {
    struct command_line *line;
    struct run_wish wish;
    struct parameters parameters;
    bool is_many;
    const char *junit;
    struct units_text period; /* The time between a node's exchanges; empty: the default. */
    struct units_text absent; /* The limit of absence; empty: the default. */
    enum export_format format;
    struct export_extras extras;
};

/* ---- Scripts. ---- */

static void warn_of_early_check(const struct script *script, struct text *text)
{
    unsigned line = script_find_early_check(script);

    if (line > 0)
        text_print(
            text,
            "warning: the check in line %u does not wait for the `load` or `every` above it, "
            "so run --strict fails; put `wait TIME` before it, or give it an `at`\n",
            line);
}

/* Checks the script with every case of its parameters, and adds a line about each. The largest case
 * decides how many runs are played at once. */
static enum exit_code check_cases(struct lab *lab, const struct text *source, struct text *text)
{
    enum exit_code code = EXIT_OK;
    unsigned node_count = 0;

    for (size_t i = 0; i < parameters_cases(&lab->parameters) && code == EXIT_OK; i++) {
        struct script script = {};

        parameters_choose(&lab->parameters, i);
        code = run_load(&lab->wish, source, &script);
        if (code == EXIT_OK) {
            text_add(text, script.name);
            parameters_print(&lab->parameters, false, text);
            text_print(text, ": %u nodes, %zu statements, over after %s at the latest\n",
                       script.node_count, script.count, units_write_exactly(script.end_ms).text);
            warn_of_early_check(&script, text);
        }
        node_count = script.node_count > node_count ? script.node_count : node_count;
        script_clear(&script);
    }
    if (lab->wish.jobs == 0)
        lab->wish.jobs = workers_fitting(node_count);
    return code;
}

static enum exit_code play_source(struct lab *lab, const struct text *source)
{
    struct script script = {};
    enum exit_code code;

    if (parameters_cases(&lab->parameters) > 1 || lab->wish.is_csv ||
        (lab->line->given & (FIGURE_OPTIONS | OPTION(FIGURE))))
        return run_sweep(&lab->wish, source);
    code = run_load(&lab->wish, source, &script);
    if (code == EXIT_OK)
        code = lab->is_many ? run_many(&lab->wish, source, &script) : run_once(&lab->wish, &script);
    script_clear(&script);
    return code;
}

/* Adds the first line of a script, without its #. */
static void add_title(const struct ready_script *ready, struct text *text)
{
    size_t start = strspn(ready->text, "# ");

    text_add_bytes(text, ready->text + start, strcspn(ready->text + start, "\n"));
}

static enum exit_code run_list(const struct lab *lab)
{
    struct text text = {};

    for (size_t i = 0; i < ready_script_count; i++) {
        size_t start = text.size;

        if (lab->line->json) {
            struct text title = {};

            add_title(&ready_scripts[i], &title);
            json_open(&text, nullptr);
            json_put_string(&text, "name", ready_scripts[i].name);
            json_put_text(&text, "title", &title);
            json_close_line(&text);
            continue;
        }
        text_print(&text, "%s", ready_scripts[i].name);
        text_pad(&text, start + 22);
        add_title(&ready_scripts[i], &text);
        text_add(&text, "\n");
    }
    return output_print(&text);
}

static enum exit_code run_new(struct lab *lab, const char *path)
{
    const struct ready_script *ready = ready_find(lab->wish.name);
    struct output output = {};
    struct text text = {};
    char named[64];
    char quoted[4096];
    enum exit_code code = EXIT_OK;

    if (!ready) {
        command_line_refuse(lab->line,
                            "there is no ready script \"%s\"; `gossip lab list` shows them",
                            lab->wish.name);
        return lab->line->code;
    }
    if (!path) {
        snprintf(named, sizeof(named), "%s.lab", ready->name);
        path = named;
    }
    if (strcmp(path, "-") == 0)
        return output_write(&output, ready->text, ready->size);
    code = output_create_shared(path, &output);
    if (code != EXIT_OK)
        return code;
    code = output_write(&output, ready->text, ready->size);
    code = output_finish(&output, code);
    if (code != EXIT_OK)
        return code;
    run_quote(path, quoted, sizeof(quoted));
    text_print(&text, "%s is written; play it with: gossip lab run %s\n", quoted, quoted);
    return output_print(&text);
}

static bool read_number(const char *text, char **ret_end, uint64_t *ret_number)
{
    errno = 0;
    *ret_number = strtoull(text, ret_end, 10);
    return *text >= '0' && *text <= '9' && errno == 0;
}

static void read_time(struct command_line *line, void *field)
{
    uint64_t ms;

    if (option_find_amount(line, (struct command_range){MEASURE_TIME, 0, 1, UNITS_MAX}, &ms))
        *(struct units_text *)field = units_write(MEASURE_TIME, ms);
}

static void read_place(struct command_line *line, void *fields)
{
    static const struct stage_place *const places[] = {&stage_sim, &stage_local, &stage_netns};
    unsigned index;

    if (option_find_word(line, &index))
        ((struct lab *)fields)->wish.place = places[index];
}

static void read_seed(struct command_line *line, void *fields)
{
    struct lab *lab = fields;
    char *end;

    if (!read_number(line->value, &end, &lab->wish.seed) || *end)
        command_line_refuse(line, "--seed is a number, not \"%s\"", line->value);
    lab->wish.last = lab->wish.seed;
}

static void read_seeds(struct command_line *line, void *fields)
{
    struct lab *lab = fields;
    char *end;

    lab->is_many = true;
    if (!read_number(line->value, &end, &lab->wish.seed) || strncmp(end, "..", 2) != 0 ||
        !read_number(end + 2, &end, &lab->wish.last) || *end || lab->wish.last < lab->wish.seed ||
        lab->wish.last == UINT64_MAX)
        command_line_refuse(line, "--seeds is two numbers such as 1..100, not \"%s\"", line->value);
}

static void read_set(struct command_line *line, void *fields)
{
    const char *expected = parameters_add(&((struct lab *)fields)->parameters, line->value);

    if (expected)
        command_line_refuse(line, "--set takes %s, not \"%s\"", expected, line->value);
}

static void read_csv(struct command_line *line, void *fields)
{
    struct lab *lab = fields;

    lab->wish.is_csv = true;
    export_read_option(line, &lab->format);
}

static void read_plot(struct command_line *line, void *field)
{
    if (sweep_find_measure(line->value) < 0)
        command_line_refuse(line, "--plot is one of " SWEEP_MEASURES ", not \"%s\"", line->value);
    option_read_text(line, field);
}

static void read_scale(struct command_line *line, void *field)
{
    unsigned is_log;

    if (option_find_word(line, &is_log))
        *(enum chart_scale *)field = is_log ? CHART_LOGARITHMIC : CHART_LINEAR;
}

static void read_curve(struct command_line *line, void *field)
{
    struct sweep_figure *figure = field;

    if (figure->curve_count == CHART_CURVES_MAX)
        command_line_refuse(line, "a figure takes at most %d curves", CHART_CURVES_MAX);
    else if (*line->value)
        figure->curves[figure->curve_count++] = line->value;
}

static void read_junit(struct command_line *line, void *field)
{
    if (!*line->value || strcmp(line->value, "-") == 0)
        command_line_refuse(line, "--junit takes the name of a file");
    option_read_text(line, field);
}

static void read_out(struct command_line *line, void *field)
{
    if (!*line->value)
        command_line_refuse(line, "the name of the directory is empty");
    option_read_text(line, field);
}

/* ---- The figure of a script. ---- */

/* A parameter that was typed keeps its values, and takes the place that the script gives it. */
static void read_figure_set(struct lab *lab, size_t *place)
{
    struct parameter *items = lab->parameters.items;
    size_t length = strcspn(lab->line->value, " \t=");
    size_t index = *place;
    struct parameter moved;

    while (index < lab->parameters.count &&
           (strlen(items[index].name) != length ||
            memcmp(items[index].name, lab->line->value, length) != 0))
        index++;
    if (index == lab->parameters.count)
        read_set(lab->line, lab);
    if (lab->line->ended)
        return;
    moved = items[index];
    memmove(items + *place + 1, items + *place, (index - *place) * sizeof(moved));
    items[(*place)++] = moved;
}

/* words are "--title Rounds by size". The options in typed win. */
static void read_figure_line(struct lab *lab, char *words, uint64_t typed, size_t *set_count)
{
    struct command_line *line = lab->line;
    size_t length = strcspn(words, " \t");
    uint64_t row;

    line->option = strncmp(words, "--", 2) == 0
                       ? command_find_option(line->command, words + 2, length - 2)
                       : nullptr;
    line->value = words + length + strspn(words + length, " \t");
    row = line->option ? UINT64_C(1) << (line->option - line->command->options) : 0;
    if (!(row & (FIGURE_OPTIONS | OPTION(SET) | OPTION(SEEDS))))
        command_line_refuse(line,
                            "found \"%s\", expected --set, --seeds, --plot, --title, --x-label, "
                            "--y-label, --x-scale, --y-scale or --curve, a blank and its value",
                            words);
    else if (row == OPTION(SET))
        read_figure_set(lab, set_count);
    else if (!(typed & row))
        command_line_take(line, lab);
}

/* Reads the comments "# figure: --OPTION VALUE". It cuts lines up, and the options point into it.
 */
static enum exit_code read_figure_lines(struct lab *lab, char *lines)
{
    bool has_seed = (lab->line->given & OPTION(SEED)) || lab->wish.place != &stage_sim;
    uint64_t typed = lab->line->given | (has_seed ? OPTION(SEEDS) : 0);
    struct text name = {};
    char *problem = lab->line->explanation.text;
    size_t set_count = 0;
    unsigned number = 0;

    for (char *line; !lab->line->ended && (line = strsep(&lines, "\n")) != nullptr; number++) {
        size_t length = strlen(line);
        int start = 0;

        while (length > 0 && strchr(" \t\r", line[length - 1]))
            line[--length] = '\0';
        if (sscanf(line, " # figure: %n", &start) == 0 && start > 0)
            read_figure_line(lab, line + start, typed, &set_count);
    }
    if (!lab->line->ended)
        return EXIT_OK;
    text_add_escaped(&name, lab->wish.name, strlen(lab->wish.name), TEXT_ESCAPE_TERMINAL);
    complain("lab: %s:%u:%s", name.failed ? "" : name.data, number, problem + strlen("lab:"));
    *problem = '\0';
    text_clear(&name);
    return EXIT_DAMAGED;
}

static enum exit_code run_script(struct lab *lab, bool only_checks)
{
    struct text source = {};
    struct text text = {};
    enum exit_code code = run_read(lab->wish.name, &source);
    char *lines = nullptr;

    if (code == EXIT_OK && (lab->line->given & OPTION(FIGURE))) {
        lines = room_copy(source.data, source.size);
        code = read_figure_lines(lab, lines);
    }
    if (code == EXIT_OK)
        code = check_cases(lab, &source, &text);
    if (code == EXIT_OK)
        code = only_checks ? output_print(&text) : play_source(lab, &source);
    free(lines);
    text_clear(&source);
    text_clear(&text);
    return code;
}

static enum exit_code play_in_suite(void *context)
{
    return run_script(context, false);
}

static enum exit_code run_scripts(struct lab *lab, char **names, int count)
{
    struct run_suite suite = {names, (size_t)count, lab->junit, play_in_suite, lab};

    return count > 1 || lab->junit ? run_suite(&lab->wish, &suite) : run_script(lab, false);
}

/* ---- Experiments by hand. ---- */

/* Joins arguments into one line. */
static char *join(char **arguments, int count)
{
    struct text line = {};

    for (int i = 0; i < count; i++) {
        text_add(&line, i > 0 && arguments[i][0] != ' ' ? " " : "");
        text_add(&line, arguments[i]);
    }
    if (line.failed) {
        complain("lab: no memory for a line; free some and try again");
        exit(EXIT_MEMORY);
    }
    return line.data;
}

static enum exit_code run_up(struct lab *lab, char **arguments, int count)
{
    enum exit_code code;
    char *nodes;

    if (lab->wish.place == &stage_sim && (lab->line->given & OPTION(ON))) {
        command_line_refuse(lab->line,
                            "experiments by hand run in real time: use --on local or --on netns");
        return lab->line->code;
    }
    if (lab->wish.place == &stage_sim)
        lab->wish.place = &stage_local;
    nodes = join(arguments, count);
    code = hand_up(&lab->wish, nodes, *lab->period.text ? lab->period.text : nullptr,
                   *lab->absent.text ? lab->absent.text : nullptr);
    free(nodes);
    return code;
}

static enum exit_code run_wait(struct lab *lab, char **arguments, int count)
{
    char line[64];

    if (count > 0 && strlen(arguments[0]) > 32) {
        command_line_refuse(lab->line, "wait takes a time such as 10s");
        return lab->line->code;
    }
    snprintf(line, sizeof(line), "expect converged within %s", count > 0 ? arguments[0] : "60s");
    return hand_ask(&lab->wish, line);
}

/* Whether the first word begins a statement. */
static bool is_statement(const char *argument)
{
    size_t length = strcspn(argument, " \t");

    for (int kind = 0; kind < STATEMENTS; kind++)
        if (strlen(statement_name(kind)) == length &&
            strncasecmp(statement_name(kind), argument, length) == 0)
            return true;
    return length == 5 && strncasecmp(argument, "every", 5) == 0;
}

/* Carries out a statement, status or down. */
static enum exit_code run_line(struct lab *lab, char **arguments, int count)
{
    char *line = join(arguments, count);
    char *word = line + strspn(line, " \t");
    char *rest = word + strcspn(word, " \t");
    /* In quotes or with capitals too, `wait` is no pause here. */
    bool waits = rest == word + strlen("wait") && strncasecmp(word, "wait", strlen("wait")) == 0;
    enum exit_code code;

    rest += strspn(rest, " \t");
    code = waits ? run_wait(lab, &rest, *rest != '\0') : hand_ask(&lab->wish, line);
    free(line);
    return code;
}

/* ---- The command line. ---- */

enum form {
    FORM_RUN,
    FORM_NEW,
    FORM_LIST,
    FORM_CHECK,
    FORM_REPORT,
    FORM_UP,
    FORM_WAIT,
    FORM_STATUS,
    FORM_DOWN,
    FORM_STATEMENT
};

static const struct {
    const char *word;
    int minimum; /* The number of arguments after the word. */
    int maximum;
    uint64_t options;
    const char *takes;
} forms[] = {
    [FORM_RUN] = {"run", 1, INT_MAX,
                  OPTION(ON) | OPTION(SEED) | OPTION(SEEDS) | OPTION(SHRINK) | OPTION(OUT) |
                      OPTION(SET) | OPTION(CSV) | OPTION(FIGURE) | OPTION(JOBS) | OPTION(JUNIT) |
                      OPTION(STRICT) | FIGURE_OPTIONS,
                  "files of scripts, or names of ready ones"},
    [FORM_NEW] = {"new", 1, 2, 0, "the name of a ready script, and a file"},
    [FORM_LIST] = {"list", 0, 0, 0, "no argument"},
    [FORM_CHECK] = {"check", 1, 1, OPTION(ON) | OPTION(SET) | OPTION(FIGURE),
                    "the file of a script, or the name of a ready one"},
    [FORM_REPORT] = {"report", 0, 2,
                     OPTION(OUT) | OPTION(SVG) | OPTION(SHIVIZ) | OPTION(DOT) | OPTION(PERFETTO) |
                         OPTION(CSV) | OPTION(FAULTS) | OPTION(EXCHANGES),
                     "a directory of results, and a file"},
    [FORM_UP] = {"up", 1, INT_MAX, OPTION(ON) | OPTION(OUT) | OPTION(PERIOD) | OPTION(ABSENT_AFTER),
                 "how many nodes, or their names"},
    [FORM_WAIT] = {"wait", 0, 1, OPTION(OUT), "a time such as 10s"},
    [FORM_STATUS] = {"status", 0, 0, OPTION(OUT), "no argument"},
    [FORM_DOWN] = {"down", 0, 0, OPTION(OUT), "no argument"},
    [FORM_STATEMENT] = {"a statement", 0, INT_MAX, OPTION(OUT), nullptr},
};

static bool has_ending(const char *file, const char *ending)
{
    const char *dot = strrchr(file, '.');

    return dot && strcasecmp(dot, ending) == 0;
}

static void check_report_file(struct lab *lab, const char *file)
{
    const char *first = lab->wish.name;

    if (file && (has_ending(file, ".pdf") || has_ending(file, ".png")))
        command_line_refuse(
            lab->line,
            "report writes no PDF or PNG: write an .svg file, and convert it with rsvg-convert");
    else if (!file && first && access(first, F_OK) < 0 &&
             (export_format_of(first) != EXPORT_NONE || has_ending(first, ".html")))
        command_line_refuse(
            lab->line,
            "report takes the directory first, such as %s/latest, and then the file \"%s\"",
            lab->wish.out, first);
}

static enum exit_code run_report(struct lab *lab, const char *file)
{
    const struct export_extras extras = lab->extras;
    enum export_format chosen = lab->format;

    if (!file || strcmp(file, "-") == 0)
        export_check(lab->line, chosen);
    else if (chosen == EXPORT_NONE)
        chosen = export_format_of(file);
    if (!lab->line->ended && extras.has_faults && chosen != EXPORT_CSV && chosen != EXPORT_SHIVIZ)
        command_line_refuse(lab->line, "--faults is for --csv and --shiviz");
    if (!lab->line->ended && extras.has_exchanges &&
        (chosen == EXPORT_NONE || chosen == EXPORT_DOT))
        command_line_refuse(
            lab->line,
            "--exchanges is for --svg, --csv, --shiviz and --perfetto; the page has a button");
    if (!lab->line->ended)
        check_report_file(lab, file);
    return lab->line->ended ? lab->line->code : lab_report(&lab->wish, chosen, extras, file);
}

/* Adds a space before arguments that begin with ->, so that they are not taken for options. */
static void spare_arrows(char **words)
{
    static char nothing[] = "";

    for (; *words; words++)
        if (strncmp(*words, "->", 2) == 0)
            *words = join((char *[]){nothing, *words}, 2);
}

static void check_form(struct lab *lab, enum form form, int count)
{
    uint64_t odd = lab->line->given & ~forms[form].options;

    if (count > forms[form].maximum)
        command_line_refuse(lab->line, "too many arguments, from \"%s\" on: %s takes %s",
                            lab->line->arguments[1 + forms[form].maximum], forms[form].word,
                            forms[form].takes);
    else if (count < forms[form].minimum)
        command_line_refuse(lab->line, "%s takes %s", forms[form].word, forms[form].takes);
    else if (form == FORM_RUN && lab->wish.place != &stage_sim && lab->wish.is_shrinking)
        command_line_refuse(lab->line,
                            "--shrink is for --on sim, where a seed does the same again");
    else if (form == FORM_RUN && lab->wish.is_csv && lab->line->json)
        command_line_refuse(lab->line, "take --csv or --json, not both");
    else if (form == FORM_RUN && lab->wish.is_csv && count > 1)
        command_line_refuse(lab->line, "--csv takes one script: each has its own columns");
    else if (odd != 0)
        command_line_refuse(lab->line, "%s does not take --%s", forms[form].word,
                            lab->line->command->options[__builtin_ctzll(odd)].name);
}

static enum exit_code run_form(struct lab *lab)
{
    char **words = lab->line->words; /* Reading leaves the arguments there. */
    enum form form = FORM_RUN;
    int count;

    spare_arrows(words);
    if (!command_line_read(lab->line, lab) || !command_line_check_arguments(lab->line, 1, INT_MAX))
        return lab->line->code;
    while (form < FORM_STATEMENT && strcmp(words[0], forms[form].word) != 0)
        form++;
    count = lab->line->count - 1;
    if (form == FORM_STATEMENT && !is_statement(words[0]))
        command_line_refuse(lab->line,
                            "the first word is run, new, list, check, report, up, wait, status, "
                            "down or a statement such as kill, not \"%s\"",
                            words[0]);
    else
        check_form(lab, form, count);
    if (lab->line->ended)
        return lab->line->code;
    lab->wish.is_json = lab->line->json;
    lab->wish.name = words[1];
    switch (form) {
    case FORM_RUN:
        return run_scripts(lab, words + 1, count);
    case FORM_NEW:
        return run_new(lab, words[2]);
    case FORM_LIST:
        return run_list(lab);
    case FORM_CHECK:
        return run_script(lab, true);
    case FORM_REPORT:
        return run_report(lab, count > 1 ? words[2] : nullptr);
    case FORM_UP:
        return run_up(lab, words + 1, count);
    case FORM_WAIT:
        return run_wait(lab, words + 1, count);
    default:
        return run_line(lab, words, count + 1);
    }
}

static enum exit_code run(struct command_line *line)
{
    struct lab lab = {.line = line,
                      .wish = {.place = &stage_sim, .out = HAND_OUT, .seed = 1, .last = 1}};
    enum exit_code code;

    lab.wish.parameters = &lab.parameters;
    code = run_form(&lab);
    parameters_clear(&lab.parameters);
    return code;
}

static const struct command_option lab_options[] = {
    [ROW_ON] = {.name = "on",
                .read = read_place,
                .value = "PLACE",
                .offers = OFFER_WORDS,
                .words = "sim local netns",
                .text = "where to play it: sim (default of run), local (default of up) or netns"},
    [ROW_SEED] =
        {.name = "seed",
         .read = read_seed,
         .value = "N",
         .text = "decides all that is random on sim; with processes, only which nodes `any` and "
                 "`random` choose (default 1)"},
    [ROW_SEEDS] = {.name = "seeds",
                   .read = read_seeds,
                   .value = "A..B",
                   .text = "play it with each of these seeds, and sum up; real processes repeat "
                           "it, one run at a time"},
    [ROW_SET] = {.name = "set",
                 .repeats = true,
                 .read = read_set,
                 .value = "NAME=A,B",
                 .text =
                     "the value of $NAME in the script; with several, play each and draw a figure"},
    [ROW_CSV] = {.name = "csv",
                 .read = read_csv,
                 .text =
                     "print CSV: run prints a row for each run, report a row for each delivery"},
    [ROW_PLOT] =
        {.name = "plot",
         OPTION_BY(read_plot, struct lab, wish.figure.plot),
         .value = "COLUMN",
         .offers = OFFER_WORDS,
         .words = SWEEP_MEASURES,
         .text =
             "the column of the CSV that the figure shows (default convergence_ms); passed: the "
             "share of failed runs"},
    [ROW_FIGURE] = {.name = "figure",
                    .text =
                        "draw the script's own figure, with the options in its `# figure:` lines"},
    [ROW_TITLE] = {.name = "title",
                   OPTION_TEXT(struct lab, wish.figure.title),
                   .value = "TEXT",
                   .text = "of the figure; '' leaves it out"},
    [ROW_X_LABEL] = {.name = "x-label",
                     OPTION_TEXT(struct lab, wish.figure.x_label),
                     .value = "TEXT",
                     .text = "the name of the x axis"},
    [ROW_Y_LABEL] = {.name = "y-label",
                     OPTION_TEXT(struct lab, wish.figure.y_label),
                     .value = "TEXT",
                     .text = "the name of the y axis"},
    [ROW_X_SCALE] = {.name = "x-scale",
                     OPTION_BY(read_scale, struct lab, wish.figure.x_scale),
                     .value = "SCALE",
                     .offers = OFFER_WORDS,
                     .words = "linear log",
                     .text = "linear or log (default: the one that makes the line straighter)"},
    [ROW_Y_SCALE] = {.name = "y-scale",
                     OPTION_BY(read_scale, struct lab, wish.figure.y_scale),
                     .value = "SCALE",
                     .offers = OFFER_WORDS,
                     .words = "linear log",
                     .text = "linear or log (default linear)"},
    [ROW_CURVE] = {.name = "curve",
                   .repeats = true,
                   OPTION_BY(read_curve, struct lab, wish.figure),
                   .value = "FORMULA",
                   .text =
                       "draw this beside the runs, such as 'log2 n + ln n', or 'NAME: FORMULA'"},
    [ROW_JOBS] = {.name = "jobs",
                  OPTION_AMOUNT(struct lab, wish.jobs, MEASURE_COUNT, 1, 1, WORKERS_MAX),
                  .value = "N",
                  .text = "runs at once on sim (default: as many as cores and memory allow)"},
    [ROW_JUNIT] = {.name = "junit",
                   OPTION_BY(read_junit, struct lab, junit),
                   .value = "FILE",
                   .offers = OFFER_FILE,
                   .text = "write a JUnit report, with one test for each script"},
    [ROW_STRICT] = {.name = "strict",
                    OPTION_FLAG(struct lab, wish.is_strict),
                    .text = "also fail if checks come before the writes, if writes or faults go "
                            "unchecked, or if a node is left out unasked"},
    [ROW_SHRINK] =
        {.name = "shrink",
         OPTION_FLAG(struct lab, wish.is_shrinking),
         .text =
             "after a failure, remove statements that are not needed for it, and save the rest"},
    [ROW_OUT] =
        {.name = "out",
         OPTION_BY(read_out, struct lab, wish.out),
         .value = "DIR",
         .offers = OFFER_FILE,
         .text =
             "where results and experiments by hand are kept (default gossip-lab); latest points "
             "to the newest"},
    [ROW_ABSENT_AFTER] = {.name = "absent-after",
                          OPTION_BY(read_time, struct lab, absent),
                          .value = "TIME",
                          .text = "for up: keep no events for a node that was not heard for this "
                                  "long (default 30 days)"},
    [ROW_PERIOD] = {.name = "period",
                    OPTION_BY(read_time, struct lab, period),
                    .value = "TIME",
                    .text = "of up: the time between a node's exchanges (default 1s)"},
    [ROW_SVG] = {.name = "svg",
                 OPTION_BY(export_read_option, struct lab, format),
                 .text = "of report: print the diagram as SVG"},
    [ROW_SHIVIZ] = {.name = "shiviz",
                    OPTION_BY(export_read_option, struct lab, format),
                    .text = "of report: print a log that ShiViz opens"},
    [ROW_DOT] = {.name = "dot",
                 OPTION_BY(export_read_option, struct lab, format),
                 .text = "of report: print the causal graph, for Graphviz"},
    [ROW_PERFETTO] = {.name = "perfetto",
                      OPTION_BY(export_read_option, struct lab, format),
                      .text = "of report: print a trace that Perfetto opens"},
    [ROW_FAULTS] = {.name = "faults",
                    OPTION_FLAG(struct lab, extras.has_faults),
                    .text =
                        "of report --csv and --shiviz: also kills, starts, partitions and heals"},
    [ROW_EXCHANGES] =
        {.name = "exchanges",
         OPTION_FLAG(struct lab, extras.has_exchanges),
         .text =
             "of report --svg, --csv, --shiviz and --perfetto: also each exchange of a run on sim"},
    {nullptr},
};

const struct command command_lab = {
    .name = "lab",
    .group = GROUP_LAB,
    .offers = OFFER_WORDS_AND_FILES,
    .words = "run new list check up status wait down publish load link partition cut heal kill "
             "stop start restart pause resume backup restore clone put delete add get prune leave "
             "remove evict "
             "renew admit take-floor config invite gossip reboot nat move name expect "
             "topology every report",
    .summary = "run experiments: crashes, partitions, bad links",
    .usage =
        "run FILE|NAME... [--on sim|local|netns] [--seed N | --seeds A..B] [--shrink]\n"
        "                      [--set NAME=A,B]... [--figure] [FIGURE OPTION]... [--jobs N]\n"
        "                      [--strict] [--junit FILE] [--out DIR] [--json | --csv]\n"
        "       gossip lab new NAME [FILE]\n"
        "       gossip lab list [--json]\n"
        "       gossip lab check FILE|NAME [--on sim|local|netns] [--set NAME=A,B]... [--figure]\n"
        "       gossip lab report [DIR [FILE]] [--out DIR] [--json]\n"
        "                         [--svg | --shiviz | --dot | --perfetto | --csv]\n"
        "                         [--faults] [--exchanges]\n"
        "       gossip lab up N|NAME... [--on local|netns] [--period TIME]\n"
        "                     [--absent-after TIME] [--out DIR] [--json]\n"
        "       gossip lab STATEMENT | wait [TIME] | status | down [--out DIR] [--json]",
    .text =
        "Plays a script of what happens to some nodes, and checks what you expect of them. If an\n"
        "expectation fails, it shows what was seen instead and exits with 1.\n"
        "\n"
        "On sim the shipped code runs on a virtual network, disk and clock: an hour takes a\n"
        "moment, and the same seed does the same again. On local the nodes are processes on\n"
        "127.77.1.1, 127.77.1.2 and so on. On netns each is in a network namespace, and the\n"
        "kernel cuts the links; this needs ip, nft, and on some systems root.\n"
        "\n"
        "The options of a figure are --plot, --title, --x-label, --y-label, --x-scale, --y-scale "
        "and "
        "--curve.\n"
        "\n"
        "new writes a ready script to a file (NAME.lab; - is standard output), to start from.\n"
        "list shows the ready scripts. check only reads a script.\n"
        "\n"
        "report makes one HTML page of the results in DIR (the latest run), with a diagram of\n"
        "who was shown what, and when. It writes FILE (DIR/report.html; - is standard output).\n"
        "With a format such as --svg it prints that instead, or writes it to FILE.\n"
        "\n"
        "By hand: up starts N nodes and returns. Then each STATEMENT is carried out at once:\n"
        "partition, kill, publish, expect and so on. wait waits until all nodes have the same\n"
        "events (60s), status shows the nodes, and down ends them and shows the results. All\n"
        "steps are written to a script that run can play again.\n",
    .nowhere = true,
    .options = lab_options,
    .json =
        "run: one object a line for each seed: passed, script, on, seed, set, end_ms, checks, "
        "warnings, "
        "latency, latency_same_part, latency_other_part, heals, longest_gap, convergence_ms, "
        "events, deliveries, datagrams, bytes, by_push, by_exchange, reused_names, false_alarms, "
        "first_detection_ms, detection_ms, results, again; and after --seeds one of seeds, "
        "passed, failed; with --shrink the last has shrunk, shrunk_again; down: the same; "
        "after several scripts one of scripts, passed, failed, errors. "
        "list: name, title. up, status: one object a line for each node: node, state, code, "
        "address, dir, pid, events, part, cut_to, clock. A statement: time_ms, line, text, "
        "chosen; get also key, values, context. expect, wait: passed, line, check, time_ms, "
        "took_ms, reached, witness, without, note. report: file",
    .notes =
        "`gossip help experiments` shows the language. Put statements with | -> * or \" in '...',\n"
        "because these are also the shell's. docs/reference/lab.md explains expectations and "
        "results.\n",
    .examples = "  gossip lab run split-crash --strict\n"
                "  gossip lab run split-crash --on local\n"
                "  gossip lab report\n"
                "  gossip lab new split mine.lab\n"
                "  gossip lab run mine.lab --strict --seeds 1..100 --shrink\n"
                "  gossip lab run convergence --set loss=0,10,20 --seeds 1..20\n"
                "  gossip lab run *.lab --strict --seeds 1..100 --junit lab.xml\n"
                "  gossip lab up 3\n"
                "  gossip lab 'partition n1 | *'\n"
                "  gossip lab 'publish n1 \"hello\"'\n"
                "  gossip lab kill n2\n"
                "  gossip lab down\n",
    .run = run,
};
