/*
 * The causes of those problems and warnings whose words depend on the node's state. The table in
 * problems.c names one of these functions for each such row.
 */
#ifndef CMD_ANSWERS_CAUSES_H
#define CMD_ANSWERS_CAUSES_H

#include "cmd/base/text.h"
#include "cmd/server/node/health/subject.h"

/* What people read of a problem or a warning. The cause is a headline, then perhaps a colon and the
 * figures. */
struct telling {
    struct text cause;
    struct text step;
    size_t member; /* Of whom the two speak; SIZE_MAX: of no other member. */
};

void telling_clear(struct telling *telling);

/* Adds the cause, and may set the member or begin the step. Returns the rest of the step, for
 * advice_add(). NULL: it has nothing to say, and has added nothing. */
typedef const char *explainer(const struct subject *subject, struct telling *telling);

/* For a problem that the node has. */
explainer cause_of_eviction, cause_of_running_twice, cause_of_refused_tokens, cause_of_gap,
    cause_of_being_alone, cause_of_stamps;

/* For a warning: NULL if the node does not have it. */
explainer cause_of_lost_directory, cause_of_hidden_writes, cause_of_clocks, cause_of_callers,
    cause_of_revocations, cause_of_budget, cause_of_holding_back, cause_of_missing_twin,
    cause_of_watchers, cause_of_epochs, cause_of_authors, cause_of_members;

/* The whole sentence about the member that is set already: "shop is stuck: it lacks ...". NULL if
 * that is no reason for a warning. */
explainer cause_of_progress;

/* The same for the one member of whom somebody should know first. */
explainer cause_of_any_progress;

#endif
