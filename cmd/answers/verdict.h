/*
 * The verdict on a node: the one thing that matters most, and the likely step. `status`, `top` and
 * the page all begin with it. It is a problem exactly if `status --exit-code` fails.
 */
#ifndef CMD_ANSWERS_VERDICT_H
#define CMD_ANSWERS_VERDICT_H

#include "cmd/answers/problems.h"

enum verdict_level { VERDICT_OK, VERDICT_WARNING, VERDICT_PROBLEM };

struct verdict {
    enum verdict_level level;
    bool has[PROBLEMS];
    enum problem_kind foremost; /* If it is a problem. */
    struct text cause;          /* These two are empty if all is well. */
    struct text step;
};

extern const char *const verdict_words[];

/* The subject must have names. Without memory the texts fail. */
void verdict_find(const struct subject *subject, struct verdict *ret_verdict);
void verdict_clear(struct verdict *verdict);

/* Adds the lines `health` and `next`, and one that names any further problems. */
void verdict_add_lines(const struct subject *subject, size_t label_width, struct text *ret_text);

/* Adds the field "verdict" to a JSON object. */
void verdict_put(const struct subject *subject, struct text *ret_text);

#endif
