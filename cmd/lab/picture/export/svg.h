/*
 * What all SVG figures share: frame, colours, lines and labels. They use plain SVG 1.1 without
 * style sheets, so that converters to PDF show what a browser shows.
 */
#ifndef CMD_PICTURE_EXPORT_SVG_H
#define CMD_PICTURE_EXPORT_SVG_H

#include "cmd/base/text.h"

#define SVG_INK    "#1c2126"
#define SVG_SOFT   "#646d77"
#define SVG_RULE   "#aab2bb"
#define SVG_GRID   "#e9ecef"
#define SVG_OK     "#1a7f37"
#define SVG_FAILED "#cf222e"

enum svg_anchor { SVG_START, SVG_MIDDLE, SVG_END };

struct svg_font {
    double size;
    const char *colour;
    enum svg_anchor anchor;
    bool bold;
    bool backed;      /* On a white patch, which hides the lines behind it. */
    double width_max; /* A wider label is cut and ends in an ellipsis. 0: no limit. */
};

/* Screen readers read title. */
void svg_begin(struct text *text, double width, double height, const char *title);
void svg_end(struct text *text);

/* Adds a string of any origin as the text of an element, escaped like TEXT_ESCAPE_SCRIPT. */
void svg_add_escaped(struct text *text, const char *string);

/* Draws a string of any origin with its baseline at y. */
void svg_label(struct text *text, double x, double y, struct svg_font font, const char *string);

/* Estimates the width of that label. */
double svg_label_width(struct svg_font font, const char *string);

void svg_line(struct text *text, double x1, double y1, double x2, double y2, const char *colour,
              double width);
void svg_box(struct text *text, double x, double y, double width, double height, const char *fill);

/* For ticks: the smallest of 1, 2 or 5 times a power of ten that is at least minimum (above 0). */
double svg_round_step(double minimum);

#endif
