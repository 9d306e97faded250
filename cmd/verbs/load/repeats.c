#include "cmd/verbs/load/repeats.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/base/allocate.h"
#include "cmd/base/exit.h"

enum { WARNINGS_MAX = 10 };

struct load_repeat {
    char *key;
    uint64_t place;
    uint64_t line;
    uint64_t next_line; /* Where the key comes again. */
    bool is_expected;
};

void load_repeats_note(struct load_repeats *repeats, const char *key, uint64_t place, uint64_t line,
                       bool is_expected)
{
    *ROOM_ADD(repeats->rows, repeats->count, repeats->capacity) = (struct load_repeat){
        .key = room_string(key), .place = place, .line = line, .is_expected = is_expected};
}

static int by_place(const void *a, const void *b)
{
    const struct load_repeat *x = a;
    const struct load_repeat *y = b;

    return (x->place > y->place) - (x->place < y->place);
}

static int by_key(const void *a, const void *b)
{
    int order = strcmp(((const struct load_repeat *)a)->key, ((const struct load_repeat *)b)->key);

    return order != 0 ? order : by_place(a, b);
}

static void warn(const struct load_repeats *repeats, const char *name)
{
    size_t warnings = 0;

    for (size_t i = 0; i < repeats->count; i++) {
        const struct load_repeat *row = &repeats->rows[i];
        struct text key = {0};

        if (row->is_expected || ++warnings > WARNINGS_MAX)
            continue;
        text_add_quoted(&key, row->key);
        complain("load: %s, line %" PRIu64 ": the key %s comes again at line %" PRIu64
                 "; only its last value counts",
                 name, row->line, room_text(&key), row->next_line);
        text_clear(&key);
    }
    if (warnings > WARNINGS_MAX)
        complain("load: in all, %zu rows are left out because their key comes again", warnings);
}

void load_repeats_find(struct load_repeats *repeats, const char *name)
{
    struct load_repeat *rows = repeats->rows;
    size_t found = 0;

    if (repeats->count == 0)
        return;
    qsort(rows, repeats->count, sizeof(*rows), by_key);
    for (size_t i = 0; i < repeats->count; i++) {
        if (i + 1 < repeats->count && strcmp(rows[i].key, rows[i + 1].key) == 0) {
            rows[i].next_line = rows[i + 1].line;
            rows[found++] = rows[i];
        } else {
            free(rows[i].key);
        }
    }
    repeats->count = found;
    qsort(rows, found, sizeof(*rows), by_place);
    warn(repeats, name);
}

bool load_repeats_has(struct load_repeats *repeats, const char *key, uint64_t place)
{
    if (repeats->passed == repeats->count || repeats->rows[repeats->passed].place != place)
        return false;
    /* The file may have changed between the two readings. */
    return strcmp(repeats->rows[repeats->passed++].key, key) == 0;
}

void load_repeats_clear(struct load_repeats *repeats)
{
    for (size_t i = 0; i < repeats->count; i++)
        free(repeats->rows[i].key);
    free(repeats->rows);
    *repeats = (struct load_repeats){0};
}
