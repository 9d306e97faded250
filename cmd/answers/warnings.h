/*
 * Warnings: the node works, but somebody should look. They change no exit code and no probe.
 */
#ifndef CMD_ANSWERS_WARNINGS_H
#define CMD_ANSWERS_WARNINGS_H

#include "cmd/answers/subject.h"

/* Those about the node itself, the most urgent one first. */
enum warning_kind {
    WARNING_DISK_LOW,
    WARNING_CLOCK,
    WARNING_OTHER_CLUSTER,
    WARNING_LIMIT,
    WARNING_REVOCATIONS,
    WARNING_BUDGET,
    WARNING_AUTHORS,
    WARNINGS,
};

/* For the log and the metrics. NULL ends the list. */
extern const char *const warning_words[WARNINGS + 1];

/* Whether the node has this warning. If so, adds its cause, and the step that helps. The cause is a
 * headline, then perhaps a colon and the figures. */
bool warning_explain(const struct subject *subject, enum warning_kind kind, struct text *ret_cause,
                     struct text *ret_step);

bool warning_holds(const struct subject *subject, enum warning_kind kind);

/* Whether a volume is short of room for a store, whose limit is 0 if it has none. */
bool warning_is_disk_low(struct shown_volume volume, const struct gossip_room *room);

/* Whether the store takes so little of its volume that pruning would hardly help. */
bool warning_is_store_small(const struct subject *subject);

/* For a member: adds the whole sentence, "shop is stuck: it lacks ...", and the step. */
void warning_tell_member(const struct subject *subject, size_t index,
                         const struct gossip_health *health, struct text *ret_cause,
                         struct text *ret_step);

/* The same for a member that runs twice. Returns false if it does not. */
bool warning_tell_twice(const struct subject *subject, size_t index, struct text *ret_cause,
                        struct text *ret_step);

/* Adds a line for each of the first warnings. Returns how many there are. */
size_t warnings_add_lines(const struct subject *subject, size_t label_width, struct text *ret_text);

#endif
