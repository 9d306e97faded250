#include "cmd/verbs/load_json.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/answers/json_members.h"
#include "cmd/base/allocate.h"
#include "gossip/base/base64.h"
#include "gossip/base/utf8.h"

/* Jansson takes up to 200 bytes for each part of an object. */
enum { PARTS_MAX = 100000 };

#define SAY_ENCODING "give --encoding base64 for an export of etcd or Consul, or --encoding text"
#define KEYS_ONLY                                                                                  \
    "as after --keys-only; export again, or give --encoding base64 to load empty values"

/* What is known of an object while its bytes are gathered. Positions count in those bytes. */
struct scan {
    size_t depth;
    size_t parts;
    bool is_quoted;
    bool is_escaped;
    int before;       /* The last byte outside of strings that is no blank. */
    size_t name;      /* Where the last string of the outermost object begins. */
    size_t value;     /* Where the value of the row begins, or 0, */
    size_t value_end; /* and where it ends. */
    bool is_of_view;
    bool is_of_etcd; /* It is the frame around the keys of etcd. */
};

static bool is_blank(int byte)
{
    return byte == ' ' || byte == '\t' || byte == '\r' || byte == '\n';
}

static size_t pass_blanks(struct load_input *input, size_t ahead)
{
    while (ahead < LOAD_AHEAD_MAX - 2 && is_blank(load_input_peek(input, ahead)))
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

static bool is_named(const struct load_json *json, const struct scan *scan, const char *name)
{
    const char *at = json->object.data + scan->name;

    return strncmp(at, name, strlen(name)) == 0 && at[strlen(name)] == '"';
}

/* Notes a byte that stands outside of strings, and right in the outermost object. */
static void scan_member(const struct load_json *json, struct scan *scan, int byte)
{
    if (byte == '"')
        scan->name = json->object.size;
    if ((byte == ',' || byte == '}') && scan->value > scan->value_end)
        scan->value_end = json->object.size - 1;
    if (byte != ':')
        return;
    if (is_named(json, scan, "values"))
        scan->is_of_view = true;
    else if (is_named(json, scan, json->input->source->names[LOAD_VALUE]))
        scan->value = json->object.size;
    else if (is_named(json, scan, "header") && json->place == IN_NOTHING)
        scan->is_of_etcd = true;
}

/* Returns false if the object cannot be whole any more, so that a broken line is found at once. */
static bool scan_byte(const struct load_json *json, struct scan *scan, int byte)
{
    if (scan->is_quoted) {
        scan->is_quoted = scan->is_escaped || byte != '"';
        scan->is_escaped = !scan->is_escaped && byte == '\\';
        return byte != '\n';
    }
    if (scan->depth == 1 && byte == '{' && scan->before != ':')
        return false;
    if (scan->depth == 1)
        scan_member(json, scan, byte);
    scan->is_quoted = byte == '"';
    scan->depth += byte == '{' || byte == '[';
    scan->depth -= byte == '}' || byte == ']';
    scan->parts += byte == '{' || byte == '[' || byte == ',' || byte == '"';
    scan->before = is_blank(byte) ? scan->before : byte;
    return scan->parts <= PARTS_MAX;
}

/* Gathers the rest of an object that begins with start. Returns false with a fault, or where the
 * keys of etcd begin, since those are read one by one. */
static bool gather(struct load_json *json, const char *start, struct scan *scan)
{
    struct text *object = &json->object;

    object->size = 0;
    text_add(object, start);
    for (scan->depth = 1; scan->depth > 0;) {
        int byte = load_input_take(json->input);

        text_add_char(object, (char)byte);
        if (object->failed)
            return load_input_fail(json->input, ENOMEM);
        if (object->size > LOAD_ROW_MAX)
            return load_input_refuse(json->input, LOAD_TOO_LONG);
        if (byte == EOF || !scan_byte(json, scan, byte))
            return load_input_refuse(json->input, JSON_NO_ROW);
        if (byte == '[' && scan->is_of_etcd && scan->depth == 2 && !scan->is_quoted &&
            is_named(json, scan, "kvs")) {
            json->place = IN_KVS;
            return false;
        }
    }
    return load_input_check_text(json->input, object);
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

/* A value that is no string is taken as it is written, so 2.50 stays 2.50. */
static struct json_value value_of(const struct load_json *json, const struct scan *scan,
                                  struct json_member value)
{
    const char *start = json->object.data + scan->value;
    const char *end = json->object.data + scan->value_end;

    if (value.kind == KIND_STRING)
        return copy_of(value.string, value.size);
    while (start < end && is_blank(*start))
        start++;
    while (start < end && is_blank(end[-1]))
        end--;
    return copy_of(start, (size_t)(end - start));
}

static void note_plain(struct load_json *json, const struct json_value *value)
{
    struct json_value copy;

    if (json->plain++ > json->like_base64)
        return;
    copy = copy_of(value->data, value->size);
    json->like_base64 += decode(&copy, true);
    json->has_padding = json->has_padding || memchr(value->data, '=', value->size);
    free(copy.data);
}

static bool has(const struct json_members *object, const char *name)
{
    return json_members_get(object, name).kind != KIND_ABSENT;
}

/* Whether the object has just the members that `consul kv export` writes. */
static bool is_like_consul(const struct load_json *json, const struct json_members *object)
{
    size_t known = 3 + has(object, "namespace") + has(object, "partition");

    return json->place == IN_ARRAY && json->plain == 0 && object->count == known &&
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
    if (source->encoding == ENCODING_BASE64 || json->place == IN_KVS)
        return (decode(value, false) && (!is_like_etcd(json, object) || decode(key, false))) ||
               load_input_refuse(
                   json->input, "this is not base64; give --encoding text to load it as it stands");
    if (is_like_consul(json, object) && decode(value, true))
        json->of_consul++;
    else if (json->of_consul > 0 || has(object, "flags") || is_like_etcd(json, object))
        return load_input_refuse(json->input,
                                 "it is not clear whether the value is base64; " SAY_ENCODING);
    else
        note_plain(json, value);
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
            load_input_ignore(json->input, name);
    }
}

static bool read_pair(struct load_json *json, const struct scan *scan,
                      const struct json_members *object, struct json_values *row)
{
    const struct load_source *source = json->input->source;
    const char *const *names = source->names;
    const struct json_member name = json_members_get(object, names[LOAD_KEY]);
    const struct json_member value = json_members_get(object, names[LOAD_VALUE]);
    bool is_of_etcd = is_like_etcd(json, object); /* It leaves an empty value out. */
    struct json_value key;
    bool is_read;

    if (!name.name ||
        (value.kind != KIND_STRING && scan->value == 0 && (value.name || !is_of_etcd)))
        return load_input_refuse(json->input,
                                 JSON_NO_ROW ", or give --key-column and --value-column");
    if (name.kind != KIND_STRING)
        return load_input_refuse(json->input, "the key is no string; put quotes around it");
    if (value.kind == KIND_NULL)
        return load_input_refuse(
            json->input,
            "the value is null; write \"\" for an empty one, or \"values\":[] to delete the key");
    json->has_etcd_key = json->has_etcd_key || is_of_etcd;
    json->has_etcd_value = json->has_etcd_value || value.name;
    /* A pipe is written as it comes, so load_json_doubt() would be too late. */
    if (!json->has_etcd_value && source->is_pipe && source->encoding == ENCODING_UNSAID)
        return load_input_refuse(json->input, "the first key has no value, " KEYS_ONLY);
    key = copy_of(name.string, name.size);
    row->items = room_new(sizeof(*row->items));
    row->items[row->count++] = value_of(json, scan, value);
    is_read = decode_pair(json, object, &key, row->items);
    row->key = (char *)key.data;
    note_ignored(json, object);
    return is_read && (strlen(row->key) == key.size ||
                       load_input_refuse(json->input, "the key has a zero byte; remove that"));
}

static bool read_of_view(struct load_json *json, struct json_values *row)
{
    const char *fault = json_read_loaded(json->object.data, &json->is_cut, row);

    if (fault)
        return load_input_refuse(json->input, "%s", fault);
    if (!row->key && json->has_keys && strstr(json->object.data, "\"reset\""))
        json->restart = json->input->number;
    json->has_keys = json->has_keys || row->key;
    return row->key != NULL;
}

/* Whether the object has only what etcd writes around its keys. */
static bool is_frame_of_etcd(const struct json_members *object)
{
    size_t known = 1 + has(object, "more") + has(object, "count");

    return json_members_get(object, "header").kind == KIND_OBJECT && object->count == known;
}

/* Returns whether the object has a row. */
static bool read_object(struct load_json *json, const char *start, struct json_values *row)
{
    struct scan scan = {0};
    bool has_row = false;
    struct json_members object;
    bool has_key;

    if (!gather(json, start, &scan))
        return false;
    json->is_of_view = scan.is_of_view;
    if (scan.is_of_view && scan.value > 0)
        return load_input_refuse(
            json->input,
            "the row has both a value and the \"values\" of a view; remove one of them");
    if (scan.is_of_view)
        return read_of_view(json, row);
    if (!json_read_members(json->object.data, json->object.size, &object))
        load_input_fail(json->input, ENOMEM);
    has_key = has(&object, json->input->source->names[LOAD_KEY]);
    if (!has_key && is_frame_of_etcd(&object))
        json->is_cut = json->is_cut || json_members_get(&object, "more").kind == KIND_TRUE;
    else if (!has_key && scan.value == 0 && (has(&object, "reset") || has(&object, "current")))
        has_row = read_of_view(json, row);
    else
        has_row = read_pair(json, &scan, &object, row);
    json_members_clear(&object);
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
    } while (is_blank(byte) || (byte == ',' && json->place != IN_NOTHING));
    return byte;
}

bool load_json_next(struct load_json *json, struct json_values *row)
{
    bool has_row = false;

    while (!has_row && !json->input->fault[0]) {
        int byte = take_mark(json);

        if (byte == EOF)
            return json->place != IN_NOTHING &&
                   load_input_refuse(
                       json->input,
                       "the array has no end, so the file is cut short; export it again");
        if (byte == '{') {
            has_row = read_object(json, "{", row);
        } else if (byte == '[' && json->place == IN_NOTHING) {
            json->place = IN_ARRAY;
        } else if (byte == ']' && json->place == IN_ARRAY) {
            json->place = IN_NOTHING;
        } else if (byte == ']' && json->place == IN_KVS) {
            json->place = IN_NOTHING; /* The rest of the frame says whether keys are missing. */
            has_row = read_object(json, "{\"header\":{}", row);
        } else {
            load_input_refuse(json->input, JSON_NO_ROW);
        }
    }
    return has_row;
}

const char *load_json_doubt(const struct load_json *json)
{
    if (json->input->source->encoding != ENCODING_UNSAID)
        return NULL;
    if (json->has_etcd_key && !json->has_etcd_value)
        return "no key has a value, " KEYS_ONLY;
    if (json->has_padding && json->like_base64 == json->plain)
        return "all values look like base64; " SAY_ENCODING;
    return NULL;
}

void load_json_clear(struct load_json *json)
{
    text_clear(&json->object);
}
