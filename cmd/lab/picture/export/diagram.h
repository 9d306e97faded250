/*
 * The space-time diagram as SVG: time runs to the right, and each node has a line. It follows the
 * page of a run, but its size does not grow with the number of events.
 */
#ifndef CMD_PICTURE_EXPORT_DIAGRAM_H
#define CMD_PICTURE_EXPORT_DIAGRAM_H

#include "cmd/lab/picture/export/svg.h"
#include "cmd/lab/picture/export/writer.h"

#define DIAGRAM_ARROW    "#6f7b88"
#define DIAGRAM_BAND     "#e6d7f3"
#define DIAGRAM_EXCHANGE "#0a7570"
#define DIAGRAM_TURN     "#c2500a"
#define DIAGRAM_WALL     "#b0186b"

constexpr int DIAGRAM_WIDTH = 900;
constexpr int DIAGRAM_MOMENTS_MAX = 120; /* With more, time is even. */
constexpr int DIAGRAM_CURVE_HEIGHT = 76;
constexpr int DIAGRAM_HIGH_ROW = 26; /* From here on, a row has room for labels. */

struct diagram {
    struct writer *writer;
    const struct picture *picture;
    struct text *text;
    double left, right, top, bottom; /* Around the lines of the nodes. */
    double row_height;
    double curve_top; /* 0: there is no curve. */
    uint32_t *rows;   /* Of each node. */
    /* Time is even between two moments. */
    uint64_t moments_ms[DIAGRAM_MOMENTS_MAX];
    double places[DIAGRAM_MOMENTS_MAX];
    size_t moment_count;
    bool is_folded; /* There are four moments, and nothing happens between the middle two. */
};

static inline double diagram_y(const struct diagram *diagram, uint32_t node)
{
    return diagram->top + (diagram->rows[node] + 0.5) * diagram->row_height;
}

/* diagram_time.c. diagram_scale() needs left and right. */
void diagram_scale(struct diagram *diagram);
double diagram_x(const struct diagram *diagram, uint64_t time_ms);
void diagram_draw_time(const struct diagram *diagram);
void diagram_add_duration(struct text *part, uint64_t duration_ms);

/* diagram_statements.c. They stand above top, which this moves down. */
void diagram_draw_statements(struct diagram *diagram);

/* diagram_faults.c. diagram_out_x() is where node stops being a member, or else right. */
bool diagram_shows_span(const struct picture *picture, size_t index, enum picture_span_kind kind);
void diagram_order_rows(struct diagram *diagram);
double diagram_out_x(const struct diagram *diagram, uint32_t node);
void diagram_draw_turning_points(const struct diagram *diagram);
void diagram_draw_partitions(const struct diagram *diagram);
void diagram_draw_outages(const struct diagram *diagram);
void diagram_draw_hatching(struct text *text, double x, double y, double width, double height);

/* diagram_lack.c */
void diagram_draw_lack(const struct diagram *diagram);

/* diagram_departures.c. When each of the writer's arrows starts; the caller frees the list. */
uint64_t *diagram_find_departures(const struct writer *writer);

/* diagram_arrows.c. Returns how many of the writer's arrows it has drawn. */
size_t diagram_draw_arrows(const struct diagram *diagram);
void diagram_draw_arrowhead(struct text *text, double x, double y, double angle);

/* diagram_exchanges.c. The first returns how many it has drawn, the second whether there is any. */
size_t diagram_draw_exchanges(const struct diagram *diagram);
bool diagram_draw_silences(const struct diagram *diagram);
void diagram_draw_triangle(struct text *text, double x, double y, double size);

/* diagram_events.c */
void diagram_draw_events(const struct diagram *diagram);

#endif
