#include "cmd/verbs/load/settings.h"

#include <string.h>

#include "cmd/lab/base/allocate.h"
#include "cmd/verbs/client/json_members.h"

static bool is_wrapped(struct json_member member, const struct json_value *value)
{
    struct json_members members = {};
    bool is = member.kind == KIND_OBJECT &&
              json_read_members((const char *)value->data, value->size, &members) &&
              json_members_get(&members, "type").kind == KIND_STRING &&
              json_members_get(&members, "value").kind != KIND_ABSENT;

    json_members_clear(&members);
    return is;
}

static bool read_setting(struct load_json *json, struct json_member member, struct json_values *row)
{
    const struct load_source *source = json->input->source;
    struct json_value key = load_value_of(member.name, strlen(member.name));
    bool is_read = source->encoding != ENCODING_BASE64_ALL || load_decode(&key, true);

    row->key = (char *)key.data;
    row->items = room_new(sizeof(*row->items));
    row->items[row->count++] = load_object_value(&json->object, LOAD_VALUE, member);
    if (member.kind == KIND_NULL)
        return load_input_refuse(json->input,
                                 "the value is null; write \"\" for an empty one, or remove it");
    json->has_unwrapped = json->has_unwrapped || !is_wrapped(member, row->items);
    json->wrapped += !json->has_unwrapped;
    load_likeness_note(&json->likeness[LOAD_KEY], &key);
    load_likeness_note(&json->likeness[LOAD_VALUE], row->items);
    if (source->encoding >= ENCODING_BASE64 && member.kind == KIND_STRING)
        is_read = is_read && load_decode(row->items, false);
    return (is_read && strlen(row->key) == key.size) ||
           load_input_refuse(json->input, LOAD_NOT_BASE64);
}

bool load_settings_next(struct load_json *json, struct json_values *row)
{
    struct load_input *input = json->input;
    bool is_first = json->member == MEMBER_FIRST;
    struct json_members members;
    enum load_stop stop;
    bool has_row;

    while (load_object_is_blank(load_input_peek(input, 0)))
        load_input_take(input);
    input->number = input->lines + 1;
    stop = load_object_gather(&json->object, "{", UNTIL_COMMA);
    load_input_name_key(json->input, room_text(&json->object.name));
    if (stop != STOP_COMMA && stop != STOP_END)
        return load_input_refuse(input, "the value is longer than 16 MiB; split it");
    input->can_go_on = true;
    json->member = stop == STOP_COMMA ? MEMBER_NEXT : MEMBER_NONE;
    has_row = load_object_parse(&json->object, &members) && members.count > 0 &&
              read_setting(json, members.items[0], row);
    if (!has_row && (!is_first || stop == STOP_COMMA))
        load_input_refuse(input, "bad JSON: there is a comma too many; remove it");
    json_members_clear(&members);
    return has_row;
}
