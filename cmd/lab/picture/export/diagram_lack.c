/* What the nodes of a diagram lack: their lines swell or darken, and a curve counts it. */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "cmd/lab/base/allocate.h"
#include "cmd/lab/picture/export/diagram.h"
#include "cmd/lab/picture/export/lack.h"

#define LACK "#8e3ccb"

constexpr int SHADES = 16;

struct profile {
    double means[DIAGRAM_WIDTH]; /* Within each pixel. */
    double x;                    /* From here on the node lacks ... */
    double count;                /* ... so many. */
};

struct profiles {
    const struct diagram *diagram;
    struct profile *nodes;
    int first, end; /* Pixels. */
    double most;
};

static void note_change(void *context, uint32_t node, uint64_t time_ms, uint64_t count)
{
    struct profiles *profiles = context;
    struct profile *profile = &profiles->nodes[node];
    double x = diagram_x(profiles->diagram, time_ms);

    for (int pixel = (int)profile->x; pixel < x; pixel++) {
        profile->means[pixel] += profile->count * (fmin(x, pixel + 1) - fmax(profile->x, pixel));
        profiles->most = fmax(profiles->most, ceil(profile->means[pixel] - 0.001));
    }
    profile->x = x;
    profile->count = (double)count;
}

/* Adds a line that is height above y for the most, and at least minimum for one event. */
static void add_outline(const struct profiles *profiles, uint32_t node, double y, double height,
                        double minimum)
{
    struct text *text = profiles->diagram->text;
    int drawn = profiles->first;
    double last = y;

    text_print(text, "M%d %.1f", drawn, y);
    for (int pixel = profiles->first; pixel < profiles->end; pixel++) {
        double mean = profiles->nodes[node].means[pixel];
        double next =
            y -
            copysign(fmax(minimum * fmin(1, mean), fabs(height) * mean / profiles->most), height);

        if (fabs(next - last) < 0.3 && (mean > 0 || next == last))
            continue;
        if (drawn < pixel - 1)
            text_print(text, "H%d", pixel - 1);
        text_print(text, "L%d %.1f", pixel, next);
        drawn = pixel;
        last = next;
    }
    text_print(text, "H%d", profiles->end);
}

static void draw_swelling(const struct profiles *profiles, uint32_t node)
{
    const struct diagram *diagram = profiles->diagram;
    double height = fmin(fmin(diagram->row_height * 0.42, 14), 3 + 2 * profiles->most);
    double y = diagram_y(diagram, node);

    text_add(diagram->text, "<path fill=\"" DIAGRAM_BAND "\" d=\"");
    for (int side = -1; side <= 1; side += 2) {
        add_outline(profiles, node, y, side * height, 2.5);
        text_print(diagram->text, "V%.1fz", y);
    }
    text_add(diagram->text, "\"/>\n");
}

/* Each shade is a layer over the lighter ones. Boxes side by side would show seams. */
static void draw_shading(const struct profiles *profiles, uint32_t node)
{
    const struct diagram *diagram = profiles->diagram;
    const double *means = profiles->nodes[node].means;

    for (int shade = 0; shade < SHADES; shade++) {
        double minimum = (shade + 0.5) * profiles->most / SHADES;
        bool has_begun = false;

        for (int pixel = profiles->first, end; pixel < profiles->end; pixel = end + 1) {
            for (end = pixel; end < profiles->end && means[end] >= minimum;)
                end++;
            if (end == pixel)
                continue;
            if (!has_begun)
                text_print(diagram->text,
                           "<path stroke=\"" LACK
                           "\" stroke-opacity=\".06\" stroke-width=\"%.1f\" d=\"",
                           diagram->row_height * 0.9);
            has_begun = true;
            text_print(diagram->text, "M%d %.1fH%d", pixel, diagram_y(diagram, node), end);
        }
        if (has_begun)
            text_add(diagram->text, "\"/>\n");
    }
}

static void draw_curves(const struct profiles *profiles)
{
    const struct diagram *diagram = profiles->diagram;
    struct svg_font font = {11, SVG_SOFT, SVG_END};
    double bottom = diagram->curve_top + DIAGRAM_CURVE_HEIGHT;
    char most[32];

    for (uint32_t node = 0; node < diagram->picture->node_count; node++) {
        text_print(diagram->text,
                   "<path fill=\"none\" stroke=\"" LACK
                   "\" stroke-opacity=\"%g\" stroke-linejoin=\"round\" d=\"",
                   diagram->picture->node_count > 12 ? 0.3 : 0.65);
        add_outline(profiles, node, bottom, DIAGRAM_CURVE_HEIGHT, 0);
        text_add(diagram->text, "\"/>\n");
    }
    snprintf(most, sizeof(most), "%.0f", profiles->most);
    svg_label(diagram->text, diagram->left - 8, diagram->curve_top + 4, font, most);
    svg_label(diagram->text, diagram->left - 8, bottom + 4, font, "0");
    svg_label(diagram->text, diagram->left, diagram->curve_top - 8, (struct svg_font){11, LACK},
              "events that each node lacks");
}

void diagram_draw_lack(const struct diagram *diagram)
{
    size_t count = diagram->picture->node_count;
    struct profiles profiles = {diagram, room_new((count + 1) * sizeof(*profiles.nodes)),
                                (int)diagram->left, (int)diagram->right, 1};

    lack_follow(diagram->picture, note_change, &profiles);
    for (uint32_t node = 0; node < count; node++)
        note_change(&profiles, node, diagram->writer->end_ms, 0);
    for (uint32_t node = 0; node < count; node++) {
        if (diagram->row_height >= 20)
            draw_swelling(&profiles, node);
        else
            draw_shading(&profiles, node);
    }
    draw_curves(&profiles);
    free(profiles.nodes);
}
