#include "cmd/verbs/load_json.h"

#include <stdlib.h>
#include <string.h>

#include "cmd/answers/json_members.h"
#include "cmd/base/allocate.h"
#include "gossip/base/base64.h"
#include "gossip/base/utf8.h"

enum { WORD_MAX = 24 };

#define NOT_BASE64   "this is not base64; give --encoding text to load it as it stands"
#define SAY_ENCODING "give --encoding base64 for an export of etcd or Consul, or --encoding text"
#define KEYS_ONLY                                                                                  \
    "as after --keys-only; export again, or give --encoding base64 to load empty values"

static size_t pass_blanks(struct load_input *input, size_t ahead)
{
    while (ahead < LOAD_AHEAD_MAX - 2 && load_object_is_blank(load_input_peek(input, ahead)))
        ahead++;
    return ahead;
}

bool load_json_begins(struct load_input *input)
{
    size_t ahead = pass_blanks(input, load_input_has_mark(input) ? LOAD_MARK_SIZE : 0);
    int byte = load_input_peek(input, ahead);

    if (byte != '[')
        return byte == '{';
    byte = load_input_peek(input, pass_blanks(input, ahead + 1)); /* [Prices] is a title of CSV. */
    return byte == '{' || byte == ']';
}

/* Returns false, and leaves value as it is, unless it is base64; with only_text, that of text. */
static bool decode(struct json_value *value, bool only_text)
{
    uint8_t *data = room_new(value->size + 1);
    size_t size = 0;

    if (!base64_read((const char *)value->data, value->size, BASE64_PADDED, data, value->size,
                     &size) ||
        (only_text && !utf8_is_valid(data, size))) {
        free(data);
        return false;
    }
    free(value->data);
    *value = (struct json_value){.data = data, .size = size};
    return true;
}

static struct json_value copy_of(const void *data, size_t size)
{
    return (struct json_value){.data = (uint8_t *)room_copy(data, size), .size = size};
}

/* What is no string is taken as it is written, so 2.50 stays 2.50, and a long id stays whole. */
static struct json_value value_of(const struct load_json *json, size_t column,
                                  struct json_member member)
{
    struct text written = load_object_written(&json->object, column);

    return member.kind == KIND_STRING ? copy_of(member.string, member.size)
                                      : copy_of(written.data, written.size);
}

/* Such as true, Blue, NONE and 8080, which are valid base64 by chance. */
static bool is_word(const char *text)
{
    return !*text || !text[1 + strspn(text + 1, "abcdefghijklmnopqrstuvwxyz")] ||
           !text[strspn(text, "ABCDEFGHIJKLMNOPQRSTUVWXYZ")] || !text[strspn(text, "0123456789")];
}

/* Whether base64 that gives no text is more likely a word, a name such as eth0, a path or a hash.
 * Binary data seldom gives letters of one case alone. */
static bool is_plain(const char *text)
{
    return (strlen(text) <= WORD_MAX && is_word(text)) || !text[strspn(text, "0123456789ABCDEF")] ||
           (!text[strspn(text, "0123456789abcdefghijklmnopqrstuvwxyz/")] &&
            text[strspn(text, "/")]);
}

static void note_likeness(struct load_likeness *likeness, const struct json_value *value)
{
    const char *written = (const char *)value->data;
    struct json_value copy;

    if (likeness->has_other)
        return;
    copy = copy_of(value->data, value->size);
    if (decode(&copy, true)) {
        likeness->has_text = likeness->has_text || !is_word(written);
        likeness->texts++;
    } else {
        likeness->has_other = !decode(&copy, false) || is_plain(written);
    }
    likeness->has_other_size |= likeness->count++ > 0 && value->size != likeness->size;
    likeness->size = value->size;
    likeness->has_padding = likeness->has_padding || strchr(written, '=');
    free(copy.data);
}

static bool is_like_base64(const struct load_json *json, size_t column)
{
    return json->likeness[column].has_text && !json->likeness[column].has_other;
}

/* Advice for a first object that has no row, since it may be one of settings. */
static bool refuse_or_flat(struct load_json *json, const char *fault)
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

static void name_key(struct load_json *json, const char *key)
{
    snprintf(json->input->key, sizeof(json->input->key), "%s", key);
}

static bool has(const struct json_members *object, const char *name)
{
    return json_members_get(object, name).kind != KIND_ABSENT;
}

/* Whether the object has just the members that `consul kv export` writes. */
static bool is_like_consul(const struct load_json *json, const struct json_members *object)
{
    size_t known = 3 + has(object, "namespace") + has(object, "partition");

    return json->place == IN_ARRAY && !json->has_plain && object->count == known &&
           json_members_get(object, "flags").kind == KIND_NUMBER &&
           json_members_get(object, "value").kind == KIND_STRING;
}

static bool is_like_etcd(const struct load_json *json, const struct json_members *object)
{
    return json->place == IN_KVS || has(object, "mod_revision");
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
        return (decode(key, false) && decode(value, false)) ||
               load_input_refuse(json->input, NOT_BASE64);
    note_likeness(&json->likeness[LOAD_KEY], key);
    if (source->encoding == ENCODING_BASE64)
        return decode(value, false) || load_input_refuse(json->input, NOT_BASE64);
    if (is_like_consul(json, object) && decode(value, true)) {
        json->of_consul++;
        return true;
    }
    if (json->of_consul > 0 || has(object, "flags") || is_like_etcd(json, object))
        return load_input_refuse(json->input,
                                 "it is not clear whether the value is base64; " SAY_ENCODING);
    json->has_plain = true;
    note_likeness(&json->likeness[LOAD_VALUE], value);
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
    return refuse_or_flat(json, fault);
}

static bool is_whole_number(const struct load_json *json, struct json_member key)
{
    struct text written = load_object_written(&json->object, LOAD_KEY);

    return key.kind == KIND_NUMBER && strspn(written.data, "-0123456789") == written.size;
}

static bool read_pair(struct load_json *json, const struct json_members *object,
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
        name_key(json, name.string);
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
        return load_input_refuse(json->input, "the first key has no value, " KEYS_ONLY);
    key = value_of(json, LOAD_KEY, name);
    row->items = room_new(sizeof(*row->items));
    row->items[row->count++] = value_of(json, LOAD_VALUE, value);
    is_read = decode_pair(json, object, &key, row->items);
    row->key = (char *)key.data;
    name_key(json, row->key);
    json->has_keys = true;
    note_ignored(json, object);
    return is_read && (strlen(row->key) == key.size ||
                       load_input_refuse(json->input, "the key has a zero byte; remove that"));
}

static bool read_of_view(struct load_json *json, struct json_values *row)
{
    const char *fault = json_read_loaded(json->object.text.data, &json->is_cut, row);

    if (row->key)
        name_key(json, row->key);
    if (fault)
        return load_input_refuse(json->input, "%s", fault);
    if (!row->key && json->has_keys && strstr(json->object.text.data, "\"reset\""))
        json->restart = json->input->number;
    json->has_keys = json->has_keys || row->key;
    return row->key != NULL;
}

/* The same for a sound line with a key, which then is parsed only once. Leaves no fault. */
static bool read_usual_view(struct load_json *json, struct json_values *row)
{
    const struct text *text = &json->object.text;

    if (json->object.seen.parts <= LOAD_PARTS_MAX && strlen(text->data) == text->size &&
        !json_read_loaded(text->data, &json->is_cut, row) && row->key) {
        name_key(json, row->key);
        json->has_keys = true;
        return true;
    }
    json_values_clear(row);
    return false;
}

/* Whether the object has only what etcd writes around its keys. */
static bool is_frame_of_etcd(const struct json_members *object, bool is_rest)
{
    size_t known = has(object, "header") + has(object, "more") + has(object, "count") + is_rest;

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
           object->count == (has(object, "incomplete") ? 2 : 1);
}

static void note_keyless(struct load_json *json)
{
    if (json->keyless++ == 0)
        json->keyless_line = json->input->number;
}

static bool read_members(struct load_json *json, const struct json_members *object, bool is_rest,
                         struct json_values *row)
{
    const struct load_seen *seen = &json->object.seen;
    bool has_key = has(object, json->input->source->names[LOAD_KEY]);
    bool has_value = seen->spans[LOAD_VALUE].start > 0;

    if (seen->has_values && has_value)
        return refuse_or_flat(
            json, "the row has both a value and the \"values\" of a view; remove one of them");
    if (!has_key && is_frame_of_etcd(object, is_rest)) {
        json->is_cut = json->is_cut || json_members_get(object, "more").kind == KIND_TRUE;
        if (!is_rest && !strstr(json->object.text.data, "\"revision\""))
            note_keyless(json);
        return false;
    }
    if (!has_key && !has_value && seen->has_marker) {
        if (!is_frame_of_view(object))
            note_keyless(json);
        return read_of_view(json, row);
    }
    return seen->has_values && has(object, "key") ? read_of_view(json, row)
                                                  : read_pair(json, object, row);
}

/* Whether the object that was gathered is all of the input, and nothing in it hints at a row. */
static bool is_flat_by_itself(struct load_json *json)
{
    const struct load_seen *seen = &json->object.seen;

    return json->objects == 1 && json->place == IN_NOTHING && !json->input->source->has_names &&
           !seen->spans[LOAD_KEY].start && !seen->spans[LOAD_VALUE].start &&
           !(seen->is_like[LOAD_KEY] && seen->is_like[LOAD_VALUE]) && !seen->has_marker &&
           !seen->has_table && (!seen->has_frame || seen->has_other) &&
           load_input_peek(json->input, pass_blanks(json->input, 0)) == EOF;
}

/* An export of etcd whose header does not come first shows what it is only after its keys. */
static bool has_early_kvs(const struct load_json *json)
{
    const struct load_seen *seen = &json->object.seen;

    return json->place == IN_NOTHING && seen->has_kvs && !seen->has_other &&
           (seen->has_header || strstr(json->object.text.data, "\"mod_revision\""));
}

/* The next byte is then the first one after the brace that began the object. */
static void read_again(struct load_json *json)
{
    load_input_put_back(json->input, &json->object.text);
    load_input_take(json->input);
}

/* The keys of etcd are read one by one. What stands before them may say that some are missing. */
static void begin_kvs(struct load_json *json)
{
    struct json_members head;

    json->place = IN_KVS;
    text_add(&json->object.text, "]}");
    if (load_object_parse(&json->object, &head) &&
        json_members_get(&head, "more").kind == KIND_TRUE)
        json->is_cut = true;
    json_members_clear(&head);
}

/* Reads an object after its brace, or the rest of one after the keys of etcd. Returns whether it
 * has a row. */
static bool read_object(struct load_json *json, bool is_rest, struct json_values *row)
{
    struct load_object *object = &json->object;
    enum load_stop stop =
        load_object_gather(object, is_rest ? "{\"kvs\":[]" : "{",
                           json->place == IN_NOTHING && !is_rest ? UNTIL_END : UNTIL_BRACE);
    struct json_members members = {0};
    bool has_row = false;

    json->objects++;
    if ((stop == STOP_END || stop == STOP_TOO_LONG) && !is_rest && has_early_kvs(json)) {
        read_again(json);
        stop = load_object_gather(object, "{", UNTIL_KVS);
    }
    if (stop == STOP_KVS)
        begin_kvs(json);
    if (stop == STOP_TOO_LONG)
        refuse_or_flat(json, LOAD_TOO_LONG);
    if (stop != STOP_END)
        return false;
    json->input->can_go_on = true;
    json->is_of_view = object->seen.has_values;
    if (is_flat_by_itself(json)) {
        read_again(json);
        json->is_flat = true;
        json->is_of_view = false;
        json->member = MEMBER_FIRST;
        return false;
    }
    if (object->seen.has_values && !object->seen.spans[LOAD_VALUE].start &&
        read_usual_view(json, row))
        return true;
    if (load_object_parse(object, &members))
        has_row = read_members(json, &members, is_rest, row);
    json_members_clear(&members);
    return has_row;
}

static bool read_setting(struct load_json *json, struct json_member member, struct json_values *row)
{
    const struct load_source *source = json->input->source;
    struct json_value key = copy_of(member.name, strlen(member.name));
    bool is_read = source->encoding != ENCODING_BASE64_ALL || decode(&key, true);

    row->key = (char *)key.data;
    row->items = room_new(sizeof(*row->items));
    row->items[row->count++] = value_of(json, LOAD_VALUE, member);
    if (member.kind == KIND_NULL)
        return load_input_refuse(json->input,
                                 "the value is null; write \"\" for an empty one, or remove it");
    note_likeness(&json->likeness[LOAD_KEY], &key);
    note_likeness(&json->likeness[LOAD_VALUE], row->items);
    if (source->encoding >= ENCODING_BASE64 && member.kind == KIND_STRING)
        is_read = is_read && decode(row->items, false);
    return (is_read && strlen(row->key) == key.size) || load_input_refuse(json->input, NOT_BASE64);
}

/* Reads the next member of a flat object. Returns whether there is one. */
static bool read_member(struct load_json *json, struct json_values *row)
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
    name_key(json, room_text(&json->object.name));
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

/* Takes the next byte that is neither layout nor the comma of an array. */
static int take_mark(struct load_json *json)
{
    struct load_input *input = json->input;
    int byte;

    do {
        for (int left = load_input_has_mark(input) ? LOAD_MARK_SIZE : 0; left > 0; left--)
            load_input_take(input);
        input->number = input->lines + 1;
        byte = load_input_take(input);
    } while (load_object_is_blank(byte) || (byte == ',' && json->place != IN_NOTHING));
    return byte;
}

/* A file that is one such object was hardly meant to load nothing. */
static void finish(struct load_json *json)
{
    json->input->row = 0;
    if (json->place != IN_NOTHING) {
        load_input_refuse(json->input,
                          "the array has no end, so the file is cut short; export it again");
    } else if (json->objects == 1 && json->keyless == 1) {
        json->input->number = json->keyless_line;
        refuse_or_flat(json, "the object looks like the frame of a view or of an export of etcd, "
                             "which has no key");
    }
}

bool load_json_next(struct load_json *json, struct json_values *row)
{
    struct load_input *input = json->input;
    bool has_row = false;

    while (!has_row && !input->fault[0]) {
        int byte = json->member == MEMBER_NONE ? take_mark(json) : 0;

        input->row = json->rows + 1;
        input->key[0] = '\0';
        input->can_go_on = false;
        if (json->member != MEMBER_NONE) {
            has_row = read_member(json, row);
        } else if (byte == EOF) {
            finish(json);
            return false;
        } else if (byte == '{' && json->is_flat) {
            json->member = MEMBER_FIRST;
        } else if (byte == '{') {
            has_row = read_object(json, false, row);
        } else if (byte == '[' && json->place == IN_NOTHING) {
            json->place = IN_ARRAY;
        } else if (byte == ']' && json->place == IN_ARRAY) {
            json->place = IN_NOTHING;
        } else if (byte == ']' && json->place == IN_KVS) {
            json->place = IN_NOTHING; /* The rest of the frame says whether keys are missing. */
            has_row = read_object(json, true, row);
        } else {
            load_input_refuse(input,
                              "text stands where an object of JSON must begin; remove it, or "
                              "write a row such as {\"key\":\"k\",\"value\":\"v\"}");
        }
    }
    json->rows++;
    return has_row;
}

/* Of random bytes, a few decode to text by chance. */
bool load_json_has_checksums(const struct load_json *json)
{
    const struct load_likeness *values = &json->likeness[LOAD_VALUE];

    return json->input->source->encoding == ENCODING_UNSAID && is_like_base64(json, LOAD_VALUE) &&
           values->has_padding && !values->has_other_size && 2 * values->texts <= values->count;
}

const char *load_json_doubt(const struct load_json *json)
{
    const struct load_likeness *likeness = json->likeness;
    bool has_odd_keys = is_like_base64(json, LOAD_KEY);

    if (json->input->source->encoding != ENCODING_UNSAID)
        return NULL;
    if (json->has_etcd_key && !json->has_etcd_value)
        return "no key has a value, " KEYS_ONLY;
    if (!is_like_base64(json, LOAD_VALUE) || load_json_has_checksums(json))
        return NULL;
    if (has_odd_keys && (likeness[LOAD_KEY].has_padding || likeness[LOAD_VALUE].has_padding))
        return "all keys and values look like base64; give --encoding base64-all to decode both, "
               "as for etcd, or --encoding text";
    return likeness[LOAD_VALUE].has_padding ? "all values look like base64; " SAY_ENCODING : NULL;
}

bool load_json_left_base64(const struct load_json *json)
{
    const struct load_source *source = json->input->source;

    return is_like_base64(json, LOAD_KEY) &&
           (source->encoding == ENCODING_BASE64 ||
            (source->encoding == ENCODING_UNSAID && !json->likeness[LOAD_VALUE].has_other &&
             !load_json_doubt(json)));
}

void load_json_clear(struct load_json *json)
{
    load_object_clear(&json->object);
}
