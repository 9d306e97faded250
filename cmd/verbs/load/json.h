/*
 * Reads keys and values from JSON: objects one after the other or in an array, the lines of a view,
 * the exports of etcd and Consul, and flat objects of settings. It holds one object or setting at a
 * time, so a file may have any size. form.h chooses among these formats.
 */
#ifndef CMD_LOAD_JSON_H
#define CMD_LOAD_JSON_H

#include "cmd/verbs/load/likeness.h"
#include "cmd/verbs/load/object.h"

#define LOAD_OR_FLAT "; to load each member of an object as a key, give --format object"

/* Set input and object.input, and leave the rest zero. */
struct load_json {
    struct load_input *input;
    bool is_of_view;    /* The last row was. */
    bool is_event;      /* The last row names an event, as the lines of a log do. */
    bool is_cut;        /* A view has begun and not ended, or etcd had more keys. */
    uint64_t restart;   /* The last line `reset` that follows keys; or 0. */
    uint64_t of_consul; /* Rows that were taken for Consul's by their looks. */
    uint64_t keyless; /* Objects that were taken for the frame of a view or export, but are odd, */
    uint64_t keyless_line; /* and where the first is. */
    bool is_flat;          /* Each member is a row. The caller may set this. */

    /* The rest belongs to json.c, and to the readers of its forms. */
    enum { IN_NOTHING, IN_ARRAY, IN_KVS } place;
    enum { MEMBER_NONE, MEMBER_FIRST, MEMBER_NEXT } member; /* What follows in a flat object. */
    struct load_object object;
    uint64_t objects;
    uint64_t rows;
    bool has_keys;
    bool lacks_current; /* The first object was a line reset, and no line current has come. */
    uint64_t wrapped;   /* Settings that are objects with a type and a value; ... */
    bool has_unwrapped; /* ... and whether there are others. */
    bool has_plain;     /* A row was taken as text. */
    struct load_likeness likeness[LOAD_COLUMNS]; /* Of the keys and values that were not decoded. */
    bool has_etcd_key;
    bool has_etcd_value;
};

/* Whether the input begins like JSON. Takes nothing from it. */
bool load_json_begins(struct load_input *input);

/* Reads the next row into an empty one. Returns false at the end, or with a fault. */
bool load_json_next(struct load_json *json, struct json_values *row);

/* After the last row: what makes the rows doubtful as a whole, or NULL. */
const char *load_json_doubt(const struct load_json *json);

/* After the last row: whether the values look like base64, but are more likely checksums or ids. */
bool load_json_has_checksums(const struct load_json *json);

/* After the last row: whether all keys look like base64, were not decoded, and no doubt says so. */
bool load_json_left_base64(const struct load_json *json);

void load_json_clear(struct load_json *json);

#endif
