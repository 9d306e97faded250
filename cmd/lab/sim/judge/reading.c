#include "cmd/lab/sim/judge/reading.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/lab/base/allocate.h"

struct reading *reading_create(unsigned node, const char *key)
{
    struct reading *reading = room_new(sizeof(*reading));

    reading->node = node;
    reading->key = room_string(key);
    return reading;
}

void reading_destroy(struct reading *reading)
{
    if (!reading)
        return;
    for (size_t i = 0; i < reading->count; i++)
        free(reading->values[i].data);
    free(reading->values);
    text_clear(&reading->writes);
    free(reading->key);
    free(reading->context);
    free(reading->problem);
    free(reading);
}

void reading_add(struct reading *reading, const void *data, size_t size)
{
    *ROOM_ADD(reading->values, reading->count, reading->capacity) =
        (struct script_text){room_copy(data, size), size};
}

void reading_fail(struct reading *reading, const char *problem)
{
    free(reading->problem);
    reading->problem = room_string(problem);
}

void reading_add_write(struct reading *reading, const char *node, uint64_t seq, const char *time)
{
    text_print(&reading->writes, "%s%s:%" PRIu64 " of %s", reading->writes.size > 0 ? ", " : "",
               node, seq, time);
    if (reading->writes.failed)
        room_give_up();
}

void reading_take_output(struct reading *reading, int code, const char *output, size_t size)
{
    constexpr int SHOWN_MAX = 400;
    struct text problem = {};

    while (size > 0 && (output[size - 1] == '\n' || output[size - 1] == '\r'))
        size--;
    if (code == 0) {
        reading_add(reading, output, size);
        return;
    }
    text_print(&problem, "it has ended with %d%s", code, size > 0 ? ": " : "");
    if (size > 0)
        reading_quote(output, size < SHOWN_MAX ? size : SHOWN_MAX, &problem);
    reading_fail(reading, room_text(&problem));
    text_clear(&problem);
}

static bool is_equal(const struct script_text *a, const struct script_text *b)
{
    return a->size == b->size && memcmp(a->data, b->data, a->size) == 0;
}

static size_t count_equal(const struct script_text *values, size_t count,
                          const struct script_text *value)
{
    size_t found = 0;

    for (size_t i = 0; i < count; i++)
        found += is_equal(&values[i], value);
    return found;
}

bool reading_has(const struct reading *reading, const struct script_text *values, size_t count)
{
    if (reading->count != count)
        return false;
    for (size_t i = 0; i < count; i++)
        if (count_equal(reading->values, count, &values[i]) !=
            count_equal(values, count, &values[i]))
            return false;
    return true;
}

bool reading_starts_with(const struct reading *reading, const struct script_text *values,
                         size_t count)
{
    if (reading->count < count)
        return false;
    for (size_t i = 0; i < count; i++)
        if (!is_equal(&reading->values[i], &values[i]))
            return false;
    return true;
}

void reading_quote(const char *data, size_t size, struct text *ret_text)
{
    size_t start = 0;

    text_add(ret_text, "\"");
    for (size_t i = 0; i < size; i++) {
        if (data[i] != '"' && data[i] != '\r')
            continue;
        text_add_escaped(ret_text, data + start, i - start, TEXT_ESCAPE_TERMINAL);
        text_add(ret_text, data[i] == '"' ? "\\\"" : "\\x0d"); /* Scripts have no \r. */
        start = i + 1;
    }
    text_add_escaped(ret_text, data + start, size - start, TEXT_ESCAPE_TERMINAL);
    text_add(ret_text, "\"");
}

void reading_print(const struct reading *reading, struct text *ret_text)
{
    if (reading->count == 0)
        text_add(ret_text, "none");
    for (size_t i = 0; i < reading->count; i++) {
        text_add(ret_text, i > 0 ? " " : "");
        reading_quote(reading->values[i].data, reading->values[i].size, ret_text);
    }
}
