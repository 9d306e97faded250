/*
 * Reads a flat object of JSON, each member of which is a key with its value.
 */
#ifndef CMD_LOAD_SETTINGS_H
#define CMD_LOAD_SETTINGS_H

#include "cmd/verbs/load/json.h"

/* Reads the next member into an empty row. Returns whether there is one. */
bool load_settings_next(struct load_json *json, struct json_values *row);

#endif
