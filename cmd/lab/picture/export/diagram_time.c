/* The time axis of a diagram. */
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "cmd/lab/picture/export/diagram.h"

constexpr int FOLD_WIDTH = 40;
constexpr int TICK_GAP = 48;
constexpr int TICKS_MAX = DIAGRAM_WIDTH / TICK_GAP + 1;

struct tick_unit {
    const char *name;
    double ms;
};

struct ticks {
    struct tick_unit unit;
    double places[TICKS_MAX];
    size_t count;
};

/* Returns false if there are too many. */
static bool add_moment(struct diagram *diagram, uint64_t time_ms)
{
    uint64_t *moments = diagram->moments_ms;
    size_t place = diagram->moment_count;

    while (place > 0 && moments[place - 1] > time_ms)
        place--;
    if (place > 0 && moments[place - 1] == time_ms)
        return true;
    if (diagram->moment_count == DIAGRAM_MOMENTS_MAX)
        return false;
    memmove(moments + place + 1, moments + place,
            (diagram->moment_count++ - place) * sizeof(*moments));
    moments[place] = time_ms;
    return true;
}

/* Finds the longest time in which no node is shown an event, starts or ends. */
static void find_quiet(const struct picture *picture, uint64_t *ret_from_ms, uint64_t *ret_to_ms)
{
    uint64_t last_ms = 0;

    *ret_from_ms = *ret_to_ms = 0;
    for (size_t i = 0, j = 0; last_ms < picture->end_ms;) {
        uint64_t shown_ms =
            i < picture->delivery_count ? picture->deliveries[i].time_ms : picture->end_ms;
        uint64_t time_ms;

        while (j < picture->fault_count && picture->faults[j].node == PICTURE_NONE)
            j++;
        if (j < picture->fault_count && picture->faults[j].time_ms < shown_ms) {
            time_ms = picture->faults[j++].time_ms;
        } else {
            time_ms = shown_ms;
            i++;
        }
        if (time_ms > last_ms + (*ret_to_ms - *ret_from_ms)) {
            *ret_from_ms = last_ms;
            *ret_to_ms = time_ms;
        }
        last_ms = time_ms;
    }
}

/* Gives that time a narrow strip, if it would take a third of the width. */
static bool fold(struct diagram *diagram)
{
    uint64_t end_ms = diagram->picture->end_ms;
    uint64_t from_ms, to_ms, margin_ms;
    double pace;

    find_quiet(diagram->picture, &from_ms, &to_ms);
    if (to_ms - from_ms < 1000 || to_ms - from_ms < end_ms / 3)
        return false;
    margin_ms = (end_ms - (to_ms - from_ms)) / 100 + 1;
    from_ms += margin_ms;
    to_ms -= margin_ms;
    pace = (diagram->right - diagram->left - FOLD_WIDTH) / (double)(end_ms - (to_ms - from_ms));
    memcpy(diagram->moments_ms, (uint64_t[]){0, from_ms, to_ms, end_ms}, 4 * sizeof(uint64_t));
    diagram->places[0] = diagram->left;
    diagram->places[1] = diagram->left + pace * (double)from_ms;
    diagram->places[2] = diagram->places[1] + FOLD_WIDTH;
    diagram->places[3] = diagram->right;
    diagram->moment_count = 4;
    return true;
}

/* Each of a few moments gets room, so that 20 ms can be seen beside 20 s. */
void diagram_scale(struct diagram *diagram)
{
    const struct picture *picture = diagram->picture;
    uint64_t end_ms = diagram->writer->end_ms > 0 ? diagram->writer->end_ms : 1;
    /* A log starts and ends with an event, and the last one needs room for its label. */
    double left = diagram->left + (diagram->writer->is_log ? 10 : 0);
    bool are_few = add_moment(diagram, 0) && add_moment(diagram, end_ms);
    double width;
    double sum = 0;

    for (size_t i = 0; i < picture->mark_count && are_few; i++)
        if (picture->marks[i].kind == PICTURE_STATEMENT)
            are_few = add_moment(diagram, picture->marks[i].time_ms);
    for (size_t i = 0; i < picture->delivery_count && are_few; i++)
        are_few = add_moment(diagram, diagram->writer->times_ms[i]);
    diagram->is_folded = !are_few && !diagram->writer->is_log && fold(diagram);
    if (diagram->is_folded)
        return;
    if (!are_few) {
        diagram->moments_ms[1] = end_ms;
        diagram->moment_count = 2;
    }
    width = diagram->right - left - (diagram->writer->is_log && are_few ? 130 : 0);
    for (size_t i = 1; i < diagram->moment_count; i++) {
        sum += 2 + log1p((double)(diagram->moments_ms[i] - diagram->moments_ms[i - 1]) / 4);
        diagram->places[i] = sum;
    }
    for (size_t i = 0; i < diagram->moment_count; i++)
        diagram->places[i] =
            left + width * (0.75 * diagram->places[i] / sum +
                            0.25 * (double)diagram->moments_ms[i] / (double)end_ms);
}

double diagram_x(const struct diagram *diagram, uint64_t time_ms)
{
    const uint64_t *moments = diagram->moments_ms;
    size_t i = 1;

    while (i + 1 < diagram->moment_count && moments[i] < time_ms)
        i++;
    return diagram->places[i - 1] + (diagram->places[i] - diagram->places[i - 1]) *
                                        (double)(time_ms - moments[i - 1]) /
                                        (double)(moments[i] - moments[i - 1]);
}

static struct tick_unit unit_for(uint64_t duration_ms)
{
    if (duration_ms < 1000)
        return (struct tick_unit){"ms", 1};
    if (duration_ms < 1000000)
        return (struct tick_unit){"s", 1000};
    if (duration_ms < UINT64_C(5) * 3600000)
        return (struct tick_unit){"min", 60000};
    return duration_ms < UINT64_C(5) * 86400000 ? (struct tick_unit){"h", 3600000}
                                                : (struct tick_unit){"days", 86400000};
}

void diagram_add_duration(struct text *part, uint64_t duration_ms)
{
    struct tick_unit unit = unit_for(duration_ms);
    double amount = (double)duration_ms / unit.ms;

    text_print(part, amount < 100 ? "%.3g %s" : "%.0f %s", amount, unit.name);
}

/* Draws a tick unless another one is near. */
static void try_tick(const struct diagram *diagram, struct ticks *ticks, uint64_t time_ms)
{
    double x = diagram_x(diagram, time_ms);
    char label[32];

    for (size_t i = 0; i < ticks->count; i++)
        if (fabs(ticks->places[i] - x) < TICK_GAP)
            return;
    if (ticks->count == TICKS_MAX)
        return;
    ticks->places[ticks->count++] = x;
    snprintf(label, sizeof(label), "%g", (double)time_ms / ticks->unit.ms);
    svg_line(diagram->text, x, diagram->top, x, diagram->bottom + 4, SVG_GRID, 1);
    if (diagram->curve_top > 0)
        svg_line(diagram->text, x, diagram->curve_top, x, diagram->curve_top + DIAGRAM_CURVE_HEIGHT,
                 SVG_GRID, 1);
    svg_label(diagram->text, x, diagram->bottom + 17, (struct svg_font){11, SVG_SOFT, SVG_MIDDLE},
              label);
}

/* Statements get ticks first, then round times near the moments, the roundest first. */
static void tick_stretched(const struct diagram *diagram, struct ticks *ticks)
{
    const struct picture *picture = diagram->picture;
    double power_ms =
        ticks->unit.ms * pow(10, floor(log10((double)diagram->writer->end_ms / ticks->unit.ms)));

    try_tick(diagram, ticks, 0);
    for (size_t i = 0; i < picture->mark_count; i++)
        if (picture->marks[i].kind == PICTURE_STATEMENT)
            try_tick(diagram, ticks, picture->marks[i].time_ms);
    for (int digits = 0; digits < 5; digits++) {
        uint64_t step_ms = (uint64_t)fmax(1, round(power_ms / pow(10, digits)));

        for (size_t i = 0; i < diagram->moment_count; i++)
            try_tick(diagram, ticks, diagram->moments_ms[i] / step_ms * step_ms);
    }
}

/* How much of the run is outside the fold. */
static uint64_t busy_ms(const struct diagram *diagram)
{
    return diagram->writer->end_ms -
           (diagram->is_folded ? diagram->moments_ms[2] - diagram->moments_ms[1] : 0);
}

static void tick_evenly(const struct diagram *diagram, struct ticks *ticks)
{
    double step = svg_round_step(fmax(1, (double)busy_ms(diagram)) / ticks->unit.ms / 12);
    uint64_t step_ms = (uint64_t)fmax(1, round(step * ticks->unit.ms));

    for (size_t i = 0; i < diagram->moment_count; i += 2)
        for (uint64_t j = (diagram->moments_ms[i] + step_ms - 1) / step_ms;
             j * step_ms <= diagram->moments_ms[i + 1] && j * step_ms <= diagram->writer->end_ms;
             j++)
            try_tick(diagram, ticks, j * step_ms);
}

void diagram_draw_time(const struct diagram *diagram)
{
    struct ticks ticks = {unit_for(diagram->is_folded
                                       ? (uint64_t)fmax(1000, (double)busy_ms(diagram))
                                       : diagram->writer->end_ms)};
    struct text name = {};

    text_print(&name, "time (%s)", ticks.unit.name);
    if (diagram->writer->is_log && diagram->picture->event_count > 0) {
        text_add(&name, " since ");
        text_add_time(&name, diagram->writer->origin_ms);
    }
    if (diagram->is_folded) {
        text_add(&name, "; the grey strip is ");
        diagram_add_duration(&name, diagram->writer->end_ms - busy_ms(diagram));
        text_add(&name, " without an event");
        svg_box(diagram->text, diagram->places[1], diagram->top, FOLD_WIDTH,
                diagram->bottom - diagram->top, SVG_GRID);
        tick_evenly(diagram, &ticks);
    } else if (diagram->moment_count > 2) {
        text_add(&name, ", stretched where things happen");
        tick_stretched(diagram, &ticks);
    } else {
        tick_evenly(diagram, &ticks);
    }
    svg_label(diagram->text, diagram->right, diagram->bottom + 33,
              (struct svg_font){11, SVG_SOFT, SVG_END}, writer_string(diagram->writer, &name));
    text_clear(&name);
}
