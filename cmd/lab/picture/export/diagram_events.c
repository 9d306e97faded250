/* The events of a diagram: dots with labels, or strokes if they are many. */
#include <inttypes.h>
#include <math.h>
#include <stdlib.h>

#include "cmd/lab/base/allocate.h"
#include "cmd/lab/picture/export/diagram.h"

/* A diagram within these limits shows the clock of each event. */
constexpr int CLOCK_EVENTS = 30;
constexpr int CLOCK_AUTHORS = 6;
constexpr int CLOCK_ROW_HEIGHT = 60;
constexpr int CLOCK_ROWS = 2;

/* Events of one node within a pixel. */
struct spot {
    uint32_t node;
    uint32_t first, last;
    size_t count;
    double x;
    double room; /* Up to the node's next spot. */
    bool has_twin;
};

struct spots {
    struct spot *items;
    size_t count, capacity;
};

static const struct svg_font name_font = {11.5, SVG_INK, .bold = true, .backed = true};

static void gather(const struct diagram *diagram, struct spots *spots)
{
    const struct picture *picture = diagram->picture;
    size_t *latest = room_new((picture->node_count + 1) * sizeof(*latest)); /* From 1. */

    for (size_t i = 0; i < picture->delivery_count; i++) {
        const struct picture_delivery *delivery = &picture->deliveries[i];
        struct spot *spot =
            latest[delivery->node] ? &spots->items[latest[delivery->node] - 1] : nullptr;
        double x;

        if (!delivery->is_own)
            continue;
        x = diagram_x(diagram, diagram->writer->times_ms[i]);
        if (!spot || x - spot->x >= 1) {
            if (spot)
                spot->room = x - spot->x;
            spot = ROOM_ADD(spots->items, spots->count, spots->capacity);
            *spot =
                (struct spot){delivery->node, delivery->event, .x = x, .room = DIAGRAM_WIDTH - x};
            latest[delivery->node] = spots->count;
        }
        spot->last = delivery->event;
        spot->count++;
        spot->has_twin |= diagram->writer->causes.events[delivery->event].has_twin;
    }
    free(latest);
}

/* "n1:3", or the first and the last. The colour tells twins, so their hashes are not needed. */
static const char *name_of(const struct diagram *diagram, const struct spot *spot,
                           struct text *name)
{
    const struct picture *picture = diagram->picture;
    const struct picture_event *first = &picture->events[spot->first];
    const struct picture_event *last = &picture->events[spot->last];

    name->size = 0;
    text_print(name, "%s:%" PRIu64, picture->authors[first->author].name, first->seq);
    if (last->author != first->author)
        text_print(name, "\u2026%s:%" PRIu64, picture->authors[last->author].name, last->seq);
    else if (spot->count > 1)
        text_print(name, "\u2026%" PRIu64, last->seq);
    return writer_string(diagram->writer, name);
}

static const char *caption_of(const struct diagram *diagram, const struct spot *spot,
                              struct text *caption)
{
    caption->size = 0;
    if (spot->count == 1)
        writer_add_caption(diagram->writer, spot->first, 120, caption);
    return writer_string(diagram->writer, caption);
}

static void draw_dot(const struct diagram *diagram, const struct spot *spot, double radius)
{
    struct text part = {};

    text_print(diagram->text,
               "<circle class=\"event\" cx=\"%.1f\" cy=\"%.1f\" r=\"%.1f\" fill=\"%s\"><title>",
               spot->x, diagram_y(diagram, spot->node), radius,
               spot->has_twin ? SVG_FAILED : SVG_INK);
    svg_add_escaped(diagram->text, name_of(diagram, spot, &part));
    text_add(diagram->text, " ");
    svg_add_escaped(diagram->text, caption_of(diagram, spot, &part));
    text_add(diagram->text, "</title></circle>\n");
    text_clear(&part);
}

static void draw_strokes(const struct diagram *diagram, const struct spots *spots, bool of_twins)
{
    text_print(diagram->text, "<path stroke=\"%s\" stroke-width=\".7\" d=\"M0 0",
               of_twins ? SVG_FAILED : SVG_SOFT);
    for (size_t i = 0; i < spots->count; i++) {
        const struct spot *spot = &spots->items[i];
        double half =
            fmin(0.4, 0.16 + 0.05 * log2((double)spot->count)) * fmin(30, diagram->row_height);

        if (spot->has_twin == of_twins)
            text_print(diagram->text, "M%.1f %.1fv%.1f", spot->x,
                       diagram_y(diagram, spot->node) - half, 2 * half);
    }
    text_add(diagram->text, "\"/>\n");
}

/* Returns false if the name does not fit. *end is where the last label of the node ends. */
static bool draw_label(const struct diagram *diagram, const struct spot *spot, double *end,
                       struct text *text)
{
    struct text part = {};
    double y = diagram_y(diagram, spot->node) - 9;
    double width = svg_label_width(name_font, name_of(diagram, spot, &part));
    struct svg_font font = {11.5, SVG_SOFT, .backed = true,
                            .width_max = fmin(spot->room - width - 20, 260)};
    bool fits_right = width + 7 <= spot->room;
    double x = fits_right ? spot->x + 6 : spot->x - 4 - width;
    bool fits = fits_right || x > fmax(*end + 12, diagram->left);

    if (fits)
        svg_label(text, x, y, name_font, writer_string(diagram->writer, &part));
    *end = fmax(spot->x, x + width);
    if (font.width_max >= 30 && *caption_of(diagram, spot, &part)) {
        svg_label(text, *end + 4, y, font, part.data);
        *end += 4 + svg_label_width(font, part.data);
    }
    text_clear(&part);
    return fits;
}

/* A few names here and there say nothing. */
static void draw_labels(const struct diagram *diagram, const struct spots *spots)
{
    double *ends = room_new((diagram->picture->node_count + 1) * sizeof(*ends));
    struct text labels = {};
    size_t count = 0;

    for (size_t i = 0; i < spots->count; i++)
        count += draw_label(diagram, &spots->items[i], &ends[spots->items[i].node], &labels);
    if (3 * count >= spots->count)
        text_add(diagram->text, writer_string(diagram->writer, &labels));
    text_clear(&labels);
    free(ends);
}

/* Each clock stands above its name, in the first row that has room. */
static void draw_clocks(const struct diagram *diagram, const struct spots *spots)
{
    const struct svg_font font = {10.5, SVG_SOFT, .backed = true};
    double (*ends)[CLOCK_ROWS] = room_new((diagram->picture->node_count + 1) * sizeof(*ends));
    struct text clock = {};

    for (const struct spot *spot = spots->items; spot < spots->items + spots->count; spot++) {
        size_t row = 0;
        double width;
        double x;

        clock.size = 0;
        writer_add_clock(diagram->writer, &diagram->picture->events[spot->last].clock, &clock);
        width = svg_label_width(font, writer_string(diagram->writer, &clock));
        x = fmin(spot->x + 6, DIAGRAM_WIDTH - 4 - width);
        while (row < CLOCK_ROWS && ends[spot->node][row] > x)
            row++;
        if (row == CLOCK_ROWS)
            continue;
        svg_label(diagram->text, x, diagram_y(diagram, spot->node) - 22 - 12 * (double)row, font,
                  writer_string(diagram->writer, &clock));
        ends[spot->node][row] = x + width + 6;
    }
    text_clear(&clock);
    free(ends);
}

void diagram_draw_events(const struct diagram *diagram)
{
    double length = (diagram->right - diagram->left) * (double)diagram->picture->node_count;
    struct spots spots = {};
    double radius;

    gather(diagram, &spots);
    radius = fmin(fmin(4.5, 1.4 + diagram->row_height * 0.07),
                  length / fmax(1, (double)spots.count) / 8);
    if (radius < 1.3) {
        draw_strokes(diagram, &spots, false);
        draw_strokes(diagram, &spots, true);
    } else {
        if (diagram->row_height >= DIAGRAM_HIGH_ROW)
            draw_labels(diagram, &spots);
        if (diagram->row_height >= CLOCK_ROW_HEIGHT && spots.count > 0 &&
            diagram->picture->event_count <= CLOCK_EVENTS &&
            diagram->picture->author_count <= CLOCK_AUTHORS)
            draw_clocks(diagram, &spots);
        for (size_t i = 0; i < spots.count; i++)
            draw_dot(diagram, &spots.items[i], radius);
    }
    free(spots.items);
}
