/*
 * The directories of results: one for each run, and the link `latest` to the newest. What cannot be
 * written is missing there; the rest is kept.
 */
#ifndef GOSSIP_LAB_RESULTS_H
#define GOSSIP_LAB_RESULTS_H

#include <signal.h>

#include "cmd/base/exit.h"
#include "cmd/base/text.h"
#include "gossip/base/explanation.h"

struct results {
    const char *base;               /* Lent. */
    char *directory;                /* base/name-N; NULL: not made. */
    sigset_t blocked;               /* The signals that were blocked before results_begin(). */
    struct explanation explanation; /* All errors and warnings so far; or empty. */
};

static inline enum exit_code first_error(enum exit_code a, enum exit_code b)
{
    return a == EXIT_OK ? b : a;
}

/* Makes base if needed, and in it a directory with the first free number. */
enum exit_code results_make(const char *base, const char *name, struct results *ret_results);

/* Writes text to a file in the directory. It is an error if text has failed. */
enum exit_code results_write(struct results *results, const char *name, const struct text *text);

/* Writes one file, and clears text. Returns the first error: code, or that of this file. */
[[nodiscard]] enum exit_code results_save(struct results *results, enum exit_code code,
                                          const char *name, struct text *text);

/* Makes latest point to the directory. If the directory is empty because
 * nothing could be written, removes it instead, and then there is no results->directory any more.
 * Returns code, which is the error of a write, or else the new error. */
enum exit_code results_finish(struct results *results, enum exit_code code);

/* Makes a directory that is named after the script's file, with script.lab in it. Signals are
 * blocked until results_end(), which must follow in either case, and returns code or its own error.
 */
enum exit_code results_begin(const char *base, const char *file, const struct text *script,
                             struct results *ret_results);
enum exit_code results_end(struct results *results, enum exit_code code);

/* Removes the directory with all that is in it. */
void results_remove(struct results *results);

void results_clear(struct results *results);

#endif
