/*
 * Explanations: one line that tells a person what is wrong, where, and what to do next.
 */
#ifndef GOSSIP_EXPLANATION_H
#define GOSSIP_EXPLANATION_H

#include <limits.h>
#include <stdarg.h>
#include <stddef.h>

struct explanation {
    char text[4096];
};

/* Formats like printf. If the text does not fit, its long words are shortened, so that the next
 * step stays. Control characters, which a path may contain, are escaped, so that the text stays one
 * line. */
void explanation_set(struct explanation *explanation, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
void explanation_vset(struct explanation *explanation, const char *format, va_list arguments)
    __attribute__((format(printf, 2, 0)));

/* The same for a call that fails. Returns error. */
int explain(struct explanation *explanation, int error, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Adds text as a further part, as far as it fits. */
void explanation_add(struct explanation *explanation, const char *text);

/* Copies as much as fits into size bytes, with a final NUL. ret_text may be NULL. */
void explanation_copy(const struct explanation *explanation, char *ret_text, size_t size);

/* A path as one word of a shell, for a command in an advice. A path that is too long is cut off. */
struct shell_word {
    char text[2 * PATH_MAX];
};
struct shell_word shell_word(const char *path);

#endif
