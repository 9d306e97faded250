/*
 * Reads an object of JSON that has a key and a value, also as etcd and Consul export them.
 */
#ifndef CMD_LOAD_ROWS_H
#define CMD_LOAD_ROWS_H

#include "cmd/verbs/load/json.h"

#define LOAD_KEYS_ONLY                                                                             \
    "as after --keys-only; export again, or give --encoding base64 to load empty values"

/* Fills an empty row. Returns false with a fault. */
bool load_rows_read(struct load_json *json, const struct json_members *object,
                    struct json_values *row);

#endif
