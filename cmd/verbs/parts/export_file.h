/*
 * Writes a run or a node's log in the format of another tool, as described in
 * docs/how-to/exports.md.
 */
#ifndef CMD_EXPORT_FILE_H
#define CMD_EXPORT_FILE_H

#include "cmd/base/args/command.h"
#include "cmd/base/console/output.h"
#include "cmd/lab/picture/export/writer.h"

enum export_format {
    EXPORT_NONE,
    EXPORT_SVG,
    EXPORT_SHIVIZ,
    EXPORT_DOT,
    EXPORT_PERFETTO,
    EXPORT_CSV
};

/* A writer whose text goes to an output. */
struct exporter {
    struct writer writer;
    struct output *output;
    enum exit_code code; /* The first error, which is printed. */
};

struct ask;

/* For an option that is named after a format: sets an enum export_format, or refuses a second. */
option_reader export_read_option;

/* The format that a file's ending names, such as .svg; else EXPORT_NONE. */
enum export_format export_format_of(const char *file);

/* After all options: refuses a format together with --json. */
void export_check(struct command_line *line, enum export_format chosen);

/* The writer's flush(). */
[[nodiscard]] bool export_flush(struct writer *writer);

/* Prepares the writer, and writes its whole picture. */
void export_write(struct exporter *exporter, enum export_format format);

/* Writes the rest, frees all but the picture, and returns the first error. */
enum exit_code export_finish(struct exporter *exporter);

/* Both print their errors. export_log() sends request, a GET of /v1/log, to the node of directory.
 */
enum exit_code export_run(const struct picture *picture, enum export_format format,
                          struct export_extras extras, struct output *output);
enum exit_code export_log(const struct ask *request, const char *directory,
                          enum export_format format, struct output *output);

#endif
