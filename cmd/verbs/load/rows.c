#include "cmd/verbs/load/rows.h"

#include <string.h>

#include "cmd/lab/base/allocate.h"
#include "cmd/verbs/client/json_members.h"
#include "cmd/verbs/load/form.h"

/* Whether the object has just the members that `consul kv export` writes. */
static bool is_like_consul(const struct load_json *json, const struct json_members *object)
{
    size_t known =
        3 + json_members_has(object, "namespace") + json_members_has(object, "partition");

    return json->place == IN_ARRAY && !json->has_plain && object->count == known &&
           json_members_get(object, "flags").kind == KIND_NUMBER &&
           json_members_get(object, "value").kind == KIND_STRING;
}

static bool is_like_etcd(const struct load_json *json, const struct json_members *object)
{
    return json->place == IN_KVS || json_members_has(object, "mod_revision");
}

/* etcd has keys and values in base64, and Consul only its values. */
static bool decode_pair(struct load_json *json, const struct json_members *object,
                        struct json_value *key, struct json_value *value)
{
    const struct load_source *source = json->input->source;

    if (source->encoding == ENCODING_TEXT)
        return true;
    if (source->encoding == ENCODING_BASE64_ALL || json->place == IN_KVS ||
        (source->encoding == ENCODING_BASE64 && is_like_etcd(json, object)))
        return (load_decode(key, false) && load_decode(value, false)) ||
               load_input_refuse(json->input, LOAD_NOT_BASE64);
    load_likeness_note(&json->likeness[LOAD_KEY], key);
    if (source->encoding == ENCODING_BASE64)
        return load_decode(value, false) || load_input_refuse(json->input, LOAD_NOT_BASE64);
    if (is_like_consul(json, object) && load_decode(value, true)) {
        json->of_consul++;
        return true;
    }
    if (json->of_consul > 0 || json_members_has(object, "flags") || is_like_etcd(json, object))
        return load_input_refuse(json->input,
                                 "it is not clear whether the value is base64; " LOAD_SAY_ENCODING);
    json->has_plain = true;
    load_likeness_note(&json->likeness[LOAD_VALUE], value);
    return true;
}

/* The counters of etcd and empty flags are not worth a word. */
static void note_ignored(struct load_json *json, const struct json_members *object)
{
    const char *const *names = json->input->source->names;

    for (size_t i = 0; i < object->count; i++) {
        const struct json_member member = object->items[i];
        const char *name = member.name;

        if (strcmp(name, names[LOAD_KEY]) != 0 && strcmp(name, names[LOAD_VALUE]) != 0 &&
            (json->place != IN_KVS || strcmp(name, "lease") == 0) &&
            (strcmp(name, "flags") != 0 || member.kind != KIND_NUMBER || member.number > 0))
            load_list_name(json->input->ignored, name);
    }
}

static bool refuse_missing(struct load_json *json, const struct json_members *object, size_t column)
{
    char names[LOAD_LIST_SIZE] = "";
    char fault[LOAD_FAULT_SIZE];

    for (size_t i = 0; i < object->count; i++)
        load_list_name(names, object->items[i].name);
    snprintf(fault, sizeof(fault), "the row has no field \"%s\", but %s; %s",
             json->input->source->names[column], object->count > 0 ? names : "is empty",
             json->has_keys ? "add the field, or remove the row"
                            : "name the fields with --key-column and --value-column");
    return load_form_refuse(json, fault);
}

static bool is_whole_number(const struct load_json *json, struct json_member key)
{
    struct text written = load_object_written(&json->object, LOAD_KEY);

    return key.kind == KIND_NUMBER && strspn(written.data, "-0123456789") == written.size;
}

bool load_rows_read(struct load_json *json, const struct json_members *object,
                    struct json_values *row)
{
    const struct load_source *source = json->input->source;
    const char *const *names = source->names;
    const struct json_member name = json_members_get(object, names[LOAD_KEY]);
    const struct json_member value = json_members_get(object, names[LOAD_VALUE]);
    bool is_of_etcd = is_like_etcd(json, object); /* It leaves an empty value out. */
    struct json_value key;
    bool is_read;

    if (name.kind == KIND_STRING && !is_of_etcd)
        load_input_name_key(json->input, name.string);
    if (!name.name || (!value.name && !is_of_etcd))
        return refuse_missing(json, object, name.name ? LOAD_VALUE : LOAD_KEY);
    if (name.kind != KIND_STRING && !is_whole_number(json, name))
        return load_input_refuse(json->input,
                                 "the key is no string and no whole number; write it as a string");
    if (value.kind == KIND_NULL)
        return load_input_refuse(
            json->input, "the value is null; write \"\" for an empty one, or %s",
            source->has_names ? "remove the row" : "\"values\":[] to delete the key");
    json->has_etcd_key = json->has_etcd_key || is_of_etcd;
    json->has_etcd_value = json->has_etcd_value || value.name;
    /* A pipe is written as it comes, so load_json_doubt() would be too late. */
    if (!json->has_etcd_value && source->is_pipe && source->encoding == ENCODING_UNSAID)
        return load_input_refuse(json->input, "the first key has no value, " LOAD_KEYS_ONLY);
    key = load_object_value(&json->object, LOAD_KEY, name);
    row->items = room_new(sizeof(*row->items));
    row->items[row->count++] = load_object_value(&json->object, LOAD_VALUE, value);
    is_read = decode_pair(json, object, &key, row->items);
    row->key = (char *)key.data;
    load_input_name_key(json->input, row->key);
    json->has_keys = true;
    note_ignored(json, object);
    return is_read && (strlen(row->key) == key.size ||
                       load_input_refuse(json->input, "the key has a zero byte; remove that"));
}
