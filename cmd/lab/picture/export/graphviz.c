/* The causal graph in DOT, the language of Graphviz. */
#include <inttypes.h>

#include "cmd/lab/picture/export/writer.h"

constexpr int LABEL_MAX = 40;

/* Adds part inside of quotes, and clears it. Graphviz also reads entities there. */
static void move_quoted(struct writer *writer, struct text *part)
{
    for (const char *next = writer_string(writer, part); *next; next++) {
        if (*next == '"' || *next == '\\')
            text_add(&writer->text, "\\");
        text_add_bytes(&writer->text, next, 1);
        if (*next == '&')
            text_add(&writer->text, "amp;");
    }
    text_clear(part);
}

static void add_name(struct writer *writer, const char *before, uint32_t event, const char *after)
{
    struct text name = {};

    writer_add_name(writer, event, &name);
    text_add(&writer->text, before);
    move_quoted(writer, &name);
    text_add(&writer->text, after);
}

static void add_event(struct writer *writer, uint32_t number)
{
    static const char *const fills[] = {"#eaf1f7", "#f7f1e4", "#eaf4eb",
                                        "#f3ebfa", "#fbebf0", "#f0f1f3"};
    const struct picture_event *event = &writer->picture->events[number];
    const struct caused *caused = &writer->causes.events[number];
    struct text caption = {};

    add_name(writer, "  \"", number, "\" [label=\"\\N\\n");
    writer_add_caption(writer, number, LABEL_MAX, &caption);
    move_quoted(writer, &caption);
    /* Graphviz tries to keep a group on one straight line. */
    text_print(&writer->text, "\", group=%" PRIu32 ", fillcolor=\"%s\"%s];\n", caused->branch,
               fills[event->node % (sizeof(fills) / sizeof(fills[0]))],
               caused->has_twin ? ", color=\"#cf222e\"" : "");
    for (size_t i = caused->first; i < caused->end; i++) {
        add_name(writer, "  \"", writer->causes.direct[i], "\" -> ");
        add_name(writer, "\"", number, "\";\n");
    }
    if (event->is_reissue && event->replaces != PICTURE_NONE) {
        add_name(writer, "  \"", event->replaces, "\" -> ");
        add_name(writer, "\"", number, "\" [style=dashed, arrowhead=empty, weight=0];\n");
    }
}

void graphviz_write(struct writer *writer)
{
    text_add(&writer->text, "digraph events {\n"
                            "  ranksep=0.3;\n"
                            "  node [shape=box, style=\"rounded,filled\", color=\"#aab2bb\", "
                            "fontname=Helvetica, fontsize=11];\n"
                            "  edge [color=\"#646d77\", arrowsize=0.7];\n");
    for (uint32_t i = 0; i < writer->picture->event_count && writer_goes_on(writer); i++)
        add_event(writer, i);
    text_add(&writer->text, "}\n");
}
