/* Reads events, clocks and values from the answers of a node. */
#include "cmd/server/answers/json.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/base/args/when.h"
#include "cmd/base/json_writer.h"
#include "cmd/verbs/client/json_members.h"
#include "gossip/base/base64.h"
#include "gossip/base/hex.h"

bool json_read_cursor(const char *data, size_t size, struct text *ret_text)
{
    json_t *object = json_loadb(data, size, JSON_ALLOW_NUL, nullptr);
    const char *cursor = json_string_value(json_object_get(object, "cursor"));

    if (cursor)
        text_add(ret_text, cursor);
    json_decref(object);
    return cursor != nullptr;
}

static bool read_clock(const json_t *object, json_clock_entry *visit, void *context)
{
    /* json_object_foreach() wants a non-const pointer, but here it only reads. */
    union {
        const json_t *constant;
        json_t *variable;
    } same = {object};
    const char *author;
    json_t *count;

    if (!json_is_object(object))
        return false;
    json_object_foreach(same.variable, author, count)
        visit(context, author, (uint64_t)json_integer_value(count));
    return true;
}

static bool read_hex(const json_t *value, uint8_t *ret_bytes, size_t size)
{
    const char *text = json_string_value(value);

    return text && strlen(text) == 2 * size && hex_read(text, size, ret_bytes);
}

static bool read_data(const json_t *object, struct json_event *event)
{
    const json_t *text = json_object_get(object, "data");
    const char *encoded = json_string_value(json_object_get(object, "data_base64"));

    if (json_is_string(text)) {
        event->size = json_string_length(text);
        event->data = malloc(event->size + 1);
        if (event->data)
            memcpy(event->data, json_string_value(text), event->size);
        return event->data != nullptr;
    }
    if (!encoded)
        return json_is_null(text);
    event->data = malloc(strlen(encoded) + 1);
    return event->data && base64_read(encoded, strlen(encoded), BASE64_PADDED, event->data,
                                      strlen(encoded), &event->size);
}

static bool read_event(const json_t *object, json_clock_entry *visit, void *context,
                       struct json_event *ret_event)
{
    const char *author = json_string_value(json_object_get(object, "author"));
    const char *from = json_string_value(json_object_get(object, "from"));
    const char *via = json_string_value(json_object_get(object, "via"));
    const char *key = json_string_value(json_object_get(object, "key"));
    const char *id = json_string_value(json_object_get(object, "id"));
    const json_t *supersedes = json_object_get(object, "supersedes");
    const json_t *kind = json_object_get(object, "kind");
    bool is_whole;

    *ret_event = (struct json_event){
        .has_supersedes = supersedes != nullptr,
        .is_payload = kind == nullptr,
        .is_context = json_is_string(kind) && strcmp(json_string_value(kind), "context") == 0,
        .is_leave = json_is_string(kind) && strcmp(json_string_value(kind), "leave") == 0};
    is_whole = author && strlen(author) < sizeof(ret_event->author) &&
               read_hex(json_object_get(object, "hash"), ret_event->hash, GOSSIP_HASH_SIZE) &&
               (!supersedes || read_hex(supersedes, ret_event->supersedes, GOSSIP_HASH_SIZE)) &&
               read_data(object, ret_event) &&
               read_clock(json_object_get(object, "clock"), visit, context);
    if (is_whole) {
        memcpy(ret_event->author, author, strlen(author) + 1);
        ret_event->seq = (uint64_t)json_integer_value(json_object_get(object, "seq"));
        snprintf(ret_event->id, sizeof(ret_event->id), "%s", id ? id : "");
        snprintf(ret_event->from, sizeof(ret_event->from), "%s", from ? from : "");
        snprintf(ret_event->via, sizeof(ret_event->via), "%s", via ? via : "");
        snprintf(ret_event->key, sizeof(ret_event->key), "%s", key ? key : "");
    }
    return is_whole;
}

bool json_read_event(const char *data, size_t size, json_clock_entry *visit, void *context,
                     struct json_event *ret_event)
{
    json_t *object = json_loadb(data, size, JSON_ALLOW_NUL, nullptr);
    const char *cursor = json_string_value(json_object_get(object, "cursor"));

    *ret_event = (struct json_event){};
    if (cursor && read_event(object, visit, context, ret_event))
        ret_event->cursor = strdup(cursor);
    json_decref(object);
    return ret_event->cursor != nullptr;
}

bool json_read_logged(const char *data, size_t size, json_clock_entry *visit, void *context,
                      struct json_logged *ret_logged)
{
    json_t *object = json_loadb(data, size, JSON_ALLOW_NUL, nullptr);
    const char *time = json_string_value(json_object_get(object, "time"));
    const char *key = json_string_value(json_object_get(object, "key"));
    const json_t *kind = json_object_get(object, "kind");
    bool is_whole = read_event(object, visit, context, &ret_logged->event) && time &&
                    !when_read(time, 0, &ret_logged->time_ms);
    const char *usual = !key ? "event" : ret_logged->event.data ? "put" : "delete";

    snprintf(ret_logged->key, sizeof(ret_logged->key), "%s", key ? key : "");
    if (json_is_integer(kind))
        snprintf(ret_logged->kind, sizeof(ret_logged->kind), "%" JSON_INTEGER_FORMAT,
                 json_integer_value(kind));
    else
        snprintf(ret_logged->kind, sizeof(ret_logged->kind), "%s",
                 json_is_string(kind) ? json_string_value(kind) : usual);
    json_decref(object);
    return is_whole;
}

void json_event_clear(struct json_event *event)
{
    free(event->data);
    free(event->cursor);
    *event = (struct json_event){};
}

bool json_read_clock(const char *data, size_t size, json_clock_entry *visit, void *context)
{
    json_t *object = json_loadb(data, size, 0, nullptr);
    bool is_clock = read_clock(json_object_get(object, "clock"), visit, context);

    json_decref(object);
    return is_clock;
}

bool json_read_floor(const char *data, size_t size, json_clock_entry *visit, void *context,
                     bool *ret_is_taken)
{
    json_t *object = json_loadb(data, size, 0, nullptr);
    const json_t *floor = json_object_get(object, "floor");
    bool is_there = read_clock(json_object_get(floor, "clock"), visit, context);

    if (is_there)
        *ret_is_taken = json_integer_value(json_object_get(floor, "taken")) > 0;
    json_decref(object);
    return is_there;
}

bool json_read_pruned(const char *data, size_t size, uint64_t *ret_events, char *ret_why,
                      size_t capacity)
{
    json_t *object = json_loadb(data, size, 0, nullptr);
    json_int_t events;
    const char *why;
    bool is_there = json_unpack(object, "{sI ss}", "pruned", &events, "why", &why) == 0;

    if (is_there) {
        *ret_events = (uint64_t)events;
        snprintf(ret_why, capacity, "%s", why);
    }
    json_decref(object);
    return is_there;
}

void json_read_member(const char *data, size_t size, const char *key, char *ret_state,
                      size_t capacity, uint64_t *ret_heard_ms)
{
    const char *end;

    ret_state[0] = '\0';
    while (size > 0 && !ret_state[0] && (end = memchr(data, '\n', size)) != nullptr) {
        json_t *object = json_loadb(data, (size_t)(end - data), 0, nullptr);
        const char *found;
        const char *state;

        if (json_unpack(object, "{ss ss}", "key", &found, "state", &state) == 0 &&
            strcmp(found, key) == 0) {
            snprintf(ret_state, capacity, "%s", state);
            *ret_heard_ms = (uint64_t)json_integer_value(json_object_get(object, "heard_ms"));
        }
        json_decref(object);
        size -= (size_t)(end + 1 - data);
        data = end + 1;
    }
}

bool json_read_traffic(const char *data, size_t size, uint64_t *ret_datagrams, uint64_t *ret_bytes)
{
    json_t *object = json_loadb(data, size, 0, nullptr);
    const json_t *counters = json_object_get(object, "counters");
    const json_t *datagrams = json_object_get(counters, "datagrams_sent");
    const json_t *bytes = json_object_get(counters, "bytes_sent");
    bool is_there = json_is_integer(datagrams) && json_is_integer(bytes);

    if (is_there) {
        *ret_datagrams = (uint64_t)json_integer_value(datagrams);
        *ret_bytes = (uint64_t)json_integer_value(bytes);
    }
    json_decref(object);
    return is_there;
}

bool json_read_renewals(const char *data, size_t size, struct json_renewals *ret_renewals)
{
    json_t *object = json_loadb(data, size, 0, nullptr);
    json_int_t newest = 0;
    json_int_t held = -1;
    bool is_there =
        json_unpack(object, "{sI s?I}", "renewals", &newest, "renewals_held", &held) == 0 &&
        read_hex(json_object_get(object, "cluster"), ret_renewals->cluster, GOSSIP_KEY_SIZE);

    json_decref(object);
    ret_renewals->newest = (uint64_t)newest;
    ret_renewals->held = (uint64_t)(held < 0 ? newest : held);
    return is_there;
}

uint64_t json_read_files(const char *data, size_t size)
{
    json_t *object = json_loadb(data, size, 0, nullptr);
    json_int_t files = -1;

    (void)json_unpack(object, "{s{sI}}", "disk", "files", &files);
    json_decref(object);
    return (uint64_t)files;
}

static char *copy_string(const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));

    return text ? strdup(text) : nullptr;
}

char *json_read_string(const char *data, size_t size, const char *name)
{
    json_t *object = json_loadb(data, size, 0, nullptr);
    char *string = copy_string(object, name);

    json_decref(object);
    return string;
}

static bool read_value(const json_t *object, struct json_value *ret_value)
{
    struct json_event event = {};
    bool is_whole = read_data(object, &event);

    *ret_value = (struct json_value){
        copy_string(object, "dot"), copy_string(object, "time"), event.data, event.size,
        (uint64_t)json_integer_value(json_object_get(object, "ttl_ms"))};
    return is_whole && ret_value->dot && ret_value->time && ret_value->data;
}

static bool read_list(const json_t *list, struct json_values *values)
{
    bool is_whole;

    values->items = calloc(json_array_size(list) + 1, sizeof(*values->items));
    is_whole = values->items != nullptr;
    for (; is_whole && values->count < json_array_size(list); values->count++)
        is_whole = read_value(json_array_get(list, values->count), &values->items[values->count]);
    return is_whole;
}

bool json_read_step(const char *data, size_t size, struct json_step *ret_step)
{
    json_t *object = json_loadb(data, size, JSON_ALLOW_NUL, nullptr);
    struct json_step step = {
        .action = copy_string(object, "action"),
        .why = copy_string(object, "why"),
        .same_as = copy_string(object, "same_as"),
        .is_absent = json_is_true(json_object_get(object, "absent")),
        .old = {.key = copy_string(object, "key"), .context = copy_string(object, "context")}};
    bool is_whole = step.action && step.old.key && step.old.context &&
                    read_list(json_object_get(object, "now"), &step.now) &&
                    read_list(json_object_get(object, "old"), &step.old);

    json_decref(object);
    *ret_step = step;
    return is_whole;
}

void json_step_clear(struct json_step *step)
{
    free(step->action);
    free(step->why);
    free(step->same_as);
    json_values_clear(&step->now);
    json_values_clear(&step->old);
    *step = (struct json_step){};
}

bool json_read_version(const char *data, size_t size, struct json_values *ret_values)
{
    json_t *object = json_loadb(data, size, JSON_ALLOW_NUL, nullptr);
    struct json_value *value = calloc(1, sizeof(*value));
    bool is_whole = value && (read_value(object, value) ||
                              (value->dot && json_is_true(json_object_get(object, "deleted"))));

    json_decref(object);
    *ret_values = (struct json_values){.items = value, .count = value != nullptr};
    return is_whole;
}

bool json_read_values(const char *data, size_t size, struct json_values *ret_values)
{
    json_t *object = json_loadb(data, size, JSON_ALLOW_NUL, nullptr);
    const json_t *list = json_object_get(object, "values");
    struct json_values values = {.context = copy_string(object, "context")};
    bool is_whole = json_is_array(list) && values.context && read_list(list, &values);

    if (is_whole && json_object_get(object, "base"))
        is_whole = read_value(json_object_get(object, "base"), &values.base);
    values.key = copy_string(object, "key");
    values.has_delete = json_is_true(json_object_get(object, "concurrent_delete"));
    values.is_total = json_is_true(json_object_get(object, "total"));
    values.is_base_pruned = json_is_true(json_object_get(object, "base_pruned"));
    json_decref(object);
    *ret_values = values;
    return is_whole;
}

static const char *read_loaded(const json_t *object, struct json_values *values)
{
    const json_t *list = json_object_get(object, "values");

    values->key = copy_string(object, "key");
    values->items = calloc(json_array_size(list) + 1, sizeof(*values->items));
    if (!values->key || !values->items || !json_is_array(list))
        return JSON_NO_ROW;
    if (strlen(values->key) != json_string_length(json_object_get(object, "key")))
        return "the key has a zero byte; remove that";
    while (values->count < json_array_size(list)) {
        const json_t *item = json_array_get(list, values->count);
        const json_t *ttl = json_object_get(item, "ttl_ms");
        uint64_t ttl_ms = (uint64_t)json_integer_value(ttl);
        struct json_event event = {};
        bool is_whole = read_data(item, &event);

        values->items[values->count++] =
            (struct json_value){.data = event.data, .size = event.size, .ttl_ms = ttl_ms};
        if (!is_whole || !event.data)
            return "a value has no data; give a string as data, or base64 as data_base64";
        if (ttl && (ttl_ms == 0 || ttl_ms > GOSSIP_TTL_MAX_MS))
            return "ttl_ms is out of range; give whole milliseconds, or leave it out";
    }
    return nullptr;
}

const char *json_read_loaded(const char *line, bool *is_open, struct json_values *ret_values)
{
    json_t *object = json_loads(line, JSON_ALLOW_NUL | JSON_REJECT_DUPLICATES, nullptr);
    bool is_reset = json_object_get(object, "reset") != nullptr;
    const char *fault = nullptr;

    *ret_values = (struct json_values){};
    if (!json_object_get(object, "key") && (is_reset || json_object_get(object, "current")))
        *is_open = is_reset || json_is_true(json_object_get(object, "incomplete"));
    else
        fault = read_loaded(object, ret_values);
    json_decref(object);
    return fault;
}

static void clear_value(struct json_value *value)
{
    free(value->dot);
    free(value->time);
    free(value->data);
}

void json_values_clear(struct json_values *values)
{
    for (size_t i = 0; i < values->count; i++)
        clear_value(&values->items[i]);
    clear_value(&values->base);
    free(values->items);
    free(values->context);
    free(values->key);
    *values = (struct json_values){};
}

bool json_read_error(const char *data, size_t size, struct text *ret_text)
{
    json_t *object = json_loadb(data, size, 0, nullptr);
    const char *error = json_string_value(json_object_get(object, "error"));
    const char *hint = json_string_value(json_object_get(object, "hint"));

    if (error)
        text_add_escaped(ret_text, error, strlen(error), TEXT_ESCAPE_ASCII);
    if (error && hint) {
        text_add(ret_text, "; ");
        text_add_escaped(ret_text, hint, strlen(hint), TEXT_ESCAPE_ASCII);
    }
    json_decref(object);
    return error != nullptr;
}

bool json_backup_has_ended(const char *data, size_t size, const char *path, bool *ret_is_other)
{
    json_t *object = json_loadb(data, size, 0, nullptr);
    const json_t *told = json_object_get(object, "backup");
    bool is_done = json_is_true(json_object_get(object, "done"));
    struct text written = {};
    json_t *ours;

    json_put_string(&written, nullptr, path); /* As the node does, if path is not UTF-8. */
    ours = json_loadb(written.data, written.size, JSON_DECODE_ANY, nullptr);
    *ret_is_other = told && ours && !json_equal(told, ours);
    text_clear(&written);
    json_decref(ours);
    json_decref(object);
    return is_done || *ret_is_other;
}

static enum json_kind kind_of(const json_t *value)
{
    static const enum json_kind kinds[] = {
        [JSON_OBJECT] = KIND_OBJECT,  [JSON_ARRAY] = KIND_OTHER, [JSON_STRING] = KIND_STRING,
        [JSON_INTEGER] = KIND_NUMBER, [JSON_REAL] = KIND_NUMBER, [JSON_TRUE] = KIND_TRUE,
        [JSON_FALSE] = KIND_OTHER,    [JSON_NULL] = KIND_NULL};

    return kinds[json_typeof(value)];
}

static const char *remedy_for(const json_error_t *error)
{
    if (json_error_code(error) == json_error_duplicate_key)
        return "rename or remove one of the two";
    if (json_error_code(error) == json_error_numeric_overflow)
        return "put quotes around the number";
    if (strstr(error->text, "invalid Unicode"))
        return "remove this half of a surrogate pair";
    if (strstr(error->text, "invalid token") || strstr(error->text, "near '/'"))
        return "put double quotes around text, and remove comments";
    if (strstr(error->text, "near '}'") || strstr(error->text, "near ']'"))
        return "remove a last comma, or add what is missing";
    if (strstr(error->text, "string or '}' expected"))
        return "put double quotes around the name";
    if (strstr(error->text, "expected near '\"") && !strstr(error->text, "':' expected"))
        return "put a comma before it";
    if (strstr(error->text, "invalid escape"))
        return "write a backslash twice";
    return "correct it there";
}

bool json_read_members(const char *data, size_t size, struct json_members *ret_members)
{
    json_error_t error;
    /* Other programs write ids that are too large for the integers of Jansson. */
    json_t *object = json_loadb(
        data, size, JSON_ALLOW_NUL | JSON_REJECT_DUPLICATES | JSON_DECODE_INT_AS_REAL, &error);
    struct json_member *items = calloc(json_object_size(object) + 1, sizeof(*items));
    const char *name;
    json_t *value;

    *ret_members = (struct json_members){.items = items, .parsed = object};
    if (!items || (!object && json_error_code(&error) == json_error_out_of_memory))
        return false;
    if (!object) {
        snprintf(ret_members->fault, sizeof(ret_members->fault), "%s; %s", error.text,
                 remedy_for(&error));
        ret_members->fault_line = error.line > 0 ? (size_t)error.line : 1;
    }
    json_object_foreach(object, name, value) items[ret_members->count++] =
        (struct json_member){name, kind_of(value), json_string_value(value),
                             json_string_length(value), json_number_value(value)};
    return true;
}

void json_members_clear(struct json_members *members)
{
    json_decref(members->parsed);
    free(members->items);
    *members = (struct json_members){};
}

struct json_member json_members_get(const struct json_members *members, const char *name)
{
    for (size_t i = 0; i < members->count; i++)
        if (strcmp(members->items[i].name, name) == 0)
            return members->items[i];
    return (struct json_member){};
}
