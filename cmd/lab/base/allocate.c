#include "cmd/lab/base/allocate.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static bool is_library;

void room_set_library(void)
{
    is_library = true;
}

void room_give_up(void)
{
    fputs("gossip lab: no memory is left: free some, or use fewer nodes or events\n", stderr);
    if (is_library)
        abort();
    exit(71); /* EX_OSERR */
}

void *room_for(void *items, size_t *capacity, size_t count, size_t size)
{
    size_t wider = *capacity == 0 ? 16 : *capacity;
    char *room;

    if (count <= *capacity)
        return items;
    while (wider < count)
        wider *= 2;
    room = realloc(items, wider * size);
    if (room == nullptr)
        room_give_up();
    memset(room + *capacity * size, 0, (wider - *capacity) * size);
    *capacity = wider;
    return room;
}

void *room_new(size_t size)
{
    void *room = calloc(1, size);

    if (room == nullptr)
        room_give_up();
    return room;
}

char *room_copy(const void *data, size_t size)
{
    char *copy = room_new(size + 1);

    if (size > 0)
        memcpy(copy, data, size);
    return copy;
}

char *room_string(const char *string)
{
    return string ? room_copy(string, strlen(string)) : nullptr;
}

char *room_print(const char *format, ...)
{
    va_list arguments;
    char *text;

    va_start(arguments, format);
    if (vasprintf(&text, format, arguments) < 0)
        room_give_up();
    va_end(arguments);
    return text;
}

const char *room_text(const struct text *text)
{
    if (text->failed)
        room_give_up();
    return text->data ? text->data : "";
}
