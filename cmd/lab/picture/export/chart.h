/*
 * A figure by parameter, as SVG: a point for each run, a line through the medians, and a band from
 * the first to the third quartile.
 */
#ifndef CMD_PICTURE_EXPORT_CHART_H
#define CMD_PICTURE_EXPORT_CHART_H

#include "cmd/base/text.h"

constexpr int CHART_CURVES_MAX = 4;

enum chart_scale {
    CHART_FITTING, /* The one on which the medians are straighter, or else less crowded. */
    CHART_LINEAR,
    CHART_LOGARITHMIC,
};

/* One value of the parameter. If the scale does not fit their numbers, the columns stand evenly, in
 * their order. */
struct chart_column {
    const char *label;
    double number; /* NAN for a word, such as "ring". Words are not joined by a line. */
};

struct chart_point {
    size_t series;
    size_t column;
    /* NAN: the run has none, and the chart says how many such runs a column has. INFINITY: the run
     * never got there. It counts, and stands in a row above the axis. */
    double value;
    bool failed; /* The run failed a check: drawn as a cross. */
};

/* Strings may be of any origin, and all but those of columns and series may be NULL. */
struct chart {
    const char *title;
    const char *subtitle;
    const char *x_name;
    const char *x_unit;
    const char *y_name;
    const char *y_unit; /* "ms" becomes s or min where the values are large. */
    enum chart_scale x_scale;
    enum chart_scale
        y_scale;         /* A logarithmic one has a row for 0 below it, if a value needs that. */
    bool shows_failures; /* In place of the values: the share of failed runs, in percent. */
    const struct chart_column *columns;
    size_t column_count;
    const char *const *series; /* Names for the legend. None: all points are of series 0. */
    size_t series_count;
    const struct chart_point *points; /* In any order. */
    size_t point_count;

    /* Names of curves to compare with. They need a scale. compute() gives the value of one at a
     * number between the columns. */
    const char *const *curves;
    size_t curve_count;
    double (*compute)(const struct chart *chart, size_t curve, double number);
    const void *context;
};

/* Whether the columns have different numbers, which x_scale can show. */
bool chart_has_scale(const struct chart *chart);

/* Adds a whole SVG file to text. */
void chart_write(const struct chart *chart, struct text *text);

#endif
