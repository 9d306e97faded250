/*
 * Revocations and alarms in words: the same for status, import and the log.
 */
#ifndef CMD_ANSWERS_REVOCATIONS_H
#define CMD_ANSWERS_REVOCATIONS_H

#include "cmd/server/node/health/subject.h"

/* Both readings of an alarm, and what to do, for advice_add(). */
#define ALARM_ADVICE                                                                               \
    "either it signed in a partition before it heard of its end, or it is stolen; evict whom you " \
    "do not know and give members that were put out new keys, then run `gossip dismiss{dir}`"

/* Adds who has signed a record and what it does, such as "lost (5df6e0e2761359d3) evicts n1". */
void revocations_describe(const struct subject *subject, const uint8_t *bytes, size_t size,
                          struct text *ret_text);

/* Adds the members that may lack a revocation, and what that means. Returns how many there are. */
size_t revocations_add_lacking(const struct subject *subject, struct text *ret_text);

/* Adds lines for the first alarms. Returns how many lines there are. */
size_t revocations_add_alarms(const struct subject *subject, size_t label_width,
                              struct text *ret_text);

/* Adds the first alarms to JSON, as a list of sentences. */
void revocations_put_alarms(const struct subject *subject, const char *key, struct text *ret_text);

#endif
