#include "cmd/verbs/common/preview.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "cmd/base/console/complain.h"
#include "cmd/base/console/ticker.h"
#include "cmd/base/json_writer.h"
#include "cmd/base/units.h"
#include "cmd/lab/base/allocate.h"

constexpr int CHANGES_SHOWN = 10;
constexpr int BYTES_SHOWN = 60;
constexpr int KEY_COLUMN = 8;
constexpr int VALUE_COLUMN = 28;

static const char *const words[PREVIEW_KINDS] = {"new", "changed", "deleted", "equal"};

void preview_begin_line(struct text *text, const char *word, const char *key)
{
    size_t start = text->size;

    text_add(text, word);
    text_pad(text, start + KEY_COLUMN);
    text_add_escaped(text, key, strlen(key), TEXT_ESCAPE_TERMINAL);
    text_add(text, " ");
    text_pad(text, start + VALUE_COLUMN);
}

static void add_value(struct text *text, const struct json_value *value)
{
    size_t size = value->size < BYTES_SHOWN ? value->size : BYTES_SHOWN;

    while (size > 0 && size < value->size && (value->data[size] & 0xc0) == 0x80)
        size--; /* Do not end within a character. */
    text_add_escaped(text, value->data, size, TEXT_ESCAPE_TERMINAL);
    if (value->size == 0)
        text_add(text, "(empty)");
    if (size < value->size)
        text_print(text, "... (%zu bytes)", value->size);
    if (value->ttl_ms > 0)
        text_print(text, " (ttl %s)", units_write(MEASURE_TIME, value->ttl_ms).text);
}

void preview_add_values(struct text *text, const struct json_values *values, bool with_dots)
{
    if (values->count == 0)
        text_add(text, "(none)");
    for (size_t i = 0; i < values->count; i++) {
        text_add(text, i > 0 ? " | " : "");
        add_value(text, &values->items[i]);
        if (with_dots)
            text_print(text, " (%s)", values->items[i].dot);
    }
}

bool preview_is_equal(const struct json_values *a, const struct json_values *b)
{
    for (size_t i = 0; i < a->count && i < b->count; i++)
        if (a->items[i].size != b->items[i].size || a->items[i].ttl_ms != b->items[i].ttl_ms ||
            memcmp(a->items[i].data, b->items[i].data, a->items[i].size) != 0)
            return false;
    return a->count == b->count;
}

static enum preview_kind kind_of(const struct json_values *held, const struct json_values *wanted)
{
    if (preview_is_equal(held, wanted))
        return PREVIEW_EQUAL;
    if (held->count == 0)
        return PREVIEW_NEW;
    return wanted->count == 0 ? PREVIEW_DELETED : PREVIEW_CHANGED;
}

void preview_note(struct preview *preview, const char *key, const struct json_values *held,
                  const struct json_values *wanted)
{
    enum preview_kind kind = kind_of(held, wanted);

    preview->counts[kind]++;
    if (kind == PREVIEW_EQUAL || ++preview->changes > CHANGES_SHOWN)
        return;
    preview_begin_line(&preview->first, words[kind], key);
    preview_add_values(&preview->first, kind == PREVIEW_NEW ? wanted : held, false);
    if (kind == PREVIEW_CHANGED) {
        text_add(&preview->first, " -> ");
        preview_add_values(&preview->first, wanted, false);
    }
    text_add(&preview->first, "\n");
}

void preview_tell(const struct preview *preview, const char *verb)
{
    struct text counts = {};

    ticker_erase();
    fputs(room_text(&preview->first), stderr);
    if (preview->changes > CHANGES_SHOWN)
        fprintf(stderr, "and %" PRIu64 " more\n", preview->changes - CHANGES_SHOWN);
    for (size_t i = 0; i < PREVIEW_KINDS; i++)
        text_print(&counts, "%s%" PRIu64 " %s", i > 0 ? ", " : "", preview->counts[i], words[i]);
    complain("%s --check: %s; nothing was written", verb, room_text(&counts));
    text_clear(&counts);
}

void preview_put_counts(const struct preview *preview, struct text *json)
{
    for (size_t i = 0; i < PREVIEW_KINDS; i++)
        json_put_number(json, words[i], preview->counts[i]);
}

void preview_clear(struct preview *preview)
{
    text_clear(&preview->first);
    *preview = (struct preview){};
}
