/*
 * The verdict on a node: the one thing that matters most, and the likely step. `status`, `top` and
 * the page all begin with it. It is a problem exactly if `status --exit-code` fails. After it come
 * the lines of the warnings.
 */
#ifndef CMD_ANSWERS_VERDICT_H
#define CMD_ANSWERS_VERDICT_H

#include "cmd/server/node/health/problems.h"

/* Adds the lines `health` and `next`, and one that names any further problems. */
void verdict_add_lines(const struct subject *subject, size_t label_width, struct text *ret_text);

/* Adds the field "verdict" to a JSON object. */
void verdict_put(const struct subject *subject, struct text *ret_text);

/* Adds a line for each of the first warnings. Returns how many there are. */
size_t verdict_add_warnings(const struct subject *subject, size_t label_width,
                            struct text *ret_text);

#endif
