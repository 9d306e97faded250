/*
 * The fields of a flat JSON object, as a table over a struct. One table writes the object, and
 * gives its shape in OpenAPI, its list in a verb's help, and its metrics.
 */
#ifndef CMD_JSON_FIELDS_H
#define CMD_JSON_FIELDS_H

#include "cmd/base/text.h"
#include "gossip/transport.h"

/* The type of a member, and the value that stands for null. */
enum json_kind {
    KIND_NUMBER,     /* uint64_t; UINT64_MAX. */
    KIND_FLAG,       /* bool */
    KIND_KNOWN_FLAG, /* const bool *; NULL. */
    KIND_STRING,     /* const char *; NULL. */
    KIND_CHARS,      /* char[]; the empty string. */
    KIND_HEX,        /* uint8_t[] */
    KIND_ADDRESS,    /* struct gossip_address; port 0. */
    KIND_ENUM,       /* It needs words. */
};

struct json_field {
    const char *name; /* NULL ends the table. */
    enum json_kind kind;
    size_t offset;
    size_t size;
    bool may_be_null;
    bool is_time;             /* The number has milliseconds since 1970. */
    const char *const *words; /* What to write for each value of an enum or a flag. */
    const char *metric;       /* NULL: the number is no metric. */
    const char *help;
};

/* Begins a row. The compiler finds the kind, so it cannot differ from the member's type. */
/* clang-format off */
#define JSON_FIELD(type, key, member) \
    .name = (key), .offset = offsetof(type, member), .size = sizeof(((type *)0)->member), \
    .kind = _Generic(((type *)0)->member, uint64_t: KIND_NUMBER, bool: KIND_FLAG, \
                     const bool *: KIND_KNOWN_FLAG, const char *: KIND_STRING, char *: KIND_CHARS, \
                     uint8_t *: KIND_HEX, struct gossip_address: KIND_ADDRESS, unsigned: KIND_ENUM)
/* clang-format on */

/* As in json_writer.h: add the fields of row to the open object; or an object with only them. */
void json_put_fields(struct text *text, const struct json_field *fields, const void *row);
void json_put_row(struct text *text, const char *key, const struct json_field *fields,
                  const void *row);

/* A string; null if its port is 0. */
void json_put_address(struct text *text, const char *key, const struct gossip_address *address);

/* The type of the field in JSON, such as "integer|null". */
const char *json_field_shape(const struct json_field *field);

#endif
