#include "cmd/lab/picture/export/chart.h"

#include <assert.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/lab/base/allocate.h"
#include "cmd/lab/picture/export/svg.h"

constexpr int WIDTH = 640;
constexpr int MARGIN = 14;
constexpr int LEFT = 76;
constexpr int RIGHT = WIDTH - MARGIN;
constexpr int PLOT_HEIGHT = 280;
constexpr int INSET = 36;

constexpr int CURVE_STEPS = 120;
constexpr int NEVER_HEIGHT = 26;

constexpr double ZERO_BELOW = 1e-9; /* Less is an error of rounding. */

/* The lines of a group: quartiles and median, or the share of failures within its interval. */
enum level { LEVEL_LOW = -1, LEVEL_MIDDLE, LEVEL_HIGH };

/* A point and the place of its column. */
struct sample {
    struct chart_point point;
    double x;
};

/* The samples of one series in one column. */
struct group {
    const struct sample *samples; /* By value. */
    size_t count;
    double x;
};

struct plot {
    const struct chart *chart;
    struct text *text;
    double *places; /* Of each column. */
    double gap;     /* The smallest between two columns. */
    bool joined;
    bool logarithmic;
    double top;
    double never_height; /* Of the row for infinite values; 0: there is none. */
    struct sample *samples;
    struct group *groups;
    size_t group_count;
    const char *unit;       /* Of the vertical axis. */
    double worth;           /* Of that unit, in those of the points. */
    double low, high, step; /* In that unit; on a logarithmic axis, its powers of ten. */
    double smallest;        /* Of the values above 0; 0: there is none. */
    bool has_zero;
};

static const char *colour_of(size_t series)
{
    static const char *const colours[] = {"#0b62c4", "#c2500a", "#1a7f37", "#8e3ccb",
                                          "#b0186b", "#0a7f8c", "#646d77"};

    return colours[series % (sizeof(colours) / sizeof(colours[0]))];
}

/* Dashes tell series apart in grey print. */
static void begin_series_line(struct text *text, size_t series)
{
    static const char *const dashes[] = {"none", "7 3", "2 2", "8 2 2 2", "12 4"};

    text_print(text,
               "<path fill=\"none\" stroke=\"%s\" stroke-width=\"2\" stroke-linejoin=\"round\" "
               "stroke-dasharray=\"%s\" d=\"",
               colour_of(series), dashes[series % (sizeof(dashes) / sizeof(dashes[0]))]);
}

static void begin_curve(struct text *text, size_t curve)
{
    static const char *const dashes[CHART_CURVES_MAX] = {"5 4", "1.5 3", "9 3 1.5 3", "none"};

    text_print(text,
               "<path fill=\"none\" stroke=\"" SVG_INK "\" stroke-width=\"1.2\" "
               "stroke-dasharray=\"%s\" d=\"",
               dashes[curve % CHART_CURVES_MAX]);
}

enum scale { SCALE_EVEN, SCALE_LINEAR, SCALE_LOGARITHMIC };

/* Returns the smallest gap between two columns, or 0 if the scale does not fit them. */
static double place_on(struct plot *plot, enum scale scale)
{
    size_t count = plot->chart->column_count;
    double inset = plot->joined ? INSET : (RIGHT - LEFT) / 2.0 / fmax(1, (double)count);
    double low = INFINITY;
    double high = -INFINITY;

    for (size_t i = 0; i < count; i++) {
        double number = plot->chart->columns[i].number;

        plot->places[i] = scale == SCALE_EVEN     ? (double)i
                          : scale == SCALE_LINEAR ? number
                                                  : log(number);
        if (!isfinite(plot->places[i]))
            return 0;
        low = fmin(low, plot->places[i]);
        high = fmax(high, plot->places[i]);
    }
    plot->gap = RIGHT - LEFT;
    for (size_t i = 0; i < count; i++) {
        double share = high > low ? (plot->places[i] - low) / (high - low) : 0.5;

        plot->places[i] = LEFT + inset + share * (RIGHT - LEFT - 2 * inset);
        for (size_t j = 0; j < i; j++)
            plot->gap = fmin(plot->gap, fabs(plot->places[i] - plot->places[j]));
    }
    return plot->gap;
}

bool chart_has_scale(const struct chart *chart)
{
    struct plot plot = {.chart = chart, .joined = true};
    double gap;

    plot.places = room_new((chart->column_count + 1) * sizeof(*plot.places));
    gap = place_on(&plot, chart->x_scale == CHART_LOGARITHMIC ? SCALE_LOGARITHMIC : SCALE_LINEAR);
    free(plot.places);
    return gap > 0 && chart->column_count > 1;
}

/* Quartiles lie between neighbours, as in R and NumPy. */
static double level_of(const struct group *group, enum level level)
{
    double rank = (0.5 + 0.25 * (int)level) * (double)(group->count - 1);
    double below = group->samples[(size_t)floor(rank)].point.value;
    double above = group->samples[(size_t)ceil(rank)].point.value;

    return isinf(above) ? above : below + (above - below) * (rank - floor(rank));
}

/* How far the medians are from straight lines, with the columns where they stand now: the squared
 * residuals of a least-squares fit to each series. */
static double bend(const struct plot *plot)
{
    const struct group *end = plot->groups + plot->group_count;
    double residuals = 0;

    for (const struct group *group = plot->groups; group < end;) {
        size_t series = group->samples->point.series;
        double n = 0, x = 0, y = 0, xx = 0, xy = 0, yy = 0;

        for (; group < end && group->samples->point.series == series; group++) {
            double place = plot->places[group->samples->point.column];
            double median = level_of(group, LEVEL_MIDDLE);

            if (isinf(median))
                continue;
            n++;
            x += place;
            y += median;
            xx += place * place;
            xy += place * median;
            yy += median * median;
        }
        if (n > 2)
            residuals += yy - y * y / n - pow(xy - x * y / n, 2) / (xx - x * x / n);
    }
    return residuals;
}

/* Values such as 4, 8, 16 suit both scales, so the medians decide: rounds grow with the logarithm
 * of the nodes, but times grow in step with the period. */
static bool fits_logarithm(struct plot *plot)
{
    double linear_gap = place_on(plot, SCALE_LINEAR);
    double linear_bend = bend(plot);
    double gap = place_on(plot, SCALE_LOGARITHMIC);

    if (gap <= linear_gap)
        return false;
    if (fmax(linear_bend, bend(plot)) > 2 * fmin(linear_bend, bend(plot)) + 1e-3)
        return bend(plot) < linear_bend;
    return linear_gap < 24 && gap > 2 * linear_gap;
}

/* Wilson's interval of 95 %, which stays honest if no run has failed, or all have. */
static double failed_percent(const struct group *group, enum level level)
{
    double z = 1.96 * (int)level;
    double count = (double)group->count;
    double failed = 0;

    for (size_t i = 0; i < group->count; i++)
        failed += group->samples[i].point.failed;
    return fmin(100, fmax(0, 100 *
                                 (failed + z * z / 2 +
                                  z * sqrt(failed * (count - failed) / count + z * z / 4)) /
                                 (count + z * z)));
}

static void include_value(struct plot *plot, double value)
{
    if (isfinite(value)) {
        plot->low = fmin(plot->low, value);
        plot->high = fmax(plot->high, value);
        plot->has_zero |= value < ZERO_BELOW;
        if (value >= ZERO_BELOW && (plot->smallest == 0 || value < plot->smallest))
            plot->smallest = value;
    }
}

static bool has_only_counts(const struct chart *chart)
{
    for (size_t i = 0; i < chart->point_count; i++)
        if (chart->points[i].value > floor(chart->points[i].value))
            return false;
    return !chart->y_unit && chart->curve_count == 0;
}

static void choose_unit(struct plot *plot)
{
    plot->unit = plot->chart->y_unit;
    plot->worth = 1;
    if (!plot->unit || strcmp(plot->unit, "ms") != 0 || plot->high < 2000)
        return;
    plot->unit = plot->high < 600000 ? "s" : "min";
    plot->worth = plot->high < 600000 ? 1000 : 60000;
}

static bool has_powers(const struct plot *plot)
{
    return plot->chart->y_scale == CHART_LOGARITHMIC;
}

static void scale_powers(struct plot *plot)
{
    plot->low =
        floor(log10(fmin(plot->smallest > 0 ? plot->smallest : 1, plot->high) / plot->worth));
    plot->high = fmax(plot->low + 1, ceil(log10(plot->high / plot->worth)));
    plot->step = ceil((plot->high - plot->low) / 10);
    plot->low = floor(plot->low / plot->step) * plot->step;
    plot->high = ceil(plot->high / plot->step) * plot->step;
}

/* A linear axis always includes zero. */
static void scale_values(struct plot *plot)
{
    const struct chart *chart = plot->chart;

    for (const struct group *group = plot->groups; group < plot->groups + plot->group_count;
         group++) {
        for (enum level level = LEVEL_LOW; level <= LEVEL_HIGH; level++)
            include_value(plot, (chart->shows_failures ? failed_percent : level_of)(group, level));
        for (size_t i = 0; i < group->count && !chart->shows_failures; i++)
            include_value(plot, group->samples[i].point.value);
    }
    for (size_t i = 0; i < chart->curve_count && plot->joined; i++)
        for (size_t j = 0; j < chart->column_count; j++)
            include_value(plot, chart->compute(chart, i, chart->columns[j].number));
    /* A curve can have any value, and the ticks must stay countable. */
    plot->low = fmax(plot->low, -1e18);
    plot->high = plot->high - plot->low < 1e-9 ? 1 : fmin(plot->high, 1e18);
    choose_unit(plot);
    if (has_powers(plot)) {
        scale_powers(plot);
        return;
    }
    plot->step = svg_round_step((plot->high - plot->low) / plot->worth / 7);
    if (has_only_counts(chart))
        plot->step = fmax(1, plot->step);
    plot->low = floor(plot->low / plot->worth / plot->step) * plot->step;
    plot->high = ceil(plot->high / plot->worth / plot->step) * plot->step;
}

static double y_of(const struct plot *plot, double value)
{
    if (isinf(value) && value > 0 && plot->never_height > 0)
        return plot->top - plot->never_height;
    if (has_powers(plot) && value < ZERO_BELOW)
        return plot->top + PLOT_HEIGHT;
    if (has_powers(plot))
        return plot->top + (PLOT_HEIGHT - plot->has_zero * NEVER_HEIGHT) *
                               (plot->high - log10(value / plot->worth)) / (plot->high - plot->low);
    return plot->top + PLOT_HEIGHT * (plot->high - value / plot->worth) / (plot->high - plot->low);
}

/* A long label gets smaller before it is cut. */
static struct svg_font fitted(struct svg_font font, const char *label)
{
    while (font.size > 10 &&
           svg_label_width((struct svg_font){font.size, .bold = font.bold}, label) > font.width_max)
        font.size--;
    return font;
}

/* Draws title and legend, and returns where they end. */
static double draw_head(const struct chart *chart, struct text *text)
{
    struct svg_font title = {16, SVG_INK, .bold = true, .width_max = RIGHT - MARGIN};
    struct svg_font subtitle = {12, SVG_SOFT, .width_max = RIGHT - MARGIN};
    struct svg_font name = {12, SVG_INK, .width_max = RIGHT - LEFT - 32};
    double x = RIGHT;
    double y = 4;

    if (chart->title)
        svg_label(text, MARGIN, y += 22, fitted(title, chart->title), chart->title);
    if (chart->subtitle)
        svg_label(text, MARGIN, y += 18, subtitle, chart->subtitle);
    for (size_t i = 0; i < chart->series_count + chart->curve_count; i++) {
        bool is_curve = i >= chart->series_count;
        const char *label = is_curve ? chart->curves[i - chart->series_count] : chart->series[i];
        double width = 32 + svg_label_width(name, label);

        if (x + width > RIGHT) {
            x = LEFT;
            y += i == 0 ? 24 : 18;
        }
        if (is_curve)
            begin_curve(text, i - chart->series_count);
        else
            begin_series_line(text, i);
        text_print(text, "M%.1f %.1fh26\"/>\n", x, y - 4);
        svg_label(text, x + 32, y, name, label);
        x += width + 18;
    }
    return y;
}

static void draw_axis_name(struct text *text, double length, const char *name, const char *unit,
                           bool logarithmic)
{
    struct text label = {};

    text_add(&label, name ? name : "");
    if (unit && *unit)
        text_print(&label, name ? " (%s)" : "%s", unit);
    if (logarithmic)
        text_add(&label, label.size > 0 ? ", logarithmic" : "logarithmic");
    text->failed |= label.failed;
    if (!label.failed && label.size > 0)
        svg_label(
            text, 0, 0,
            fitted((struct svg_font){13, SVG_INK, SVG_MIDDLE, .width_max = length}, label.data),
            label.data);
    text_clear(&label);
}

static void draw_y_tick(const struct plot *plot, double value, bool millions)
{
    double y = y_of(plot, value * plot->worth);
    char label[32];

    snprintf(label, sizeof(label), "%g%s", millions ? value / 1e6 : value, millions ? " M" : "");
    svg_line(plot->text, LEFT, y, RIGHT, y, value == 0 ? SVG_SOFT : SVG_GRID, 1);
    svg_label(plot->text, LEFT - 7, y + 4, (struct svg_font){12, SVG_SOFT, SVG_END}, label);
}

/* An axis of few powers also has ticks at 2 and 5. */
static void draw_power(const struct plot *plot, double power)
{
    draw_y_tick(plot, pow(10, power), power >= 6);
    if (power < plot->high && plot->high - plot->low <= 3) {
        draw_y_tick(plot, 2 * pow(10, power), power >= 6);
        draw_y_tick(plot, 5 * pow(10, power), power >= 6);
    }
}

static void draw_y_axis(const struct plot *plot)
{
    for (long i = lround(plot->low / plot->step); i <= lround(plot->high / plot->step); i++) {
        if (has_powers(plot))
            draw_power(plot, (double)i * plot->step);
        else
            draw_y_tick(plot, (double)i * plot->step, plot->high >= 1e6 && i != 0);
    }
    if (has_powers(plot) && plot->has_zero)
        draw_y_tick(plot, 0, false);
    if (plot->never_height > 0) {
        double y = y_of(plot, INFINITY);

        svg_line(plot->text, LEFT, y, RIGHT, y, SVG_GRID, 1);
        svg_label(plot->text, LEFT - 7, y + 4, (struct svg_font){12, SVG_FAILED, SVG_END}, "never");
    }
    text_print(plot->text, "<g transform=\"translate(22 %.1f) rotate(-90)\">\n",
               plot->top + PLOT_HEIGHT / 2.0);
    draw_axis_name(plot->text, PLOT_HEIGHT + 30, plot->chart->y_name, plot->unit, has_powers(plot));
    text_add(plot->text, "</g>\n");
}

static void draw_x_axis(const struct plot *plot)
{
    const struct chart *chart = plot->chart;
    struct svg_font font = {12, SVG_SOFT, SVG_MIDDLE, .width_max = fmax(60, plot->gap - 8)};
    double *widths = room_new((chart->column_count + 1) * sizeof(*widths)); /* 0: not drawn. */
    double y = plot->top + PLOT_HEIGHT;

    for (size_t i = 0; i < chart->column_count; i++) {
        double x = plot->places[i];

        widths[i] = svg_label_width(font, chart->columns[i].label) + 6;
        for (size_t j = 0; j < i; j++)
            if (widths[j] > 0 && fabs(x - plot->places[j]) < (widths[i] + widths[j]) / 2)
                widths[i] = 0;
        svg_line(plot->text, x, y, x, y + 5, SVG_SOFT, 1);
        if (widths[i] > 0)
            svg_label(plot->text, x, y + 19, font, chart->columns[i].label);
    }
    free(widths);
    text_print(plot->text, "<g transform=\"translate(%d %.1f)\">\n", (LEFT + RIGHT) / 2, y + 39);
    draw_axis_name(plot->text, RIGHT - LEFT, chart->x_name, chart->x_unit, plot->logarithmic);
    text_add(plot->text, "</g>\n");
}

static double level_y(const struct plot *plot, const struct group *group, enum level level)
{
    return y_of(plot, (plot->chart->shows_failures ? failed_percent : level_of)(group, level));
}

/* How much room one series has in a column. */
static double slot_width(const struct plot *plot)
{
    double series = fmax(1, (double)plot->chart->series_count);

    if (plot->joined)
        return fmin(14, fmin(plot->gap * 0.6, INSET) / series);
    return fmin(48, plot->gap * 0.75 / series);
}

static void draw_spread(const struct plot *plot, const struct group *groups, size_t count)
{
    size_t series = groups->samples->point.series;
    double half = count == 1 ? slot_width(plot) * 0.45 : 0;

    text_print(plot->text, "<path class=\"spread\" fill=\"%s\" fill-opacity=\".14\" d=\"M",
               colour_of(series));
    for (size_t i = 0; i < count; i++)
        text_print(plot->text, "%.1f %.1fh%.1fL", groups[i].x - half,
                   level_y(plot, &groups[i], LEVEL_HIGH), 2 * half);
    for (size_t i = count; i-- > 0;)
        text_print(plot->text, "%.1f %.1fh%.1f%s", groups[i].x + half,
                   level_y(plot, &groups[i], LEVEL_LOW), -2 * half, i > 0 ? "L" : "z\"/>\n");
    begin_series_line(plot->text, series);
    for (size_t i = 0; i < count; i++)
        text_print(plot->text, "%c%.1f %.1f", i > 0 ? 'L' : 'M', groups[i].x - half,
                   level_y(plot, &groups[i], LEVEL_MIDDLE));
    text_print(plot->text, "h%.1f\" class=\"median\"/>\n", 2 * half);
}

static void draw_points(const struct plot *plot, const struct group *group)
{
    for (size_t i = 0; i < group->count; i++) {
        const struct chart_point *point = &group->samples[i].point;
        /* Steps of the golden ratio keep neighbours in value apart. */
        double x = group->x + (fmod(0.5 + (double)i * 0.618034, 1) - 0.5) * slot_width(plot) * 0.7;
        double y = y_of(plot, point->value);

        if (point->failed)
            text_print(plot->text,
                       "<path class=\"failed\" d=\"M%.1f %.1fm-3-3l6 6m0-6l-6 6\" "
                       "stroke=\"%s\" stroke-width=\"1.4\"/>\n",
                       x, y, plot->chart->series_count > 1 ? colour_of(point->series) : SVG_FAILED);
        else
            text_print(plot->text,
                       "<circle class=\"run\" cx=\"%.1f\" cy=\"%.1f\" r=\"2.3\" fill=\"%s\" "
                       "fill-opacity=\".5\"/>\n",
                       x, y, colour_of(point->series));
    }
}

static void draw_share(const struct plot *plot, const struct group *group)
{
    text_print(
        plot->text, "<circle class=\"share\" cx=\"%.1f\" cy=\"%.1f\" r=\"3.5\" fill=\"%s\"/>\n",
        group->x, level_y(plot, group, LEVEL_MIDDLE), colour_of(group->samples->point.series));
}

/* The line has a gap where the curve has no value, or leaves the axis. */
static void draw_curve(const struct plot *plot, size_t curve)
{
    const struct chart *chart = plot->chart;
    double first = INFINITY;
    double last = -INFINITY;
    char command = 'M';

    for (size_t i = 0; i < chart->column_count; i++) {
        first = fmin(first, chart->columns[i].number);
        last = fmax(last, chart->columns[i].number);
    }
    begin_curve(plot->text, curve);
    for (int i = 0; i <= CURVE_STEPS; i++) {
        double share = (double)i / CURVE_STEPS;
        double number =
            plot->logarithmic ? first * pow(last / first, share) : first + (last - first) * share;
        double y = y_of(plot, chart->compute(chart, curve, number));
        bool is_inside = fabs(y - plot->top - PLOT_HEIGHT / 2.0) < PLOT_HEIGHT / 2.0 + 0.1;

        if (is_inside)
            text_print(plot->text, "%c%.1f %.1f", command,
                       LEFT + INSET + share * (RIGHT - LEFT - 2 * INSET), y);
        command = is_inside ? 'L' : 'M';
    }
    text_add(plot->text, "\" class=\"curve\"/>\n");
}

static int compare_samples(const void *left, const void *right)
{
    const struct sample *a = left;
    const struct sample *b = right;

    if (a->point.series != b->point.series)
        return a->point.series < b->point.series ? -1 : 1;
    if (a->point.column != b->point.column)
        return a->x < b->x ? -1 : 1;
    if (a->point.value != b->point.value)
        return a->point.value < b->point.value ? -1 : 1;
    return a->point.failed - b->point.failed;
}

/* Sorts the points that have a value into samples and groups. Returns the number of groups. */
static size_t gather(const struct plot *plot, struct sample *samples, struct group *groups)
{
    const struct chart *chart = plot->chart;
    double middle = (fmax(1, (double)chart->series_count) - 1) / 2;
    size_t sample_count = 0;
    size_t count = 0;

    for (size_t i = 0; i < chart->point_count; i++) {
        assert(chart->points[i].column < chart->column_count);
        if (!isnan(chart->points[i].value))
            samples[sample_count++] =
                (struct sample){chart->points[i], plot->places[chart->points[i].column]};
    }
    qsort(samples, sample_count, sizeof(*samples), compare_samples);
    for (size_t i = 0; i < sample_count; i++) {
        const struct chart_point *point = &samples[i].point;

        if (i == 0 || point->series != samples[i - 1].point.series ||
            point->column != samples[i - 1].point.column)
            groups[count++] = (struct group){
                &samples[i], 0, samples[i].x + ((double)point->series - middle) * slot_width(plot)};
        groups[count - 1].count++;
    }
    return count;
}

static void place_columns(struct plot *plot)
{
    enum chart_scale scale = plot->chart->x_scale;

    plot->joined = chart_has_scale(plot->chart);
    plot->logarithmic = plot->joined && scale == CHART_LOGARITHMIC;
    if (plot->joined && scale == CHART_FITTING) {
        place_on(plot, SCALE_LINEAR);
        plot->group_count = gather(plot, plot->samples, plot->groups);
        plot->logarithmic = fits_logarithm(plot);
    }
    place_on(plot, !plot->joined       ? SCALE_EVEN
                   : plot->logarithmic ? SCALE_LOGARITHMIC
                                       : SCALE_LINEAR);
}

static void draw_series(const struct plot *plot)
{
    const struct group *groups = plot->groups;
    size_t count = plot->group_count;

    for (size_t i = 0; i < plot->chart->curve_count && plot->joined; i++)
        draw_curve(plot, i);
    for (size_t first = 0, end = 1; first < count; first = end++) {
        while (plot->joined && end < count &&
               groups[end].samples->point.series == groups[first].samples->point.series)
            end++;
        draw_spread(plot, &groups[first], end - first);
    }
    for (size_t i = 0; i < count; i++)
        (plot->chart->shows_failures ? draw_share : draw_points)(plot, &groups[i]);
}

/* The medians leave out runs without a value, so the chart counts them. */
static void draw_notes(const struct plot *plot)
{
    const struct chart *chart = plot->chart;
    size_t *missing = room_new((chart->column_count + 1) * sizeof(*missing));
    bool any_missing = false;
    bool any_failed = false;
    char note[160];

    for (size_t i = 0; i < chart->point_count; i++) {
        if (!isnan(chart->points[i].value))
            any_failed |= chart->points[i].failed;
        else
            missing[chart->points[i].column]++;
    }
    for (size_t i = 0; i < chart->column_count; i++) {
        if (missing[i] == 0)
            continue;
        any_missing = true;
        snprintf(note, sizeof(note), "(%zu)", missing[i]);
        svg_label(plot->text, plot->places[i], plot->top - plot->never_height - 7,
                  (struct svg_font){11, SVG_FAILED, SVG_MIDDLE}, note);
    }
    free(missing);
    snprintf(note, sizeof(note), "Point: one run. Line: median. Band: first to third quartile.%s%s",
             any_failed ? " Cross: a check failed." : "",
             any_missing ? " (N): runs without a value." : "");
    svg_label(plot->text, MARGIN, plot->top + PLOT_HEIGHT + 62, (struct svg_font){11, SVG_SOFT},
              chart->shows_failures ? "Point: the share of runs in which a check failed. Band: 95 "
                                      "% confidence interval (Wilson)."
                                    : note);
}

void chart_write(const struct chart *chart, struct text *text)
{
    struct text head = {};
    struct plot plot = {.chart = chart, .text = text, .top = draw_head(chart, &head) + 24};

    plot.places = room_new((chart->column_count + 1) * sizeof(*plot.places));
    plot.samples = room_new((chart->point_count + 1) * sizeof(*plot.samples));
    plot.groups = room_new((chart->point_count + 1) * sizeof(*plot.groups));
    for (size_t i = 0; i < chart->point_count; i++)
        if (isinf(chart->points[i].value))
            plot.never_height = NEVER_HEIGHT;
    plot.top += plot.never_height;
    place_columns(&plot);
    plot.group_count = gather(&plot, plot.samples, plot.groups);
    scale_values(&plot);
    svg_begin(text, WIDTH, plot.top + PLOT_HEIGHT + 74, chart->title ? chart->title : "chart");
    text_add_bytes(text, head.data, head.size);
    text->failed |= head.failed;
    draw_y_axis(&plot);
    draw_x_axis(&plot);
    draw_series(&plot);
    draw_notes(&plot);
    svg_end(text);
    text_clear(&head);
    free(plot.groups);
    free(plot.samples);
    free(plot.places);
}
