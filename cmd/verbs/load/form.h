/*
 * Chooses the format of an object of JSON, before anything is read from it.
 *
 * The first object decides whether the file is one object of settings or an export of etcd. Rows
 * and the lines of a view may be mixed in one file, so each further object has a form of its own.
 * No choice looks beyond the end of its object, except to see that the file ends there. So rows
 * from a pipe are written as they arrive.
 */
#ifndef CMD_LOAD_FORM_H
#define CMD_LOAD_FORM_H

#include "cmd/verbs/load/json.h"

enum load_form {
    FORM_ROW,        /* A key and a value, also as etcd and Consul write them: rows.h. */
    FORM_VIEW_KEY,   /* A key of a view, with its values. */
    FORM_VIEW_FRAME, /* What a view has before or after its keys, */
    FORM_ETCD_FRAME, /* and what etcd writes around its own. */
    FORM_UNCLEAR,    /* It has both a value and values. */
};

/* These three judge the object that was gathered, which need not be parsed: whether it is all of
 * the input and nothing in it hints at a row; whether it is an export of etcd whose header does not
 * come first; and whether it is FORM_VIEW_KEY if it is sound. */
bool load_form_is_settings(struct load_json *json);
bool load_form_is_late_etcd(const struct load_json *json);
bool load_form_is_usual_view(const struct load_json *json);

/* is_rest: the object is what follows the keys of etcd. */
enum load_form load_form_of(const struct load_json *json, const struct json_members *object,
                            bool is_rest);

/* Whether a frame has more or less than its writer would put there. */
bool load_form_is_odd(const struct load_json *json, const struct json_members *object,
                      enum load_form frame, bool is_rest);

/* Refuses an object that has no row. If it is the first, it may be one of settings, and the fault
 * says so. Returns false. */
bool load_form_refuse(struct load_json *json, const char *fault);

#endif
