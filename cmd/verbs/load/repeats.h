/*
 * Finds the rows of a file whose key comes again. A first reading notes all keys, and a second one
 * asks about each row.
 */
#ifndef CMD_LOAD_REPEATS_H
#define CMD_LOAD_REPEATS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* All zero: no row was noted. */
struct load_repeats {
    struct load_repeat *rows;
    size_t count; /* After load_repeats_find(): of the rows whose key comes again. */
    size_t capacity;
    size_t passed; /* So many of those were asked about. */
};

/* place counts the rows of the file, since one line of JSON can have many. */
void load_repeats_note(struct load_repeats *repeats, const char *key, uint64_t place, uint64_t line,
                       bool is_expected);

/* Call this between the two readings. Warns of the repeats that are not expected. */
void load_repeats_find(struct load_repeats *repeats, const char *name);

/* Whether a later row has this key. Ask in the order of the file. */
bool load_repeats_has(struct load_repeats *repeats, const char *key, uint64_t place);

void load_repeats_clear(struct load_repeats *repeats);

#endif
