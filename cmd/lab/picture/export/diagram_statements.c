/* The labels of statements above a diagram. The rare ones get their room first. */
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "cmd/lab/picture/export/diagram.h"

constexpr int ROWS = 4;
constexpr int ROW_HEIGHT = 15;
constexpr int GAP = 10;
constexpr int VERBS_MAX = 64;
constexpr int RARE = 3;
constexpr int ROUTINE = 8;

enum rank { RANK_TELLING, RANK_RARE, RANK_OTHER, RANKS };

struct verb {
    char word[16];
    size_t count;
    bool is_named;
};

struct labels {
    struct diagram *diagram;
    double top;
    struct verb verbs[VERBS_MAX];
    bool is_taken[ROWS][DIAGRAM_WIDTH];
    double starts[DIAGRAM_WIDTH]; /* Of the line in each pixel. 0: none. */
    struct text text;
};

/* The dots of events already show what was published. */
static bool needs_label(const struct picture_mark *mark)
{
    return mark->kind == PICTURE_STATEMENT && mark->text &&
           !picture_statement_is(mark->text, "publish");
}

/* The ends of all faults have the verb "end". */
static struct verb *verb_of(struct labels *labels, const char *statement)
{
    struct verb *verb = labels->verbs;
    char word[sizeof(verb->word)];

    snprintf(word, sizeof(word), "%.*s", (int)strcspn(statement, " \t"), statement);
    while (verb < labels->verbs + VERBS_MAX - 1 && verb->count > 0 && strcmp(verb->word, word) != 0)
        verb++;
    memcpy(verb->word, word, sizeof(word));
    return verb;
}

static enum rank rank_of(const struct verb *verb)
{
    if (verb->count <= ROUTINE &&
        picture_statement_is(verb->word, "restore clone evict remove leave take-floor renew admit"))
        return RANK_TELLING;
    return verb->count <= RARE ? RANK_RARE : RANK_OTHER;
}

/* Returns the first row that has room, or ROWS. */
static int take_room(struct labels *labels, double x, double width)
{
    size_t from = (size_t)fmax(0, x);
    size_t size = (size_t)fmin(DIAGRAM_WIDTH, x + width + GAP) - from;
    int row = 0;

    while (row < ROWS && memchr(&labels->is_taken[row][from], true, size))
        row++;
    if (row < ROWS)
        memset(&labels->is_taken[row][from], true, size);
    return row;
}

/* A statement that finds no room has only a short line. So has routine, after its first label. */
static void place(struct labels *labels, const struct picture_mark *mark, struct verb *verb)
{
    struct svg_font font = {11.5, SVG_INK, .bold = rank_of(verb) == RANK_TELLING, .backed = true,
                            .width_max = 240};
    long pixel = lround(diagram_x(labels->diagram, mark->time_ms));
    bool is_routine = verb->count > ROUTINE;
    const char *label = mark->text;
    char summary[64];
    double width, x, y;
    int row = ROWS;

    if (is_routine) {
        snprintf(summary, sizeof(summary), "%s (%zu times)", verb->word, verb->count);
        label = summary;
    }
    width = svg_label_width(font, label);
    x = (double)pixel + ((double)pixel + 5 + width < DIAGRAM_WIDTH - 4 ? 5 : -5 - width);
    if (!is_routine || (!verb->is_named && strcmp(verb->word, "end") != 0))
        row = take_room(labels, x, width);
    y = labels->top + row * ROW_HEIGHT;
    if (labels->starts[pixel] == 0 || y < labels->starts[pixel])
        labels->starts[pixel] = y;
    if (row == ROWS)
        return;
    verb->is_named = true;
    svg_label(&labels->text, x, y + 10, font, label);
    labels->diagram->top = fmax(labels->diagram->top, y + ROW_HEIGHT + 7);
}

void diagram_draw_statements(struct diagram *diagram)
{
    const struct picture_mark *marks = diagram->picture->marks;
    struct labels labels = {.diagram = diagram, .top = diagram->top};

    for (size_t i = 0; i < diagram->picture->mark_count; i++)
        if (needs_label(&marks[i]))
            verb_of(&labels, marks[i].text)->count++;
    for (enum rank rank = 0; rank < RANKS; rank++)
        for (size_t i = 0; i < diagram->picture->mark_count; i++)
            if (needs_label(&marks[i]) && rank_of(verb_of(&labels, marks[i].text)) == rank)
                place(&labels, &marks[i], verb_of(&labels, marks[i].text));
    for (int pixel = 0; pixel < DIAGRAM_WIDTH; pixel++)
        if (labels.starts[pixel] > 0)
            svg_line(diagram->text, pixel, fmin(labels.starts[pixel], diagram->top - 7), pixel,
                     diagram->top, SVG_RULE, 1);
    text_add(diagram->text, writer_string(diagram->writer, &labels.text));
    text_clear(&labels.text);
}
