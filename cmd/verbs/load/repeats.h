/*
 * Finds the rows whose key comes again. It keeps 40 bytes of hashes and numbers for each key.
 */
#ifndef CMD_LOAD_REPEATS_H
#define CMD_LOAD_REPEATS_H

#include "cmd/server/answers/json.h"

/* All zero: no row was noted. */
struct load_repeats {
    struct load_repeat *slots;
    size_t count;
    size_t capacity; /* A power of two. */
    bool has_repeats;
};

/* place counts the rows of the file, since one line of JSON can have many. Returns the line of the
 * key's last row if that had another value, and else 0. */
uint64_t load_repeats_note(struct load_repeats *repeats, const struct json_values *row,
                           uint64_t place, uint64_t line);

/* For a second reading: whether a later row has this key. */
bool load_repeats_has(const struct load_repeats *repeats, const char *key, uint64_t place);

void load_repeats_clear(struct load_repeats *repeats);

#endif
