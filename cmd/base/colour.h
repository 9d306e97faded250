/*
 * Colours in answers for people. Text must be complete without them, because some people do not see
 * them.
 */
#ifndef CMD_COLOUR_H
#define CMD_COLOUR_H

#include "cmd/base/text.h"

enum colour {
    COLOUR_NONE,
    COLOUR_HEADING, /* Bold: headings, labels, and the main word of an answer. */
    COLOUR_GOOD,    /* Green: all is well. */
    COLOUR_UNSURE,  /* Yellow: this may pass by itself. */
    COLOUR_BAD,     /* Red: somebody must act. */
};

/* Whether to write colours to descriptor: it is a terminal with colours, and NO_COLOR is not set
 * (https://no-color.org). */
bool colour_is_wanted(int descriptor);

/* Adds a word, in colour if on, and then spaces up to width. Escape codes do not count, so
 * columns stay aligned. */
void colour_add(struct text *text, bool on, enum colour colour, const char *word, size_t width);

/* Adds the label at the start of a line. */
void colour_add_label(struct text *text, bool on, const char *label);

#endif
