/*
 * Trims the blanks around the keys of a table, and refuses two keys that only blanks tell apart.
 */
#ifndef CMD_LOAD_BLANKS_H
#define CMD_LOAD_BLANKS_H

#include "cmd/verbs/load/input.h"

/* All zero: no key was seen. */
struct load_blanks {
    uint64_t trimmed; /* So many keys had blanks, */
    uint64_t line;    /* and the first of them is here. */

    /* The rest belongs to blanks.c. */
    struct load_spelling *slots;
    size_t count;
    size_t capacity;
};

/* Trims the key of the last row in place. Returns false with a fault. */
bool load_blanks_trim(struct load_blanks *blanks, struct load_input *input, char *key);
void load_blanks_clear(struct load_blanks *blanks);

#endif
