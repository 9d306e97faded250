#include "cmd/verbs/lab/run/sweep.h"

#include <assert.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/base/console/complain.h"
#include "cmd/base/units.h"
#include "cmd/lab/base/allocate.h"
#include "cmd/lab/picture/export/csv.h"
#include "cmd/verbs/lab/run/formula.h"

enum quantity {
    CONVERGENCE,
    P50,
    P95,
    LONGEST,
    GAP,
    EVENTS,
    DELIVERIES,
    DATAGRAMS,
    BYTES,
    PER_EACH,
    ROUNDS,
    FIRST_DETECTION,
    DETECTION,
    FALSE_ALARMS,
    PUSHED,
    PULLED,
    REUSED,
    COVERAGE,
    COST,
    FAILED, /* The last: the CSV has it in another place. */
    MEASURES
};

static const struct {
    const char *column;
    const char *title;
    const char *unit;
} measures[MEASURES] = {
    [CONVERGENCE] = {"convergence_ms", "Convergence time", "ms"},
    [P50] = {"p50_ms", "Median latency", "ms"},
    [P95] = {"p95_ms", "Latency at p95", "ms"},
    [LONGEST] = {"max_ms", "Longest latency", "ms"},
    [GAP] = {"gap_ms", "Longest gap", "ms"},
    [EVENTS] = {"events", "Events", nullptr},
    [DELIVERIES] = {"deliveries", "Deliveries", nullptr},
    [DATAGRAMS] = {"datagrams", "Datagrams", nullptr},
    [BYTES] = {"bytes", "Traffic", "bytes"},
    [PER_EACH] = {"datagrams_per_event", "Datagrams per event", nullptr},
    [ROUNDS] = {"rounds", "Rounds", nullptr},
    [FIRST_DETECTION] = {"first_detection_ms", "Time to first detection", "ms"},
    [DETECTION] = {"detection_ms", "Detection time", "ms"},
    [FALSE_ALARMS] = {"false_alarms", "False alarms", nullptr},
    [PUSHED] = {"by_push", "Deliveries by push", nullptr},
    [PULLED] = {"by_exchange", "Deliveries by exchange", nullptr},
    [REUSED] = {"reused_names", "Names used again", nullptr},
    [COVERAGE] = {"coverage_percent", "Nodes reached", "%"},
    [COST] = {"datagrams_since_first_event", "Datagrams since the first event", nullptr},
    [FAILED] = {"passed", "Failed runs", "%"},
};

struct sweep_row {
    size_t case_index;
    uint64_t seed;
    bool passed;
    double values[MEASURES]; /* NAN: the run has none. INFINITY: it never got there. */
};

int sweep_find_measure(const char *name)
{
    for (int i = 0; i < MEASURES; i++)
        if (strcmp(measures[i].column, name) == 0)
            return i;
    return -1;
}

static double known(bool is_known, uint64_t value)
{
    return is_known ? (double)value : (double)NAN;
}

static size_t measure_of(const struct sweep *sweep)
{
    return sweep->figure->plot ? (size_t)sweep_find_measure(sweep->figure->plot) : CONVERGENCE;
}

void sweep_add(struct sweep *sweep, size_t case_index, uint64_t seed, bool passed,
               const struct figures *figures)
{
    const struct latency *latency = &figures->latencies[LATENCY_ALL];
    struct sweep_row row = {.case_index = case_index, .seed = seed, .passed = passed};
    double never = figures->due > 0 ? (double)INFINITY : (double)NAN;
    const struct detection *detection = &figures->detection;
    double unnoticed = detection->is_awaited ? (double)INFINITY : (double)NAN;

    row.values[FAILED] = passed ? 0 : 100;
    row.values[CONVERGENCE] = figures->has_converged ? (double)figures->convergence_ms : never;
    row.values[P50] = known(latency->count > 0, latency->p50_ms);
    row.values[P95] = known(latency->count > 0, latency->p95_ms);
    row.values[LONGEST] = known(latency->count > 0, latency->max_ms);
    row.values[GAP] = known(figures->has_gap, figures->gap_ms);
    row.values[EVENTS] = (double)figures->published;
    row.values[DELIVERIES] = (double)figures->deliveries;
    row.values[DATAGRAMS] = (double)figures->datagrams;
    row.values[BYTES] = (double)figures->bytes;
    row.values[PER_EACH] =
        round(100 * row.values[DATAGRAMS] / known(figures->published > 0, figures->published)) /
        100;
    row.values[ROUNDS] = figures->has_converged ? figures->rounds : never;
    row.values[FIRST_DETECTION] = detection->has_first ? (double)detection->first_ms : unnoticed;
    row.values[DETECTION] = detection->has_all ? (double)detection->all_ms : unnoticed;
    row.values[FALSE_ALARMS] = (double)detection->false_alarms;
    row.values[PUSHED] = (double)figures->pushed;
    row.values[PULLED] = (double)figures->pulled;
    row.values[REUSED] = (double)figures->reused;
    /* Rounded down, so that 100 means all. */
    row.values[COVERAGE] =
        floor(10000 * (double)figures->reached / known(figures->due > 0, figures->due)) / 100;
    row.values[COST] = known(figures->published > 0, figures->datagrams - figures->idle_datagrams);
    *ROOM_ADD(sweep->rows, sweep->count, sweep->capacity) = row;
}

void sweep_clear(struct sweep *sweep)
{
    free(sweep->rows);
    *sweep = (struct sweep){};
}

/* The decimal number that value begins with, or NAN; *ret_unit is the rest. */
static double number_of(const char *value, const char **ret_unit)
{
    char *end;
    double number = strtod(value, &end);

    *ret_unit = end + strspn(end, " ");
    return end > value && end == value + strspn(value, "+-.0123456789") ? number : (double)NAN;
}

/* A parameter that is called like another column gets its $. */
static void add_csv_head(const struct sweep *sweep, struct csv *csv)
{
    const struct parameters *parameters = sweep->parameters;

    for (size_t i = 0; i < parameters->count; i++) {
        const char *name = parameters->items[i].name;
        bool is_taken = sweep_find_measure(name) >= 0 || strcmp(name, "seed") == 0;
        char head[SCRIPT_NAME_MAX + 2];

        snprintf(head, sizeof(head), "%s%.32s", is_taken ? "$" : "", name);
        csv_add(csv, head);
    }
    csv_add(csv, "seed");
    csv_add(csv, "passed");
    for (size_t i = 0; i < FAILED; i++)
        csv_add(csv, measures[i].column);
    csv_end_row(csv);
}

static void add_csv_value(const char *value, struct csv *csv)
{
    const char *unit;
    double number = number_of(value, &unit);

    if (isfinite(number) && !*unit)
        csv_add_number(csv, number);
    else
        csv_add(csv, value);
}

void sweep_print_csv(const struct sweep *sweep, struct text *ret_text)
{
    struct csv csv = {.text = ret_text};

    add_csv_head(sweep, &csv);
    for (size_t i = 0; i < sweep->count; i++) {
        const struct sweep_row *row = &sweep->rows[i];

        parameters_choose(sweep->parameters, row->case_index);
        for (size_t j = 0; j < sweep->parameters->count; j++)
            add_csv_value(parameter_value(&sweep->parameters->items[j]), &csv);
        csv_add_count(&csv, row->seed);
        csv_add(&csv, row->passed ? "true" : "false");
        for (size_t j = 0; j < FAILED; j++)
            csv_add_number(&csv, row->values[j]);
        csv_end_row(&csv);
    }
}

/* "loss=5 shape=ring", of the parameters from first on that have several values. The caller frees
 * it. */
static char *case_name(struct parameters *parameters, size_t case_index, size_t first)
{
    struct text text = {};

    parameters_choose(parameters, case_index);
    for (size_t i = first; i < parameters->count; i++)
        if (parameters->items[i].count > 1)
            text_print(&text, "%s%s=%s", text.size > 0 ? " " : "", parameters->items[i].name,
                       parameter_value(&parameters->items[i]));
    if (text.size == 0)
        text_add(&text, "all runs");
    if (text.failed)
        abort(); /* No memory. */
    return text.data;
}

static int compare_values(const void *a, const void *b)
{
    const double *first = a;
    const double *second = b;

    return (*first > *second) - (*first < *second);
}

static void add_cell(double value, const char *before, struct text *text)
{
    if (isinf(value))
        text_print(text, "%s%10s", before, "never");
    else
        text_print(text, "%s%10.12g", before, value);
}

static void add_case(const struct sweep *sweep, const struct sweep_row *rows, size_t count,
                     struct text *text)
{
    double *values = room_new(count * sizeof(*values));
    char *name = case_name(sweep->parameters, rows->case_index, 0);
    size_t found = 0;
    size_t failed = 0;
    size_t never = 0;
    bool is_detection = measure_of(sweep) == FIRST_DETECTION || measure_of(sweep) == DETECTION;

    for (size_t i = 0; i < count; i++) {
        failed += !rows[i].passed;
        never += isinf(rows[i].values[measure_of(sweep)]) != 0;
        if (!isnan(rows[i].values[measure_of(sweep)]))
            values[found++] = rows[i].values[measure_of(sweep)];
    }
    qsort(values, found, sizeof(*values), compare_values);
    if (measure_of(sweep) == FAILED) {
        text_print(text, "%10zu %8.1f %%", count, 100.0 * (double)failed / (double)count);
    } else if (found > 0) {
        add_cell(values[0], "", text);
        add_cell((values[(found - 1) / 2] + values[found / 2]) / 2, " ", text);
        add_cell(values[found - 1], " ", text);
    } else {
        text_print(text, "%10s %10s %10s", "-", "-", "-");
    }
    text_print(text, " %7zu   ", failed);
    text_add_escaped(text, name, strlen(name), TEXT_ESCAPE_SCRIPT);
    if (never > 0)
        text_print(text, " (%zu never %s)", never, is_detection ? "noticed" : "converged");
    if (found < count)
        text_print(text, " (%zu without a value)", count - found);
    text_add(text, "\n");
    free(name);
    free(values);
}

void sweep_print_table(const struct sweep *sweep, struct text *ret_text)
{
    if (measure_of(sweep) == FAILED)
        text_print(ret_text, "%10s %10s %7s\n", "runs", "share", "failed");
    else
        text_print(ret_text, "%s\n%10s %10s %10s %7s\n", measures[measure_of(sweep)].column, "min",
                   "median", "max", "failed");
    for (size_t first = 0, end = 0; first < sweep->count; first = end) {
        while (end < sweep->count && sweep->rows[end].case_index == sweep->rows[first].case_index)
            end++;
        add_case(sweep, &sweep->rows[first], end - first, ret_text);
    }
}

/* Times and sizes become milliseconds and bytes. Other units must be alike, or the values are words
 * to the chart. Zero needs no unit. */
static void fill_columns(const struct parameter *axis, struct chart_column *ret_columns)
{
    const char *common = nullptr;
    bool are_alike = true;
    const char *unit;

    for (size_t i = 0; i < axis->count; i++) {
        ret_columns[i] = (struct chart_column){axis->values[i], number_of(axis->values[i], &unit)};
        if (fabs(ret_columns[i].number) > 0) {
            are_alike = are_alike && (!common || strcmp(unit, common) == 0);
            common = unit;
        }
    }
    for (size_t i = 0; i < axis->count; i++) {
        bool is_zero = !(fabs(number_of(axis->values[i], &unit)) > 0);
        uint64_t worth = units_worth(unit, strlen(unit));

        if (!is_zero && (worth > 0 || !are_alike))
            ret_columns[i].number *= known(worth > 0, worth);
    }
}

/* The parameter on the x axis; the number of parameters if there is none. */
static size_t axis_of(const struct parameters *parameters)
{
    size_t axis = 0;

    while (axis < parameters->count && parameters->items[axis].count == 1)
        axis++;
    return axis;
}

static const char *formula_of(const char *curve)
{
    return strrchr(curve, ':') ? strrchr(curve, ':') + 1 : curve;
}

static bool check_curve(const char *curve, const char *name)
{
    double result;
    const char *wrong = formula_compute(formula_of(curve), name, 1, &result);
    struct text text = {};

    if (!wrong)
        return true;
    text_add_quoted(&text, curve);
    text_add(&text, *wrong ? " cannot be read from " : " ends too early");
    if (*wrong)
        text_add_quoted(&text, wrong);
    complain("lab: --curve %s; write up to %d bytes of %s, numbers, + - * / ^ ( ), ln, log2, log10 "
             "and sqrt",
             text.failed ? "is wrong" : text.data, FORMULA_SIZE_MAX, name);
    text_clear(&text);
    return false;
}

bool sweep_check(const struct sweep *sweep)
{
    const struct sweep_figure *figure = sweep->figure;
    struct chart_column columns[PARAMETERS_CASES_MAX];
    struct chart chart = {.columns = columns, .x_scale = figure->x_scale};
    size_t axis = axis_of(sweep->parameters);

    if (axis == sweep->parameters->count && figure->curve_count > 0)
        complain("lab: --curve is left out, since no --set has several values");
    if (axis == sweep->parameters->count)
        return true;
    fill_columns(&sweep->parameters->items[axis], columns);
    chart.column_count = sweep->parameters->items[axis].count;
    if ((figure->curve_count > 0 || figure->x_scale != CHART_FITTING) && !chart_has_scale(&chart)) {
        complain("lab: --curve and --x-scale need different numbers%s in --set %s",
                 figure->x_scale == CHART_LOGARITHMIC ? " above 0" : "",
                 sweep->parameters->items[axis].name);
        return false;
    }
    for (size_t i = 0; i < figure->curve_count; i++)
        if (!check_curve(figure->curves[i], sweep->parameters->items[axis].name))
            return false;
    return true;
}

static void print_option(const char *name, const char *value, struct text *text)
{
    if (!value)
        return;
    text_print(text, " --%s ", name);
    text_add_quoted(text, value);
}

void sweep_print_options(const struct sweep_figure *figure, struct text *ret_text)
{
    static const char *const scales[] = {[CHART_LINEAR] = "linear", [CHART_LOGARITHMIC] = "log"};

    print_option("plot", figure->plot, ret_text);
    print_option("title", figure->title, ret_text);
    print_option("x-label", figure->x_label, ret_text);
    print_option("y-label", figure->y_label, ret_text);
    print_option("x-scale", scales[figure->x_scale], ret_text);
    print_option("y-scale", scales[figure->y_scale], ret_text);
    for (size_t i = 0; i < figure->curve_count; i++)
        print_option("curve", figure->curves[i], ret_text);
}

/* Adds series and points to a chart that has its columns, and writes it. */
static void write_chart(const struct sweep *sweep, size_t axis, struct chart chart,
                        struct text *text)
{
    size_t series_count = parameters_cases(sweep->parameters) / chart.column_count;
    struct chart_point *points = room_new((sweep->count + 1) * sizeof(*points));
    char **series = room_new(series_count * sizeof(*series));

    assert(series_count > 0);
    for (size_t i = 0; i < series_count; i++)
        series[i] = case_name(sweep->parameters, i, axis + 1);
    for (size_t i = 0; i < sweep->count; i++) {
        const struct sweep_row *row = &sweep->rows[i];

        points[i] = (struct chart_point){.series = row->case_index % series_count,
                                         .column = row->case_index / series_count,
                                         .value = row->values[measure_of(sweep)],
                                         .failed = !row->passed};
    }
    chart.series = (const char *const *)series;
    chart.series_count = series_count > 1 ? series_count : 0;
    chart.points = points;
    chart.point_count = sweep->count;
    chart.y_scale = sweep->figure->y_scale;
    chart_write(&chart, text);
    for (size_t i = 0; i < series_count; i++)
        free(series[i]);
    free(series);
    free(points);
}

static double compute_curve(const struct chart *chart, size_t curve, double number)
{
    const struct sweep *sweep = chart->context;
    double result = (double)NAN;

    formula_compute(formula_of(sweep->figure->curves[curve]),
                    sweep->parameters->items[axis_of(sweep->parameters)].name, number, &result);
    return result;
}

static const char *chosen(const char *given, const char *usual)
{
    return !given ? usual : *given ? given : nullptr;
}

void sweep_print_chart(const struct sweep *sweep, const char *subtitle, struct text *ret_text)
{
    const struct sweep_figure *figure = sweep->figure;
    const char *quantity = measures[measure_of(sweep)].title;
    struct chart_column columns[PARAMETERS_CASES_MAX] = {{"all runs", (double)NAN}};
    struct chart chart = {.y_name = chosen(figure->y_label, quantity),
                          .y_unit = measures[measure_of(sweep)].unit,
                          .shows_failures = measure_of(sweep) == FAILED,
                          .columns = columns,
                          .column_count = 1};
    size_t axis = axis_of(sweep->parameters);
    char *names[CHART_CURVES_MAX] = {};
    char title[128];

    for (size_t i = 0; i < figure->curve_count; i++) {
        const char *curve = figure->curves[i];
        const char *formula = formula_of(curve);

        names[i] =
            room_copy(curve, formula > curve ? (size_t)(formula - 1 - curve) : strlen(curve));
    }
    snprintf(title, sizeof(title), "%s", quantity);
    if (axis < sweep->parameters->count) {
        const struct parameter *parameter = &sweep->parameters->items[axis];

        fill_columns(parameter, columns);
        snprintf(title, sizeof(title), "%s by %.32s", quantity, parameter->name);
        chart.column_count = parameter->count;
        chart.x_name = parameter->name;
        chart.x_unit = parameter->is_percent ? "%" : nullptr;
        chart.x_scale = figure->x_scale;
        chart.curves = (const char *const *)names;
        chart.curve_count = figure->curve_count;
        chart.compute = compute_curve;
        chart.context = sweep;
    }
    chart.title = chosen(figure->title, title);
    chart.subtitle = chart.title ? subtitle : nullptr;
    chart.x_name = chosen(figure->x_label, chart.x_name);
    write_chart(sweep, axis, chart, ret_text);
    for (size_t i = 0; i < figure->curve_count; i++)
        free(names[i]);
}
