/* The exchanges of a diagram, and the peers that nodes call silent. */
#include <math.h>
#include <string.h>

#include "cmd/lab/picture/export/diagram.h"

constexpr int EXCHANGES_MAX = 1500; /* More are fog. */

/* A line to the peer, which ends in a dot if an answer came. */
static void draw_exchange(const struct diagram *diagram, const struct picture_exchange *exchange)
{
    double x = diagram_x(diagram, exchange->time_ms + exchange->took_ms / 2);
    double y = diagram_y(diagram, exchange->peer);

    text_print(diagram->text, "<path d=\"M%.1f %.1fL%.1f %.1f%s\" stroke-opacity=\"%s\"%s/>\n",
               diagram_x(diagram, exchange->time_ms), diagram_y(diagram, exchange->node), x, y,
               exchange->answer == PICTURE_UNANSWERED ? "" : "m-1.5 0a1.5 1.5 0 1 0 0-.1",
               exchange->answer == PICTURE_DIFFERENT ? ".9" : ".3",
               exchange->answer == PICTURE_UNANSWERED ? " stroke-dasharray=\"2 3\"" : "");
}

size_t diagram_draw_exchanges(const struct diagram *diagram)
{
    const struct picture *picture = diagram->picture;
    bool are_few = picture->exchange_count <= EXCHANGES_MAX;
    size_t count = 0;

    for (size_t i = 0; i < picture->exchange_count; i++)
        count += are_few || picture->exchanges[i].answer == PICTURE_DIFFERENT;
    if (count > EXCHANGES_MAX)
        return 0;
    text_add(diagram->text, "<g class=\"exchanges\" fill=\"none\" stroke=\"" DIAGRAM_EXCHANGE
                            "\" stroke-width=\".8\">\n");
    for (size_t i = 0; i < picture->exchange_count; i++)
        if (are_few || picture->exchanges[i].answer == PICTURE_DIFFERENT)
            draw_exchange(diagram, &picture->exchanges[i]);
    text_add(diagram->text, "</g>\n");
    return count;
}

void diagram_draw_triangle(struct text *text, double x, double y, double size)
{
    text_print(text, "<path fill=\"#b07d00\" d=\"M%.1f %.1fl%.1f %.1fh%.1fz\"/>\n", x, y, size,
               1.6 * size, -2 * size);
}

/* Those of one node that would lie on each other are one. */
bool diagram_draw_silences(const struct diagram *diagram)
{
    const struct picture *picture = diagram->picture;
    double size = fmin(4, diagram->row_height / 4);
    struct counts ends = {}; /* By node: where its last one ends. */
    bool is_any = false;

    for (size_t i = 0; i < picture->fault_count; i++) {
        const struct picture_fault *fault = &picture->faults[i];
        double x = diagram_x(diagram, fault->time_ms);

        if (strcmp(fault->what, "silent") != 0 || x < (double)counts_get(&ends, fault->node))
            continue;
        diagram_draw_triangle(diagram->text, x, diagram_y(diagram, fault->node) + size / 2, size);
        counts_set(&ends, fault->node, (uint64_t)(x + size + 1));
        is_any = true;
    }
    counts_clear(&ends);
    return is_any;
}
