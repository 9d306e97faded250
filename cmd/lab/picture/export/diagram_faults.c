/* What was done to the nodes of a diagram: partitions, cuts, outages and turning points. */
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/lab/base/allocate.h"
#include "cmd/lab/picture/export/diagram.h"

/* Reads the partition whose spans start at first into ret_sides, by row. Returns where they end. */
static size_t read_sides(const struct diagram *diagram, size_t first, uint32_t *ret_sides)
{
    const struct picture_span *spans = diagram->picture->spans;
    size_t end = first;

    memset(ret_sides, 0, diagram->picture->node_count * sizeof(*ret_sides));
    for (; end < diagram->picture->span_count && spans[end].kind == PICTURE_SIDE &&
           spans[end].from_ms == spans[first].from_ms && spans[end].to_ms == spans[first].to_ms;
         end++)
        ret_sides[diagram->rows[spans[end].node]] = spans[end].other;
    return end;
}

/* The next span of a partition, from index on. */
static size_t find_partition(const struct picture *picture, size_t index)
{
    while (index < picture->span_count && picture->spans[index].kind != PICTURE_SIDE)
        index++;
    return index;
}

static double length_ms(const struct picture_span *span)
{
    return (double)(span->to_ms - span->from_ms);
}

static double measure_walls(const struct diagram *diagram, uint32_t *sides)
{
    const struct picture *picture = diagram->picture;
    double sum = 0;

    for (size_t i = 0, end; (i = find_partition(picture, i)) < picture->span_count; i = end) {
        end = read_sides(diagram, i, sides);
        for (size_t row = 1; row < picture->node_count; row++)
            sum += sides[row] != sides[row - 1] ? length_ms(&picture->spans[i]) : 0;
    }
    return sum;
}

static void order_by_number(struct diagram *diagram)
{
    for (uint32_t node = 0; node < diagram->picture->node_count; node++)
        diagram->rows[node] = node;
}

static void order_by_side(struct diagram *diagram, const uint32_t *sides)
{
    for (size_t node = 0; node < diagram->picture->node_count; node++) {
        diagram->rows[node] = 0;
        for (size_t other = 0; other < diagram->picture->node_count; other++)
            diagram->rows[node] +=
                sides[other] < sides[node] || (sides[other] == sides[node] && other < node);
    }
}

/* The sides of the longest partition stand together if that saves 40 % of the walls. */
void diagram_order_rows(struct diagram *diagram)
{
    const struct picture *picture = diagram->picture;
    size_t longest = find_partition(picture, 0);
    uint32_t *sides;
    double walls;

    order_by_number(diagram);
    if (longest == picture->span_count)
        return;
    for (size_t i = longest; i < picture->span_count; i = find_partition(picture, i + 1))
        if (length_ms(&picture->spans[i]) > length_ms(&picture->spans[longest]))
            longest = i;
    sides = room_new(picture->node_count * sizeof(*sides));
    walls = measure_walls(diagram, sides);
    read_sides(diagram, longest, sides);
    order_by_side(diagram, sides);
    if (measure_walls(diagram, sides) >= 0.6 * walls)
        order_by_number(diagram);
    free(sides);
}

static void draw_sides(const struct diagram *diagram, const struct picture_span *span,
                       const uint32_t *sides)
{
    static const char *const fills[] = {"#eaf1f7", "#f7f1e4", "#eaf4eb"};
    size_t count = diagram->picture->node_count;
    double from = diagram_x(diagram, span->from_ms);
    double to = diagram_x(diagram, span->to_ms);

    for (size_t row = 0, end = 1; row < count; row = end++) {
        double y = diagram->top + (double)row * diagram->row_height;

        while (end < count && sides[end] == sides[row])
            end++;
        if (sides[row] > 0)
            svg_box(diagram->text, from, y, to - from, (double)(end - row) * diagram->row_height,
                    fills[(sides[row] - 1) % 3]);
        if (row > 0)
            svg_line(diagram->text, from, y, to, y, DIAGRAM_WALL, 1.5);
    }
}

/* The links that a topology lacks would put a wall between all rows. */
bool diagram_shows_span(const struct picture *picture, size_t index, enum picture_span_kind kind)
{
    const struct picture_span *span = &picture->spans[index];

    return span->kind == kind &&
           (kind != PICTURE_CUT || span->from_ms > 0 || span->to_ms < picture->end_ms);
}

/* A cut is a dashed wall beside the node that has more cuts, towards the other node. */
static void draw_cuts(const struct diagram *diagram)
{
    const struct picture *picture = diagram->picture;
    uint64_t *drawn_ms = room_new((picture->node_count + 1) * sizeof(*drawn_ms)); /* By edge. */
    size_t *cuts = room_new((picture->node_count + 1) * sizeof(*cuts));

    for (size_t i = 0; i < picture->span_count; i++) {
        if (diagram_shows_span(picture, i, PICTURE_CUT)) {
            cuts[picture->spans[i].node]++;
            cuts[picture->spans[i].other]++;
        }
    }
    for (size_t i = 0; i < picture->span_count; i++) {
        const struct picture_span *span = &picture->spans[i];
        uint32_t near, far, edge;

        if (!diagram_shows_span(picture, i, PICTURE_CUT))
            continue;
        near = cuts[span->other] > cuts[span->node] ? span->other : span->node;
        far = near == span->node ? span->other : span->node;
        edge = diagram->rows[near] + (diagram->rows[far] > diagram->rows[near]);
        if (drawn_ms[edge] == span->to_ms)
            continue;
        drawn_ms[edge] = span->to_ms;
        text_print(diagram->text,
                   "<path d=\"M%.1f %.1fH%.1f\" stroke=\"" DIAGRAM_WALL
                   "\" stroke-dasharray=\"5 4\"/>\n",
                   diagram_x(diagram, span->from_ms), diagram->top + edge * diagram->row_height,
                   diagram_x(diagram, span->to_ms));
    }
    free(drawn_ms);
    free(cuts);
}

void diagram_draw_partitions(const struct diagram *diagram)
{
    const struct picture *picture = diagram->picture;
    uint32_t *sides = room_new((picture->node_count + 1) * sizeof(*sides));

    for (size_t i = 0, end; (i = find_partition(picture, i)) < picture->span_count; i = end) {
        end = read_sides(diagram, i, sides);
        draw_sides(diagram, &picture->spans[i], sides);
    }
    free(sides);
    draw_cuts(diagram);
}

/* Converters to PDF turn a pattern into pixels, so these are lines. */
void diagram_draw_hatching(struct text *text, double x, double y, double width, double height)
{
    text_add(text, "<path stroke=\"#9aa3ad\" stroke-width=\".8\" d=\"");
    for (int offset = 0; offset < width + height; offset += 5) {
        double from = fmax(0, offset - height);
        double length = fmin(width, offset) - from;

        text_print(text, "M%.1f %.1fl%.1f %.1f", x + from, y + offset - from, length, -length);
    }
    text_add(text, "\"/>\n");
    svg_line(text, x, y, x, y + height, SVG_INK, 1.2);
    svg_line(text, x + width, y, x + width, y + height, SVG_INK, 1.2);
}

void diagram_draw_outages(const struct diagram *diagram)
{
    struct svg_font font = {11, SVG_INK, .backed = true};
    double height = fmin(20, diagram->row_height * 0.8);

    for (size_t i = 0; i < diagram->picture->span_count; i++) {
        const struct picture_span *span = &diagram->picture->spans[i];
        const char *why = span->kind == PICTURE_PAUSED ? "paused" : span->text;
        double x = diagram_x(diagram, span->from_ms);
        double width = diagram_x(diagram, span->to_ms) - x;
        double y = diagram_y(diagram, span->node);

        if (span->kind != PICTURE_DOWN && span->kind != PICTURE_PAUSED)
            continue;
        diagram_draw_hatching(diagram->text, x, y - height / 2, width, height);
        if (why && diagram->row_height >= DIAGRAM_HIGH_ROW &&
            svg_label_width(font, why) + 12 < width)
            svg_label(diagram->text, x + 7, y + 4, font, why);
    }
}

/* A restore and the end of a membership get a post across the line. */
void diagram_draw_turning_points(const struct diagram *diagram)
{
    struct svg_font font = {11, DIAGRAM_TURN, .bold = true, .backed = true};
    double half = fmax(4, fmin(18, diagram->row_height * 0.4));

    for (size_t i = 0; i < diagram->picture->fault_count; i++) {
        const struct picture_fault *fault = &diagram->picture->faults[i];
        double x, y;

        if (fault->node == PICTURE_NONE ||
            !picture_statement_is(fault->what, "restored forgot left removed evicted"))
            continue;
        x = diagram_x(diagram, fault->time_ms);
        y = diagram_y(diagram, fault->node);
        font.anchor = x + 120 < DIAGRAM_WIDTH ? SVG_START : SVG_END;
        svg_line(diagram->text, x, y - half, x, y + half, DIAGRAM_TURN, 2.5);
        svg_label(diagram->text, x + (font.anchor == SVG_START ? 6 : -6),
                  y + (diagram->row_height >= 56 ? 28 : 4), font,
                  strcmp(fault->what, "forgot") == 0 ? "clock forgotten" : fault->what);
    }
}

double diagram_out_x(const struct diagram *diagram, uint32_t node)
{
    for (size_t i = 0; i < diagram->picture->mark_count; i++) {
        const struct picture_mark *mark = &diagram->picture->marks[i];

        if (mark->node == node && (mark->kind == PICTURE_LEAVE || mark->kind == PICTURE_EVICTION))
            return diagram_x(diagram, mark->time_ms);
    }
    return diagram->right;
}
