/*
 * Explanations: one line that tells a person what is wrong, where, and what to do next.
 */
#ifndef GOSSIP_STORE_EXPLANATION_H
#define GOSSIP_STORE_EXPLANATION_H

#include <limits.h>

struct explanation {
    char text[768];
};

/* Formats like printf and cuts off what does not fit. Replaces control characters, which a path may
 * contain, with '?', so that the text stays one line. */
void explanation_set(struct explanation *explanation, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* A path as one word of a shell, for a command in an advice. A path that is too long is cut off. */
struct shell_word {
    char text[2 * PATH_MAX];
};
struct shell_word shell_word(const char *path);

#endif
