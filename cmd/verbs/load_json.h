/*
 * Reads keys and values from JSON: objects one after the other or in an array, the lines of a view,
 * and the exports of etcd and Consul. It holds one object at a time, so a file may have any size.
 */
#ifndef CMD_LOAD_JSON_H
#define CMD_LOAD_JSON_H

#include "cmd/answers/json.h"
#include "cmd/verbs/load_input.h"

/* Set input, and leave the rest zero. */
struct load_json {
    struct load_input *input;
    bool is_of_view;    /* The last row was. */
    bool is_cut;        /* A view has begun and not ended, or etcd had more keys. */
    uint64_t restart;   /* The last line `reset` that follows keys; or 0. */
    uint64_t of_consul; /* Rows that were taken for Consul's by their looks. */

    /* The rest belongs to load_json.c. */
    enum { IN_NOTHING, IN_ARRAY, IN_KVS } place;
    struct text object;
    bool has_keys;
    uint64_t plain;       /* Rows that were taken as text, */
    uint64_t like_base64; /* and those of them whose value is also base64 of some text. */
    bool has_padding;     /* One of these ends with =. */
    bool has_etcd_key;
    bool has_etcd_value;
};

/* Whether the input begins like JSON. Takes nothing from it. */
bool load_json_begins(struct load_input *input);

/* Reads the next row into an empty one. Returns false at the end, or with a fault. */
bool load_json_next(struct load_json *json, struct json_values *row);

/* After the last row: what makes the rows doubtful as a whole, or NULL. */
const char *load_json_doubt(const struct load_json *json);

void load_json_clear(struct load_json *json);

#endif
