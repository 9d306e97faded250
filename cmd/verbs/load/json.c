#include "cmd/verbs/load/json.h"

#include <string.h>

#include "cmd/verbs/client/json_members.h"
#include "cmd/verbs/load/form.h"
#include "cmd/verbs/load/rows.h"
#include "cmd/verbs/load/settings.h"

bool load_json_begins(struct load_input *input)
{
    size_t ahead = load_object_pass_blanks(input, load_input_has_mark(input) ? LOAD_MARK_SIZE : 0);
    int byte = load_input_peek(input, ahead);

    if (byte != '[')
        return byte == '{';
    byte = load_input_peek(
        input, load_object_pass_blanks(input, ahead + 1)); /* [Prices] is a title of CSV. */
    return byte == '{' || byte == ']';
}

static bool read_of_view(struct load_json *json, struct json_values *row)
{
    const char *fault = json_read_loaded(json->object.text.data, &json->is_cut, row);

    if (row->key)
        load_input_name_key(json->input, row->key);
    if (fault)
        return load_input_refuse(json->input, "%s", fault);
    if (!row->key && !strstr(json->object.text.data, "\"reset\""))
        json->lacks_current = false;
    else if (!row->key && json->has_keys)
        json->restart = json->input->number;
    else if (!row->key && json->objects == 1)
        json->lacks_current = true;
    json->has_keys = json->has_keys || row->key;
    return row->key != nullptr;
}

/* The same for a sound line with a key, which then is parsed only once. Leaves no fault. */
static bool read_usual_view(struct load_json *json, struct json_values *row)
{
    const struct text *text = &json->object.text;

    if (json->object.seen.parts <= LOAD_PARTS_MAX && strlen(text->data) == text->size &&
        !json_read_loaded(text->data, &json->is_cut, row) && row->key) {
        load_input_name_key(json->input, row->key);
        json->has_keys = true;
        return true;
    }
    json_values_clear(row);
    return false;
}

static bool read_members(struct load_json *json, const struct json_members *object, bool is_rest,
                         struct json_values *row)
{
    enum load_form form = load_form_of(json, object, is_rest);

    if (load_form_is_odd(json, object, form, is_rest) && json->keyless++ == 0)
        json->keyless_line = json->input->number;
    switch (form) {
    case FORM_ROW:
        json->is_event = json_members_get(object, "dot").kind == KIND_STRING &&
                         json_members_get(object, "clock").kind == KIND_OBJECT;
        return load_rows_read(json, object, row);
    case FORM_VIEW_KEY:
    case FORM_VIEW_FRAME:
        return read_of_view(json, row);
    case FORM_ETCD_FRAME:
        json->is_cut = json->is_cut || json_members_get(object, "more").kind == KIND_TRUE;
        return false;
    case FORM_UNCLEAR:
        break;
    }
    return load_form_refuse(
        json, "the row has both a value and the \"values\" of a view; remove one of them");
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
    struct json_members members = {};
    bool has_row = false;

    json->objects++;
    if ((stop == STOP_END || stop == STOP_TOO_LONG) && !is_rest && load_form_is_late_etcd(json)) {
        read_again(json);
        stop = load_object_gather(object, "{", UNTIL_KVS);
    }
    if (stop == STOP_KVS)
        begin_kvs(json);
    if (stop == STOP_TOO_LONG)
        load_form_refuse(json, LOAD_TOO_LONG);
    if (stop != STOP_END)
        return false;
    json->input->can_go_on = true;
    json->is_of_view = object->seen.has_values;
    if (load_form_is_settings(json)) {
        read_again(json);
        json->is_flat = true;
        json->is_of_view = false;
        json->member = MEMBER_FIRST;
        return false;
    }
    if (load_form_is_usual_view(json) && read_usual_view(json, row))
        return true;
    if (load_object_parse(object, &members))
        has_row = read_members(json, &members, is_rest, row);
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
        load_form_refuse(json, "the object looks like the frame of a view or of an export of etcd, "
                               "which has no key");
    } else if (json->lacks_current) {
        load_input_refuse(json->input,
                          "the view has no line current, so it is cut short; dump it again, or "
                          "remove its first line to load the keys that it has");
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
            has_row = load_settings_next(json, row);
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

    return json->input->source->encoding == ENCODING_UNSAID &&
           load_likeness_is_base64(&json->likeness[LOAD_VALUE]) && values->has_padding &&
           !values->has_other_size && 2 * values->texts <= values->count;
}

const char *load_json_doubt(const struct load_json *json)
{
    const struct load_likeness *likeness = json->likeness;
    bool has_odd_keys = load_likeness_is_base64(&json->likeness[LOAD_KEY]);

    if (json->input->source->encoding != ENCODING_UNSAID)
        return nullptr;
    if (json->wrapped > 0 && !json->has_unwrapped)
        return "all values are objects with a type and a value, as in a dump of Redis; unwrap them "
               "with jq 'map_values(.value)', or give --encoding text to load them as they stand";
    if (json->has_etcd_key && !json->has_etcd_value)
        return "no key has a value, " LOAD_KEYS_ONLY;
    if (!load_likeness_is_base64(&json->likeness[LOAD_VALUE]) || load_json_has_checksums(json))
        return nullptr;
    if (has_odd_keys && (likeness[LOAD_KEY].has_padding || likeness[LOAD_VALUE].has_padding))
        return "all keys and values look like base64; give --encoding base64-all to decode both, "
               "as for etcd, or --encoding text";
    return likeness[LOAD_VALUE].has_padding ? "all values look like base64; " LOAD_SAY_ENCODING
                                            : nullptr;
}

bool load_json_left_base64(const struct load_json *json)
{
    const struct load_source *source = json->input->source;

    return load_likeness_is_base64(&json->likeness[LOAD_KEY]) &&
           (source->encoding == ENCODING_BASE64 ||
            (source->encoding == ENCODING_UNSAID && !json->likeness[LOAD_VALUE].has_other &&
             !load_json_doubt(json)));
}

void load_json_clear(struct load_json *json)
{
    load_object_clear(&json->object);
}
