#include "cmd/lab/picture/export/svg.h"

#include <math.h>
#include <string.h>

#include "gossip/base/utf8.h"

void svg_begin(struct text *text, double width, double height, const char *title)
{
    text_print(text,
               "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n"
               "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"%.0f\" height=\"%.0f\" "
               "viewBox=\"0 0 %.0f %.0f\" role=\"img\" "
               "font-family=\"Helvetica, Arial, 'Liberation Sans', sans-serif\">\n<title>",
               width, height, width, height);
    svg_add_escaped(text, title);
    text_add(text, "</title>\n");
    svg_box(text, 0, 0, ceil(width), ceil(height), "#fff");
}

void svg_end(struct text *text)
{
    text_add(text, "</svg>\n");
}

/* What is safe for a terminal holds no character that XML forbids. */
static struct text printable(const char *string)
{
    struct text shown = {};

    text_add_escaped(&shown, string, strlen(string), TEXT_ESCAPE_SCRIPT);
    return shown;
}

static void add_entities(struct text *text, const struct text *shown)
{
    text->failed |= shown->failed;
    for (size_t i = 0; i < shown->size; i++) {
        if (strchr("<>&", shown->data[i]))
            text_print(text, "&#%d;", shown->data[i]);
        else
            text_add_bytes(text, &shown->data[i], 1);
    }
}

void svg_add_escaped(struct text *text, const char *string)
{
    struct text shown = printable(string);

    add_entities(text, &shown);
    text_clear(&shown);
}

/* In Helvetica, roughly, as a share of the font's size. */
static double character_width(uint32_t point)
{
    if (point > '~')
        return point >= 0x1f000 ? 1.25 : point >= 0x1100 ? 1 : 0.62;
    if (strchr("ijl'|", (int)point))
        return 0.23;
    if (strchr(" !,./:;I[\\]ft", (int)point))
        return 0.28;
    if (strchr("\"()*-`r{}", (int)point))
        return 0.34;
    if (strchr("%@MWm", (int)point))
        return 0.92;
    if (strchr("Jcksvxyz", (int)point))
        return 0.5;
    return (point >= 'A' && point <= 'Z') || point == 'w' || point == '&' ? 0.72 : 0.56;
}

/* Cuts shown to the font's limit, and returns its width. */
static double fit(struct text *shown, struct svg_font font)
{
    double width = 0;
    double cut_width = 0;
    size_t cut_size = 0;

    for (size_t i = 0; i < shown->size;) {
        uint32_t point = 0;

        i += utf8_decode((const uint8_t *)shown->data + i, shown->size - i, &point);
        /* Systems without Helvetica take DejaVu Sans, which is so much wider. */
        width += character_width(point) * font.size * (font.bold ? 1.3 : 1.16);
        if (font.width_max > 0 && width > font.width_max) {
            shown->size = cut_size;
            text_add(shown, "\u2026");
            return cut_width + font.size;
        }
        if (width + font.size <= font.width_max) {
            cut_size = i;
            cut_width = width;
        }
    }
    return width;
}

double svg_label_width(struct svg_font font, const char *string)
{
    struct text shown = printable(string);
    double width = fit(&shown, font);

    text_clear(&shown);
    return width;
}

void svg_label(struct text *text, double x, double y, struct svg_font font, const char *string)
{
    static const char *const anchors[] = {"", " text-anchor=\"middle\"", " text-anchor=\"end\""};
    static const double shares_left[] = {0, 0.5, 1};
    struct text shown = printable(string);
    double width = fit(&shown, font);

    if (font.backed)
        text_print(text,
                   "<rect x=\"%.1f\" y=\"%.1f\" width=\"%.1f\" height=\"%.1f\" rx=\"2\" "
                   "fill=\"#fff\" fill-opacity=\".85\"/>\n",
                   x - width * shares_left[font.anchor] - 2, y - font.size * 0.9, width + 4,
                   font.size * 1.15);
    text_print(text, "<text x=\"%.1f\" y=\"%.1f\" font-size=\"%.3g\" fill=\"%s\"%s%s>", x, y,
               font.size, font.colour, anchors[font.anchor],
               font.bold ? " font-weight=\"bold\"" : "");
    add_entities(text, &shown);
    text_add(text, "</text>\n");
    text_clear(&shown);
}

void svg_line(struct text *text, double x1, double y1, double x2, double y2, const char *colour,
              double width)
{
    text_print(text, "<path d=\"M%.1f %.1fL%.1f %.1f\" stroke=\"%s\" stroke-width=\"%.2g\"/>\n", x1,
               y1, x2, y2, colour, width);
}

void svg_box(struct text *text, double x, double y, double width, double height, const char *fill)
{
    text_print(text, "<rect x=\"%.1f\" y=\"%.1f\" width=\"%.1f\" height=\"%.1f\" fill=\"%s\"/>\n",
               x, y, width, height, fill);
}

double svg_round_step(double minimum)
{
    double power = pow(10, floor(log10(minimum)));
    double digit = minimum / power;

    return power * (digit <= 1 ? 1 : digit <= 2 ? 2 : digit <= 5 ? 5 : 10);
}
