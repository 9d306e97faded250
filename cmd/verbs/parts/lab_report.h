/*
 * `gossip lab report`.
 */
#ifndef CMD_VERBS_LAB_REPORT_H
#define CMD_VERBS_LAB_REPORT_H

#include "cmd/verbs/lab/run/run.h"
#include "cmd/verbs/parts/export_file.h"

/* Makes a page of the results in wish->name; NULL: of the latest run. file is a new file, or "-"
 * for standard output; NULL: report.html beside the results, which is replaced. With a format it
 * exports the results instead, and NULL is standard output. */
enum exit_code lab_report(const struct run_wish *wish, enum export_format format,
                          struct export_extras extras, const char *file);

#endif
