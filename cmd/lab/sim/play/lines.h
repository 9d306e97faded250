/*
 * A run as JSON, one object a line. docs/reference/lab.md describes it.
 */
#ifndef GOSSIP_LAB_LINES_H
#define GOSSIP_LAB_LINES_H

#include "cmd/base/text.h"
#include "cmd/lab/sim/play/report.h"

/* Everything that happened, except the samples. */
void lines_events(const struct report *report, struct text *ret_text);

/* The exchanges that nodes have begun. */
void lines_exchanges(const struct report *report, struct text *ret_text);

/* The clocks and the traffic, each time they were read. */
void lines_samples(const struct report *report, struct text *ret_text);

/* One line: the checks, the numbers, and the command that repeats the run. */
void lines_verdict(const struct report *report, struct text *ret_text);

/* One line: a single check. */
void lines_check(const struct check *check, struct text *ret_text);

/* One line: the versions that were in use. */
void lines_versions(const struct report *report, struct text *ret_text);

/* Adds the fields key, values and context to an open object. */
void lines_reading(const struct reading *reading, struct text *ret_text);

/* Adds the field clock to an open object. */
void lines_clock(const struct journal *journal, const struct script *script,
                 const struct counts *clock, struct text *ret_text);

#endif
