#include "cmd/verbs/parts/export_file.h"

#include <assert.h>
#include <inttypes.h>
#include <string.h>
#include <strings.h>

#include "cmd/base/console/complain.h"

static const struct {
    const char *option;
    void (*write)(struct writer *writer);
} formats[] = {
    [EXPORT_SVG] = {"svg", diagram_write},    [EXPORT_SHIVIZ] = {"shiviz", shiviz_write},
    [EXPORT_DOT] = {"dot", graphviz_write},   [EXPORT_PERFETTO] = {"perfetto", perfetto_write},
    [EXPORT_CSV] = {"csv", deliveries_write},
};

static void refuse_second(struct command_line *line, enum export_format chosen, const char *option)
{
    if (chosen != EXPORT_NONE && !line->ended)
        command_line_refuse(line, "--%s and --%s are two formats: choose one",
                            formats[chosen].option, option);
}

void export_read_option(struct command_line *line, void *field)
{
    enum export_format *chosen = field;
    enum export_format format = EXPORT_SVG;

    while (strcmp(formats[format].option, line->option->name) != 0)
        format++;
    if (format != *chosen)
        refuse_second(line, *chosen, formats[format].option);
    *chosen = format;
}

enum export_format export_format_of(const char *file)
{
    const char *dot = strrchr(file, '.');

    for (enum export_format format = EXPORT_SVG; dot && format <= EXPORT_CSV; format++)
        if (strcasecmp(dot + 1, formats[format].option) == 0)
            return format;
    return EXPORT_NONE;
}

void export_check(struct command_line *line, enum export_format chosen)
{
    if (line->json)
        refuse_second(line, chosen, "json");
}

bool export_flush(struct writer *writer)
{
    struct exporter *exporter = (struct exporter *)writer;

    if (exporter->code == EXIT_OK)
        exporter->code = writer->text.failed
                             ? complain_of_memory("no memory for the export, which is not complete")
                             : output_write(exporter->output, writer->text.data, writer->text.size);
    return exporter->code == EXIT_OK && !exporter->output->closed;
}

void export_write(struct exporter *exporter, enum export_format format)
{
    struct writer *writer = &exporter->writer;

    assert(format != EXPORT_NONE);
    if (format == EXPORT_SHIVIZ && writer->picture->event_count == 0 && !writer->extras.has_faults)
        complain("there are no events, and ShiViz opens no log without one");
    writer_prepare(writer);
    formats[format].write(writer);
}

enum exit_code export_finish(struct exporter *exporter)
{
    (void)export_flush(&exporter->writer); /* An error stands in exporter->code. */
    writer_clear(&exporter->writer);
    return exporter->code;
}

enum exit_code export_run(const struct picture *picture, enum export_format format,
                          struct export_extras extras, struct output *output)
{
    struct exporter exporter = {
        .writer = {.picture = picture, .extras = extras, .flush = export_flush}, .output = output};

    if (extras.has_exchanges && picture->exchange_count == 0)
        complain("lab: these results have no exchanges; play the script on sim to record them");
    if (extras.has_exchanges && picture->exchanges_left_out > 0)
        complain("lab: the run has recorded its first %zu exchanges, and %" PRIu64
                 " later ones are missing",
                 picture->exchange_count, picture->exchanges_left_out);
    export_write(&exporter, format);
    return export_finish(&exporter);
}
