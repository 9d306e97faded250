/*
 * The clock file of a file store, for people and programs: {"n1":42,"n2":15} and a newline.
 *
 * gossip/clocks/author_name.h tells how authors are named. Events from an author's cut on do not
 * count. An author without events that count is left out.
 */
#ifndef GOSSIP_STORE_FILE_CLOCK_H
#define GOSSIP_STORE_FILE_CLOCK_H

#include "gossip/base/explanation.h"
#include "gossip/store.h"

/* Writes the clock of a memory store. The caller frees *ret_text. INVALID (two authors have the
 * same id), NOMEM. */
[[nodiscard]] int file_clock_write(struct gossip_store *store, char **ret_text,
                                   struct explanation *explanation);

/* Whether text is such a clock, with any names. */
bool file_clock_is(const char *text, size_t size);

#endif
