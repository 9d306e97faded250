/*
 * Notes which events a verb has written, and tells how to undo them.
 */
#ifndef CMD_UNDO_HINT_H
#define CMD_UNDO_HINT_H

#include "cmd/verbs/common/batcher.h"

/* All zero: nothing was written. */
struct undo_hint {
    /* Such as n1:41..n1:153. If the node has opened a new epoch meanwhile, a blank and a further
     * range follow. */
    struct text ranges;
    size_t last;   /* Where the name of the last event begins in that text. */
    bool has_gaps; /* Other events lie between ours. */
    struct shared_prefix prefix;
};

void undo_hint_note(struct undo_hint *hint, const char *key, const char *dot);

/* Adds the member range to an open object, if anything was written. */
void undo_hint_put(const struct undo_hint *hint, struct text *json);

/* Shows the command on standard error, if that is a terminal. Frees the hint. */
void undo_hint_finish(struct undo_hint *hint, const char *directory);

#endif
