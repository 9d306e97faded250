/* The time axis of a diagram. */
#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "cmd/picture/export/diagram.h"

enum { TICK_GAP = 48, TICKS_MAX = DIAGRAM_WIDTH / TICK_GAP + 1 };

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

static void tick_evenly(const struct diagram *diagram, struct ticks *ticks)
{
    double step = svg_round_step((double)diagram->moments_ms[1] / ticks->unit.ms / 12);
    uint64_t step_ms = (uint64_t)fmax(1, round(step * ticks->unit.ms));

    for (uint64_t i = 0; i <= diagram->writer->end_ms / step_ms; i++)
        try_tick(diagram, ticks, i * step_ms);
}

void diagram_draw_time(const struct diagram *diagram)
{
    struct ticks ticks = {unit_for(diagram->writer->end_ms)};
    struct text name = {0};

    text_print(&name, "time (%s)", ticks.unit.name);
    if (diagram->writer->is_log && diagram->picture->event_count > 0) {
        text_add(&name, " since ");
        text_add_time(&name, diagram->writer->origin_ms);
    }
    if (diagram->moment_count > 2) {
        text_add(&name, ", stretched where things happen");
        tick_stretched(diagram, &ticks);
    } else {
        tick_evenly(diagram, &ticks);
    }
    svg_label(diagram->text, diagram->right, diagram->bottom + 33,
              (struct svg_font){11, SVG_SOFT, SVG_END}, writer_string(diagram->writer, &name));
    text_clear(&name);
}
