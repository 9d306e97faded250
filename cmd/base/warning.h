/*
 * Warnings: what a user should know although the call goes on. A verb prints them at once. A
 * program finds them in the explanation.
 */
#ifndef CMD_WARNING_H
#define CMD_WARNING_H

#include "gossip/base/explanation.h"

typedef void warner(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* Formats like printf, and passes the text to warn. If that is NULL, adds it to explanation. */
void warning_give(warner *warn, struct explanation *explanation, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

#endif
