/*
 * Explanations: one line that tells a person what is wrong, where, and what to do next.
 */
#ifndef TRANSPORT_EXPLAIN_H
#define TRANSPORT_EXPLAIN_H

#include <stddef.h>

constexpr int EXPLANATION_MAX = 320; /* Longer text is cut off. */

struct explanation {
    char text[EXPLANATION_MAX];
};

/* Writes an explanation. Each byte that is not printable ASCII becomes "?", so that text from a
 * user cannot add lines or control the terminal. */
__attribute__((format(printf, 2, 3))) void explain(struct explanation *ret_explanation,
                                                   const char *format, ...);

/* Copies as much as fits into size bytes, with a final NUL. ret_text may be NULL. */
void explanation_copy(const struct explanation *explanation, char *ret_text, size_t size);

#endif
