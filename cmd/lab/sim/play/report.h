/*
 * The results of a run, as text for a user.
 */
#ifndef GOSSIP_LAB_REPORT_H
#define GOSSIP_LAB_REPORT_H

#include "cmd/base/text.h"
#include "cmd/lab/sim/judge/figures.h"
#include "cmd/lab/sim/judge/journal.h"
#include "cmd/lab/sim/play/play.h"
#include "cmd/lab/sim/script/parameters.h"
#include "cmd/lab/sim/script/script.h"

struct report {
    const struct script *script;
    const char *place;
    uint64_t seed;
    const struct parameters *parameters; /* Those of --set; may be NULL. */
    const struct journal *journal;
    const struct outcome *outcome;
    const struct figures *figures;
    const char *directory; /* Of the results; NULL: there is none. */
    const char *repeat;    /* The command that repeats the run. */
};

/* The whole summary. */
void report_print(const struct report *report, struct text *ret_text);

/* One check, with its witness. */
void report_print_check(const struct check *check, struct text *ret_text);

/* The checks that failed, with their witnesses. */
void report_print_failures(const struct report *report, struct text *ret_text);

#endif
