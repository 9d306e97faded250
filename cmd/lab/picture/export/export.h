/*
 * Writes a run or a node's log in the format of another tool, as described in
 * docs/how-to/exports.md.
 */
#ifndef CMD_PICTURE_EXPORT_EXPORT_H
#define CMD_PICTURE_EXPORT_EXPORT_H

#include "cmd/base/args/command.h"
#include "cmd/base/console/output.h"
#include "cmd/lab/picture/picture.h"

enum export_format {
    EXPORT_NONE,
    EXPORT_SVG,
    EXPORT_SHIVIZ,
    EXPORT_DOT,
    EXPORT_PERFETTO,
    EXPORT_CSV
};

/* What an export of a run has only if the user asks for it. */
struct export_extras {
    bool has_faults;    /* In CSV and ShiViz. */
    bool has_exchanges; /* In all but DOT. */
};

struct ask;

/* For an option that is named after a format: sets an enum export_format, or refuses a second. */
option_reader export_read_option;

/* The format that a file's ending names, such as .svg; else EXPORT_NONE. */
enum export_format export_format_of(const char *file);

/* After all options: refuses a format together with --json. */
void export_check(struct command_line *line, enum export_format chosen);

/* Both print their errors. export_log() sends request, a GET of /v1/log, to the node of directory.
 */
enum exit_code export_run(const struct picture *picture, enum export_format format,
                          struct export_extras extras, struct output *output);
enum exit_code export_log(const struct ask *request, const char *directory,
                          enum export_format format, struct output *output);

#endif
