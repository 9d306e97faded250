#include "cmd/verbs/load/object.h"

#include <errno.h>
#include <string.h>
#include <strings.h>

#include "cmd/lab/base/allocate.h"
#include "cmd/verbs/client/json_members.h"

#define NOT_WHOLE "this is no whole line or object of JSON: "

/* Where the reader is in an object. Positions count in its text. */
struct scan {
    enum load_until until;
    size_t depth;
    bool is_quoted;
    bool is_escaped;
    int before;      /* The last byte outside of strings that is no blank. */
    size_t name;     /* Where the last string of the outermost object begins, with its quote, */
    size_t name_end; /* and where it ends. */
};

bool load_object_is_blank(int byte)
{
    return byte == ' ' || byte == '\t' || byte == '\r' || byte == '\n';
}

static void read_name(struct load_object *object, const struct scan *scan)
{
    const char *quoted = object->text.data + scan->name;
    size_t size = scan->name_end - scan->name;
    struct text *name = &object->name;
    struct json_members members;

    name->size = 0;
    if (!memchr(quoted, '\\', size)) {
        text_add_bytes(name, quoted + 1, size - 2);
        return;
    }
    text_print(name, "{%.*s:0}", (int)size, quoted);
    if (!json_read_members(room_text(name), name->size, &members))
        load_input_fail(object->input, ENOMEM);
    name->size = 0;
    text_add(name, members.count > 0 ? members.items->name : "");
    json_members_clear(&members);
}

static bool is_named(const struct load_object *object, const char *name)
{
    return strcmp(room_text(&object->name), name) == 0;
}

/* Notes a member whose value comes next. */
static void note_member(struct load_object *object, const struct scan *scan)
{
    const char *const *names = object->input->source->names;
    struct load_seen *seen = &object->seen;

    read_name(object, scan);
    for (size_t i = 0; i < LOAD_COLUMNS; i++) {
        if (scan->until == UNTIL_COMMA ||
            (is_named(object, names[i]) && !is_named(object, "values")))
            seen->spans[i].start = object->text.size;
        seen->is_like[i] |= strcasecmp(room_text(&object->name), names[i]) == 0;
    }
    seen->has_values |= is_named(object, "values");
    seen->has_header |= is_named(object, "header") && !is_named(object, names[LOAD_VALUE]);
    seen->has_other |= !is_named(object, "header") && !is_named(object, "count") &&
                       !is_named(object, "more") && !is_named(object, "kvs");
    seen->has_marker |= is_named(object, "reset") || is_named(object, "current");
}

/* Notes a byte that stands outside of strings, and right in the outermost object. */
static void scan_member(struct load_object *object, struct scan *scan, int byte)
{
    struct load_span *spans = object->seen.spans;

    if (byte == '"')
        scan->name = object->text.size - 1;
    for (size_t i = 0; i < LOAD_COLUMNS; i++)
        if ((byte == ',' || byte == '}') && spans[i].start > spans[i].end)
            spans[i].end = object->text.size - 1;
    if (byte == ':' && scan->before == '"')
        note_member(object, scan);
}

/* Refuses an object that cannot be whole any more, so that a broken line is found at once. */
static bool scan_byte(struct load_object *object, struct scan *scan, int byte)
{
    struct load_input *input = object->input;

    if (byte == EOF)
        return load_input_refuse(input, NOT_WHOLE "the file ends inside it; close its quotes and "
                                                  "braces, or export it again");
    if (scan->is_quoted && byte == '\n') {
        input->number = input->lines;
        return load_input_refuse(input, NOT_WHOLE "a string is open at the end of the line; close "
                                                  "it, or write the line break as \\n");
    }
    if (scan->is_quoted) {
        scan->is_quoted = scan->is_escaped || byte != '"';
        scan->is_escaped = !scan->is_escaped && byte == '\\';
        scan->name_end = object->text.size;
        return true;
    }
    if (scan->depth == 1 && byte == '{' && scan->before != ':')
        return load_input_refuse(input, NOT_WHOLE "another object begins inside it, without a "
                                                  "name; add the } or the name that is missing");
    if (scan->depth == 1)
        scan_member(object, scan, byte);
    object->seen.has_table |= scan->depth == 2 && byte == '{' && scan->before == '[';
    scan->is_quoted = byte == '"';
    scan->depth += byte == '{' || byte == '[';
    scan->depth -= byte == '}' || byte == ']';
    object->seen.parts += byte == '{' || byte == '[' || byte == ',' || byte == '"';
    scan->before = load_object_is_blank(byte) ? scan->before : byte;
    return true;
}

enum load_stop load_object_gather(struct load_object *object, const char *start,
                                  enum load_until until)
{
    struct scan scan = {.until = until, .depth = 1};
    struct text *text = &object->text;

    object->seen = (struct load_seen){};
    object->name.size = text->size = 0;
    text_add(&object->name, "");
    text_add(text, start);
    while (scan.depth > 0) {
        int byte;

        if (text->size >= LOAD_ROW_MAX)
            return STOP_TOO_LONG;
        byte = load_input_take(object->input);
        text_add_char(text, (char)byte);
        if (text->failed ? !load_input_fail(object->input, ENOMEM)
                         : !scan_byte(object, &scan, byte))
            return STOP_FAULT;
        if (scan.is_quoted)
            continue;
        if (until == UNTIL_COMMA && byte == ',' && scan.depth == 1) {
            text->data[text->size - 1] = '}';
            return STOP_COMMA;
        }
        object->seen.has_frame |= byte == '{' && scan.depth == 2 && is_named(object, "header");
        if (byte == '[' && scan.depth == 2 && is_named(object, "kvs")) {
            object->seen.has_kvs = true;
            if (until == UNTIL_KVS || (until == UNTIL_END && object->seen.has_header))
                return STOP_KVS;
        }
    }
    return STOP_END;
}

bool load_object_parse(struct load_object *object, struct json_members *ret_members)
{
    struct load_input *input = object->input;

    *ret_members = (struct json_members){};
    if (object->seen.parts > LOAD_PARTS_MAX)
        return load_input_refuse(input,
                                 "the row has more than %d parts (strings, commas and brackets); "
                                 "split the value, or write it as one string",
                                 LOAD_PARTS_MAX);
    if (!load_input_check_text(input, &object->text))
        return false;
    if (!json_read_members(object->text.data, object->text.size, ret_members))
        return load_input_fail(input, ENOMEM);
    if (!ret_members->fault[0])
        return true;
    input->number += ret_members->fault_line - 1;
    return load_input_refuse(input, "bad JSON: %s", ret_members->fault);
}

struct text load_object_written(const struct load_object *object, size_t column)
{
    char *start = object->text.data + object->seen.spans[column].start;
    char *end = object->text.data + object->seen.spans[column].end;

    while (start < end && load_object_is_blank(*start))
        start++;
    while (start < end && load_object_is_blank(end[-1]))
        end--;
    return (struct text){.data = start, .size = (size_t)(end - start)};
}

void load_object_clear(struct load_object *object)
{
    text_clear(&object->text);
    text_clear(&object->name);
}

size_t load_object_pass_blanks(struct load_input *input, size_t ahead)
{
    while (ahead < LOAD_AHEAD_MAX - 2 && load_object_is_blank(load_input_peek(input, ahead)))
        ahead++;
    return ahead;
}

struct json_value load_object_value(const struct load_object *object, size_t column,
                                    struct json_member member)
{
    struct text written = load_object_written(object, column);

    return member.kind == KIND_STRING ? load_value_of(member.string, member.size)
                                      : load_value_of(written.data, written.size);
}
