/*
 * Shows what writes would change. Keys and values are escaped, and long values are shortened.
 */
#ifndef CMD_PREVIEW_H
#define CMD_PREVIEW_H

#include "cmd/server/answers/json.h"

/* Begins a line of a table with a word and a key, and goes to the column after them. */
void preview_begin_line(struct text *text, const char *word, const char *key);

/* Adds the values of a key, or says that there is none. */
void preview_add_values(struct text *text, const struct json_values *values, bool with_dots);

/* Whether two keys have the same values and ttls. */
bool preview_is_equal(const struct json_values *a, const struct json_values *b);

enum preview_kind { PREVIEW_NEW, PREVIEW_CHANGED, PREVIEW_DELETED, PREVIEW_EQUAL, PREVIEW_KINDS };

/* All zero: no key was noted. */
struct preview {
    uint64_t counts[PREVIEW_KINDS];
    uint64_t changes;
    struct text first; /* The lines of the first changes. */
};

void preview_note(struct preview *preview, const char *key, const struct json_values *held,
                  const struct json_values *wanted);

/* Writes the first changes and the counts to standard error. */
void preview_tell(const struct preview *preview, const char *verb);

/* Adds the counts to an open object. */
void preview_put_counts(const struct preview *preview, struct text *json);

void preview_clear(struct preview *preview);

#endif
