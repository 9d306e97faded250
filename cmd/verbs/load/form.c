#include "cmd/verbs/load/form.h"

#include <string.h>

#include "cmd/verbs/client/json_members.h"

bool load_form_is_settings(struct load_json *json)
{
    const struct load_seen *seen = &json->object.seen;

    return json->objects == 1 && json->place == IN_NOTHING && !json->input->source->has_names &&
           !seen->spans[LOAD_KEY].start && !seen->spans[LOAD_VALUE].start &&
           !(seen->is_like[LOAD_KEY] && seen->is_like[LOAD_VALUE]) && !seen->has_marker &&
           !seen->has_table && (!seen->has_frame || seen->has_other) &&
           load_input_peek(json->input, load_object_pass_blanks(json->input, 0)) == EOF;
}

bool load_form_is_late_etcd(const struct load_json *json)
{
    const struct load_seen *seen = &json->object.seen;

    return json->place == IN_NOTHING && seen->has_kvs && !seen->has_other &&
           (seen->has_header || strstr(json->object.text.data, "\"mod_revision\""));
}

bool load_form_is_usual_view(const struct load_json *json)
{
    return json->object.seen.has_values && !json->object.seen.spans[LOAD_VALUE].start;
}

/* Whether the object has only what etcd writes around its keys. */
static bool is_frame_of_etcd(const struct json_members *object, bool is_rest)
{
    size_t known = json_members_has(object, "header") + json_members_has(object, "more") +
                   json_members_has(object, "count") + is_rest;

    return (is_rest || json_members_get(object, "header").kind == KIND_OBJECT) &&
           object->count == known;
}

/* Whether the object is just what a view has before or after its keys. */
static bool is_frame_of_view(const struct json_members *object)
{
    const struct json_member cursor = json_members_get(object, "current");

    if (json_members_get(object, "reset").kind == KIND_TRUE)
        return object->count == 1;
    return cursor.kind == KIND_STRING && strncmp(cursor.string, "w1", 2) == 0 &&
           object->count == (json_members_has(object, "incomplete") ? 2 : 1);
}

enum load_form load_form_of(const struct load_json *json, const struct json_members *object,
                            bool is_rest)
{
    const struct load_seen *seen = &json->object.seen;
    bool has_key = json_members_has(object, json->input->source->names[LOAD_KEY]);
    bool has_value = seen->spans[LOAD_VALUE].start > 0;

    if (seen->has_values && has_value)
        return FORM_UNCLEAR;
    if (!has_key && is_frame_of_etcd(object, is_rest))
        return FORM_ETCD_FRAME;
    if (!has_key && !has_value && seen->has_marker)
        return FORM_VIEW_FRAME;
    return seen->has_values && json_members_has(object, "key") ? FORM_VIEW_KEY : FORM_ROW;
}

bool load_form_is_odd(const struct load_json *json, const struct json_members *object,
                      enum load_form frame, bool is_rest)
{
    if (frame == FORM_ETCD_FRAME)
        return !is_rest && !strstr(json->object.text.data, "\"revision\"");
    return frame == FORM_VIEW_FRAME && !is_frame_of_view(object);
}

bool load_form_refuse(struct load_json *json, const char *fault)
{
    const bool *is_like = json->object.seen.is_like;

    if (json->objects > 1 || json->place == IN_KVS ||
        (json->place == IN_ARRAY && is_like[LOAD_KEY] && is_like[LOAD_VALUE]))
        return load_input_refuse(json->input, "%s", fault);
    return load_input_refuse(json->input, "%s" LOAD_OR_FLAT "%s%s", fault,
                             load_input_instead(json->input),
                             json->object.seen.has_table && json->place == IN_NOTHING
                                 ? "; if one member has the rows, take them out with `jq .NAME`"
                                 : "");
}
