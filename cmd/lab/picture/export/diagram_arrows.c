/* The arrows of a diagram. Those that would lie on each other are one, and thicker. */
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/lab/base/allocate.h"
#include "cmd/lab/picture/export/diagram.h"

constexpr int LABELS_MAX = 60;
constexpr int HEADS_MAX = 300;   /* With more, most come at once: only slow ones are drawn. */
constexpr int BUNDLES_MAX = 600; /* More are grey fog. */
constexpr int SLOW_WIDTH = 5;

struct bundle {
    long key[4]; /* Place and node of its end, and of its start. */
    const struct writer_arrow *first;
    double start; /* Where the first leaves its sender. */
    size_t count;
};

struct bundles {
    struct bundle items[BUNDLES_MAX]; /* By key. */
    size_t count;
    uint64_t *departures_ms; /* Of each arrow. */
};

static double x_of(const struct diagram *diagram, size_t delivery)
{
    return diagram_x(diagram, diagram->writer->times_ms[delivery]);
}

static double y_of(const struct diagram *diagram, size_t delivery)
{
    return diagram_y(diagram, diagram->picture->deliveries[delivery].node);
}

static long compare_keys(const struct bundle *a, const struct bundle *b)
{
    size_t i = 0;

    while (i < 3 && a->key[i] == b->key[i])
        i++;
    return a->key[i] - b->key[i];
}

/* Arrows come roughly in the order of their keys, so the search starts at the end. */
static bool add_bundle(struct bundles *bundles, const struct bundle *bundle, size_t maximum)
{
    size_t place = bundles->count;

    while (place > 0 && compare_keys(&bundles->items[place - 1], bundle) > 0)
        place--;
    if (place > 0 && compare_keys(&bundles->items[place - 1], bundle) == 0) {
        bundles->items[place - 1].count++;
        return true;
    }
    if (bundles->count == maximum)
        return false;
    memmove(bundles->items + place + 1, bundles->items + place,
            (bundles->count++ - place) * sizeof(*bundle));
    bundles->items[place] = *bundle;
    return true;
}

/* Bundles the arrows whose delay is at least so wide. Leaves none if there are more than maximum.
 */
static void gather(const struct diagram *diagram, double width, size_t maximum,
                   struct bundles *bundles)
{
    const struct picture_delivery *deliveries = diagram->picture->deliveries;

    for (size_t i = 0; i < diagram->writer->arrow_count; i++) {
        const struct writer_arrow *arrow = &diagram->writer->arrows[i];
        double from = diagram_x(diagram, bundles->departures_ms[i]);
        double to = x_of(diagram, arrow->to);
        struct bundle bundle = {{lround(to / 2), deliveries[arrow->to].node, lround(from / 2),
                                 deliveries[arrow->from].node},
                                arrow,
                                from,
                                1};

        if (to - x_of(diagram, arrow->from) >= width && !add_bundle(bundles, &bundle, maximum)) {
            bundles->count = 0;
            return;
        }
    }
}

void diagram_draw_arrowhead(struct text *text, double x, double y, double angle)
{
    text_print(text, "<path fill=\"" DIAGRAM_ARROW "\" d=\"M%.1f %.1fL%.1f %.1f %.1f %.1fz\"/>\n",
               x, y, x - 7 * cos(angle - 0.33), y - 7 * sin(angle - 0.33),
               x - 7 * cos(angle + 0.33), y - 7 * sin(angle + 0.33));
}

static void draw_bundle(const struct diagram *diagram, const struct bundle *bundle, bool has_head)
{
    double x1 = bundle->start;
    double y1 = y_of(diagram, bundle->first->from);
    double x2 = x_of(diagram, bundle->first->to);
    double y2 = y_of(diagram, bundle->first->to);
    double angle = atan2(y2 - y1, x2 - x1);
    double gap = diagram->writer->is_log ? 4 : 0; /* There it ends at the dot of an event. */

    svg_line(diagram->text, x1, y1, x2, y2, DIAGRAM_ARROW,
             fmin(2.4, 0.9 + 0.6 * log10((double)bundle->count)));
    if (has_head)
        diagram_draw_arrowhead(diagram->text, x2 - gap * cos(angle), y2 - gap * sin(angle), angle);
}

/* A delay counts from the writing of the event. */
static void draw_delays(const struct diagram *diagram, const struct bundles *bundles)
{
    const struct picture *picture = diagram->picture;
    struct svg_font font = {10.5, SVG_SOFT, .backed = true};
    double *ends = room_new((picture->node_count + 1) * sizeof(*ends));

    for (size_t i = 0; i < bundles->count; i++) {
        size_t to = bundles->items[i].first->to;
        const struct picture_delivery *delivery = &picture->deliveries[to];
        struct text label = {};
        double width, x;

        text_add(&label, "+");
        diagram_add_duration(&label, delivery->time_ms - picture->events[delivery->event].time_ms);
        if (bundles->items[i].count > 1)
            text_print(&label, " \u00d7%zu", bundles->items[i].count);
        width = svg_label_width(font, writer_string(diagram->writer, &label));
        x = fmin(x_of(diagram, to) + 4, DIAGRAM_WIDTH - 6 - width);
        if (x > ends[delivery->node]) {
            svg_label(diagram->text, x, y_of(diagram, to) + 16, font,
                      writer_string(diagram->writer, &label));
            ends[delivery->node] = x + width + 5;
        }
        text_clear(&label);
    }
    free(ends);
}

size_t diagram_draw_arrows(const struct diagram *diagram)
{
    struct bundles *bundles = room_new(sizeof(*bundles));
    size_t drawn = 0;
    double opacity;

    bundles->departures_ms = diagram_find_departures(diagram->writer);
    gather(diagram, 0, HEADS_MAX, bundles);
    if (bundles->count == 0)
        gather(diagram, SLOW_WIDTH, BUNDLES_MAX, bundles);
    opacity = fmin(0.85, 0.12 + 30 / fmax(1, (double)bundles->count));
    text_print(diagram->text,
               "<g class=\"arrows\" stroke-opacity=\"%.2f\" fill-opacity=\"%.2f\">\n", opacity,
               opacity);
    for (size_t i = 0; i < bundles->count; i++) {
        draw_bundle(diagram, &bundles->items[i], bundles->count <= HEADS_MAX);
        drawn += bundles->items[i].count;
    }
    text_add(diagram->text, "</g>\n");
    if (!diagram->writer->is_log && bundles->count <= LABELS_MAX && diagram->row_height >= 38)
        draw_delays(diagram, bundles);
    free(bundles->departures_ms);
    free(bundles);
    return drawn;
}
