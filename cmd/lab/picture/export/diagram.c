#include "cmd/lab/picture/export/diagram.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "cmd/lab/base/allocate.h"

constexpr int MARGIN = 14;
constexpr int HEAD_HEIGHT = 42;
constexpr int SYMBOL_WIDTH = 24;

static struct svg_font node_font(const struct diagram *diagram)
{
    return (struct svg_font){fmax(9, fmin(12.5, diagram->row_height * 0.9)), SVG_INK, SVG_END,
                             .bold = true, .width_max = 160};
}

static void lay_out(struct diagram *diagram)
{
    const struct picture *picture = diagram->picture;
    double names = 26;

    diagram->row_height = fmax(3, fmin(64, floor(520 / fmax(1, (double)picture->node_count))));
    for (size_t node = 0; node < picture->node_count; node++)
        names = fmax(names, svg_label_width(node_font(diagram), picture->nodes[node]));
    diagram->left = ceil(MARGIN + names + 8);
    diagram->right = DIAGRAM_WIDTH - MARGIN - 8;
    diagram->top = HEAD_HEIGHT;
    diagram_order_rows(diagram);
    diagram_scale(diagram);
    diagram_draw_statements(diagram);
    diagram->bottom = diagram->top + diagram->row_height * (double)picture->node_count;
    diagram->curve_top = diagram->writer->is_log ? 0 : diagram->bottom + 52;
}

/* If rows are low, only some have their name. */
static void draw_nodes(const struct diagram *diagram)
{
    struct svg_font font = node_font(diagram);
    uint32_t step = (uint32_t)ceil((font.size + 1) / diagram->row_height);

    for (uint32_t node = 0; node < diagram->picture->node_count; node++) {
        double y = diagram_y(diagram, node);
        double out = diagram_out_x(diagram, node);

        svg_line(diagram->text, diagram->left, y, out, y, SVG_RULE,
                 fmin(1.4, diagram->row_height / 18));
        if (out < diagram->right)
            text_print(diagram->text,
                       "<path d=\"M%.1f %.1fH%.1f\" stroke=\"" SVG_RULE
                       "\" stroke-dasharray=\"1.5 5\"/>\n",
                       out, y, diagram->right);
        if (diagram->rows[node] % step == 0)
            svg_label(diagram->text, diagram->left - 8, y + font.size * 0.35, font,
                      diagram->picture->nodes[node]);
    }
}

static bool has_span(const struct picture *picture, enum picture_span_kind kind)
{
    for (size_t i = 0; i < picture->span_count; i++)
        if (diagram_shows_span(picture, i, kind))
            return true;
    return false;
}

static bool has_twins(const struct causes *causes)
{
    for (size_t i = 0; i < causes->event_count; i++)
        if (causes->events[i].has_twin)
            return true;
    return false;
}

/* Draws the meaning of the symbol at x. Returns where the next symbol goes. */
static double add_legend(struct text *text, double x, double y, const char *meaning)
{
    struct svg_font font = {11, SVG_SOFT};

    svg_label(text, x + SYMBOL_WIDTH + 6, y + 4, font, meaning);
    return x + SYMBOL_WIDTH + 24 + svg_label_width(font, meaning);
}

static double explain_dot(struct text *text, double x, double y, const char *colour,
                          const char *meaning)
{
    svg_line(text, x, y, x + SYMBOL_WIDTH, y, SVG_RULE, 1.4);
    text_print(text, "<circle cx=\"%.1f\" cy=\"%.1f\" r=\"4\" fill=\"%s\"/>\n",
               x + SYMBOL_WIDTH / 2.0, y, colour);
    return add_legend(text, x, y, meaning);
}

static void draw_legend(const struct diagram *diagram, double y, bool has_arrows)
{
    struct text *text = diagram->text;
    double x = explain_dot(text, MARGIN, y, SVG_INK, "event");

    if (has_twins(&diagram->writer->causes))
        x = explain_dot(text, x, y, SVG_FAILED, "name used twice");
    if (has_arrows) {
        svg_line(text, x, y, x + SYMBOL_WIDTH - 2, y, DIAGRAM_ARROW, 1);
        diagram_draw_arrowhead(text, x + SYMBOL_WIDTH, y, 0);
        x = add_legend(text, x, y,
                       diagram->writer->is_log ? "was seen by the author of" : "delivery");
    }
    if (diagram->curve_top > 0) {
        svg_box(text, x, y - 4, SYMBOL_WIDTH, 8, DIAGRAM_BAND);
        svg_line(text, x, y, x + SYMBOL_WIDTH, y, SVG_RULE, 1.4);
        x = add_legend(text, x, y, "lacks events");
    }
    if (has_span(diagram->picture, PICTURE_DOWN) || has_span(diagram->picture, PICTURE_PAUSED)) {
        diagram_draw_hatching(text, x, y - 6, SYMBOL_WIDTH, 12);
        x = add_legend(text, x, y, "not running");
    }
    if (has_span(diagram->picture, PICTURE_SIDE)) {
        svg_line(text, x, y, x + SYMBOL_WIDTH, y, DIAGRAM_WALL, 1.5);
        x = add_legend(text, x, y, "partition");
    }
    if (has_span(diagram->picture, PICTURE_CUT)) {
        for (int dash = 0; dash < SYMBOL_WIDTH; dash += 9)
            svg_line(text, x + dash, y, x + dash + 5, y, DIAGRAM_WALL, 1);
        add_legend(text, x, y, "cut link");
    }
}

/* A second row. Returns its height. */
static double draw_more_legend(const struct diagram *diagram, double y, size_t exchanges_drawn,
                               bool has_silences)
{
    const struct picture *picture = diagram->picture;
    double x = MARGIN;
    char meaning[128] = "exchange; faint: in step; dashed: no answer";

    if (has_silences) {
        diagram_draw_triangle(diagram->text, x + SYMBOL_WIDTH / 2.0, y - 3, 4);
        x = add_legend(diagram->text, x, y, "calls a peer silent");
    }
    if (!diagram->writer->extras.has_exchanges || picture->exchange_count == 0)
        return has_silences ? 20 : 0;
    if (exchanges_drawn == 0)
        snprintf(meaning, sizeof(meaning), "the %zu exchanges are too many to draw",
                 picture->exchange_count);
    else if (exchanges_drawn < picture->exchange_count)
        snprintf(meaning, sizeof(meaning), "exchange of nodes that are not in step: %zu of %zu",
                 exchanges_drawn, picture->exchange_count);
    svg_line(diagram->text, x, y, x + SYMBOL_WIDTH, y, DIAGRAM_EXCHANGE, 1);
    add_legend(diagram->text, x, y, meaning);
    return 20;
}

static void add_facts(const struct writer *writer, size_t arrows_drawn, struct text *facts)
{
    const struct picture *picture = writer->picture;

    text_print(facts, "%zu %s%s, %zu event%s in ", picture->node_count,
               writer->is_log ? "author" : "node", picture->node_count == 1 ? "" : "s",
               picture->event_count, picture->event_count == 1 ? "" : "s");
    diagram_add_duration(facts, writer->end_ms);
    if (arrows_drawn == 0 && writer->arrow_count > 0)
        text_print(facts, "; the %zu arrows are too many to draw", writer->arrow_count);
    else if (arrows_drawn < writer->arrow_count)
        text_print(facts, "; only the %zu longest of %zu arrows are drawn", arrows_drawn,
                   writer->arrow_count);
}

static void draw_head(struct writer *writer, double height, size_t arrows_drawn)
{
    const char *title = writer->picture->title ? writer->picture->title : "events";
    struct svg_font font = {16, SVG_INK, .bold = true, .width_max = 340};
    struct text facts = {};

    add_facts(writer, arrows_drawn, &facts);
    svg_begin(&writer->text, DIAGRAM_WIDTH, height, title);
    text_print(&writer->text, "<desc>A space-time diagram: %s.</desc>\n",
               writer_string(writer, &facts));
    svg_label(&writer->text, MARGIN, 26, font, title);
    svg_label(&writer->text, MARGIN + svg_label_width(font, title) + 14, 26,
              (struct svg_font){12, SVG_SOFT}, writer_string(writer, &facts));
    text_clear(&facts);
}

/* The head needs the height, so the body is drawn first. */
void diagram_write(struct writer *writer)
{
    struct text body = {};
    struct diagram diagram = {
        .writer = writer,
        .picture = writer->picture,
        .text = &body,
        .rows = room_new((writer->picture->node_count + 1) * sizeof(*diagram.rows))};
    size_t arrows_drawn;
    size_t exchanges_drawn;
    double legend_y;

    lay_out(&diagram);
    legend_y =
        diagram.curve_top > 0 ? diagram.curve_top + DIAGRAM_CURVE_HEIGHT + 24 : diagram.bottom + 44;
    diagram_draw_time(&diagram);
    diagram_draw_partitions(&diagram);
    if (diagram.curve_top > 0)
        diagram_draw_lack(&diagram);
    draw_nodes(&diagram);
    diagram_draw_outages(&diagram);
    exchanges_drawn = writer->extras.has_exchanges ? diagram_draw_exchanges(&diagram) : 0;
    arrows_drawn = diagram_draw_arrows(&diagram);
    diagram_draw_turning_points(&diagram);
    diagram_draw_events(&diagram);
    draw_legend(&diagram, legend_y, arrows_drawn > 0);
    legend_y +=
        draw_more_legend(&diagram, legend_y + 20, exchanges_drawn, diagram_draw_silences(&diagram));
    draw_head(writer, legend_y + 18, arrows_drawn);
    text_add(&writer->text, writer_string(writer, &body));
    svg_end(&writer->text);
    text_clear(&body);
    free(diagram.rows);
}
