/*
 * A figure by parameter, as SVG: a point for each run, a line through the medians, and a band from
 * the first to the third quartile.
 */
#ifndef CMD_PICTURE_EXPORT_CHART_H
#define CMD_PICTURE_EXPORT_CHART_H

#include "cmd/base/text.h"

/* One value of the parameter. If all columns have different numbers, they stand on a linear scale,
 * or on a logarithmic one where that is less crowded. Otherwise they stand evenly, in their order.
 */
struct chart_column {
    const char *label;
    double number; /* NAN for a word, such as "ring". Words are not joined by a line. */
};

struct chart_point {
    size_t series;
    size_t column;
    double value; /* NAN: the run has none. The chart says how many such runs a column has. */
    bool failed;  /* The run failed a check: drawn as a cross. */
};

/* Strings may be of any origin, and all but those of columns and series may be NULL. */
struct chart {
    const char *title;
    const char *subtitle;
    const char *x_name;
    const char *x_unit;
    const char *y_name;
    const char *y_unit;
    const struct chart_column *columns;
    size_t column_count;
    const char *const *series; /* Names for the legend. None: all points are of series 0. */
    size_t series_count;
    const struct chart_point *points; /* In any order. */
    size_t point_count;
};

/* Adds a whole SVG file to text. */
void chart_write(const struct chart *chart, struct text *text);

#endif
