#include "cmd/lab/run/sweep.h"

#include <assert.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/base/allocate.h"
#include "cmd/base/units.h"
#include "cmd/picture/export/chart.h"
#include "cmd/picture/export/csv.h"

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
    [EVENTS] = {"events", "Events", NULL},
    [DELIVERIES] = {"deliveries", "Deliveries", NULL},
    [DATAGRAMS] = {"datagrams", "Datagrams", NULL},
    [BYTES] = {"bytes", "Traffic", "bytes"},
    [PER_EACH] = {"datagrams_per_event", "Datagrams per event", NULL},
};

struct sweep_row {
    size_t case_index;
    uint64_t seed;
    bool passed;
    double values[MEASURES]; /* NAN: the run has none. */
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

void sweep_add(struct sweep *sweep, size_t case_index, const struct report *report)
{
    const struct figures *figures = report->figures;
    const struct latency *latency = &figures->latencies[LATENCY_ALL];
    struct sweep_row row = {
        .case_index = case_index, .seed = report->seed, .passed = report->outcome->passed};

    row.values[CONVERGENCE] = known(figures->has_converged, figures->convergence_ms);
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
    sweep->rows = room_for(sweep->rows, &sweep->capacity, sweep->count + 1, sizeof(row));
    sweep->rows[sweep->count++] = row;
}

void sweep_clear(struct sweep *sweep)
{
    free(sweep->rows);
    *sweep = (struct sweep){0};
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
static void add_csv_head(const struct parameters *parameters, struct csv *csv)
{
    for (size_t i = 0; i < parameters->count; i++) {
        const char *name = parameters->items[i].name;
        bool is_taken = sweep_find_measure(name) >= 0 || strcmp(name, "seed") == 0 ||
                        strcmp(name, "passed") == 0;
        char head[SCRIPT_NAME_MAX + 2];

        snprintf(head, sizeof(head), "%s%.32s", is_taken ? "$" : "", name);
        csv_add(csv, head);
    }
    csv_add(csv, "seed");
    csv_add(csv, "passed");
    for (size_t i = 0; i < MEASURES; i++)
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

    add_csv_head(sweep->parameters, &csv);
    for (size_t i = 0; i < sweep->count; i++) {
        const struct sweep_row *row = &sweep->rows[i];

        parameters_choose(sweep->parameters, row->case_index);
        for (size_t j = 0; j < sweep->parameters->count; j++)
            add_csv_value(parameter_value(&sweep->parameters->items[j]), &csv);
        csv_add_count(&csv, row->seed);
        csv_add(&csv, row->passed ? "true" : "false");
        for (size_t j = 0; j < MEASURES; j++)
            csv_add_number(&csv, row->values[j]);
        csv_end_row(&csv);
    }
}

/* "loss=5 shape=ring", of the parameters from first on that have several values. The caller frees
 * it. */
static char *case_name(struct parameters *parameters, size_t case_index, size_t first)
{
    struct text text = {0};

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

static void add_case(const struct sweep *sweep, const struct sweep_row *rows, size_t count,
                     struct text *text)
{
    double *values = room_new(count * sizeof(*values));
    char *name = case_name(sweep->parameters, rows->case_index, 0);
    size_t found = 0;
    size_t failed = 0;

    for (size_t i = 0; i < count; i++) {
        failed += !rows[i].passed;
        if (!isnan(rows[i].values[sweep->measure]))
            values[found++] = rows[i].values[sweep->measure];
    }
    qsort(values, found, sizeof(*values), compare_values);
    if (found > 0)
        text_print(text, "%10.12g %10.12g %10.12g", values[0],
                   (values[(found - 1) / 2] + values[found / 2]) / 2, values[found - 1]);
    else
        text_print(text, "%10s %10s %10s", "-", "-", "-");
    text_print(text, " %7zu   ", failed);
    text_add_escaped(text, name, strlen(name), TEXT_ESCAPE_SCRIPT);
    if (found < count)
        text_print(text, " (%zu without a value)", count - found);
    text_add(text, "\n");
    free(name);
    free(values);
}

void sweep_print_table(const struct sweep *sweep, struct text *ret_text)
{
    text_print(ret_text, "%s\n%10s %10s %10s %7s\n", measures[sweep->measure].column, "min",
               "median", "max", "failed");
    for (size_t first = 0, end = 0; first < sweep->count; first = end) {
        while (end < sweep->count && sweep->rows[end].case_index == sweep->rows[first].case_index)
            end++;
        add_case(sweep, &sweep->rows[first], end - first, ret_text);
    }
}

/* Values with different units, such as 500ms and 2s, are converted. A unit that cannot be converted
 * makes them words to the chart. Zero needs no unit. */
static void fill_columns(const struct parameter *axis, struct chart_column *ret_columns)
{
    const char *common = NULL;
    bool are_alike = true;
    const char *unit;

    for (size_t i = 0; i < axis->count; i++) {
        ret_columns[i] = (struct chart_column){axis->values[i], number_of(axis->values[i], &unit)};
        if (fabs(ret_columns[i].number) > 0) {
            are_alike = are_alike && (!common || strcmp(unit, common) == 0);
            common = unit;
        }
    }
    for (size_t i = 0; i < axis->count && !are_alike; i++)
        if (fabs(number_of(axis->values[i], &unit)) > 0)
            ret_columns[i].number *=
                known(units_worth(unit, strlen(unit)) > 0, units_worth(unit, strlen(unit)));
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
                                         .value = row->values[sweep->measure],
                                         .failed = !row->passed};
    }
    chart.series = (const char *const *)series;
    chart.series_count = series_count > 1 ? series_count : 0;
    chart.points = points;
    chart.point_count = sweep->count;
    chart_write(&chart, text);
    for (size_t i = 0; i < series_count; i++)
        free(series[i]);
    free(series);
    free(points);
}

void sweep_print_chart(const struct sweep *sweep, const char *subtitle, struct text *ret_text)
{
    const struct parameters *parameters = sweep->parameters;
    struct chart_column columns[PARAMETERS_CASES_MAX] = {{"all runs", (double)NAN}};
    struct chart chart = {.title = measures[sweep->measure].title,
                          .subtitle = subtitle,
                          .y_name = measures[sweep->measure].title,
                          .y_unit = measures[sweep->measure].unit,
                          .columns = columns,
                          .column_count = 1};
    char title[128];
    size_t axis = 0;

    while (axis < parameters->count && parameters->items[axis].count == 1)
        axis++;
    if (axis < parameters->count) {
        const struct parameter *parameter = &parameters->items[axis];

        fill_columns(parameter, columns);
        snprintf(title, sizeof(title), "%s by %.32s", chart.y_name, parameter->name);
        chart.title = title;
        chart.column_count = parameter->count;
        chart.x_name = parameter->name;
        chart.x_unit = parameter->is_percent ? "%" : NULL;
    }
    write_chart(sweep, axis, chart, ret_text);
}
