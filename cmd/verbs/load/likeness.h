/*
 * Whether the keys or the values of a file look like base64.
 */
#ifndef CMD_LOAD_LIKENESS_H
#define CMD_LOAD_LIKENESS_H

#include "cmd/server/answers/json.h"

/* All zero at first. */
struct load_likeness {
    bool has_other;      /* One is surely no base64. */
    bool has_text;       /* One is base64 of text, and is no word itself. */
    bool has_padding;    /* One ends with =. */
    bool has_other_size; /* They differ in length. */
    size_t size;         /* Of the last one. */
    uint64_t count;
    uint64_t texts; /* So many decode to text. */
};

/* A copy of these bytes. */
struct json_value load_value_of(const void *data, size_t size);

/* Returns false, and leaves value as it is, unless it is base64; with only_text, that of text. */
bool load_decode(struct json_value *value, bool only_text);

void load_likeness_note(struct load_likeness *likeness, const struct json_value *value);

/* Whether all that was noted may be base64, and some of it surely decodes to text. */
bool load_likeness_is_base64(const struct load_likeness *likeness);

#define LOAD_NOT_BASE64 "this is not base64; give --encoding text to load it as it stands"
#define LOAD_SAY_ENCODING                                                                          \
    "give --encoding base64 for an export of etcd or Consul, or --encoding text"

#endif
