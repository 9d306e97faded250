#include "gossip/base/typed.h"

#include <string.h>

size_t typed_mark_size(const char *text, size_t size)
{
    static const char mark[] = {'\xef', '\xbb', '\xbf'};

    return size >= sizeof(mark) && memcmp(text, mark, sizeof(mark)) == 0 ? sizeof(mark) : 0;
}

bool typed_has_utf16_mark(const char *text, size_t size)
{
    return size >= 2 && (memcmp(text, "\xff\xfe", 2) == 0 || memcmp(text, "\xfe\xff", 2) == 0);
}

bool typed_is_utf16(const char *text, size_t size)
{
    /* An ASCII letter has a zero byte before or after it. */
    return typed_has_utf16_mark(text, size) ||
           (size >= 2 && (text[0] == '\0') != (text[1] == '\0'));
}

const char *typed_compressor(const void *start, size_t size)
{
    static const char *const marks[][2] = {{"\x1f\x8b", "gzip"},     {"\x28\xb5\x2f\xfd", "zstd"},
                                           {"\xfd\x37zXZ", "xz"},    {"BZh", "bzip2"},
                                           {"\x04\x22M\x18", "lz4"}, {"PK\3\4", "zip"}};

    for (size_t i = 0; i < sizeof(marks) / sizeof(marks[0]); i++) {
        if (size >= strlen(marks[i][0]) && memcmp(start, marks[i][0], strlen(marks[i][0])) == 0)
            return marks[i][1];
    }
    return nullptr;
}

void typed_begin(struct typed *typed, const char *text, size_t size)
{
    *typed = (struct typed){.at = text, .end = text};
    if (size > 0) {
        typed->at += typed_mark_size(text, size);
        typed->end += size;
        typed->line_end = memchr(text, '\n', size) == nullptr ? '\r' : '\n';
    }
}

static bool is_blank(char byte)
{
    return byte == ' ' || byte == '\t' || byte == '\r';
}

bool typed_next(struct typed *typed, const char **ret_line, size_t *ret_size)
{
    while (typed->at < typed->end) {
        const char *start = typed->at;
        const char *stop = memchr(start, typed->line_end, (size_t)(typed->end - start));

        if (stop == nullptr)
            stop = typed->end;
        typed->at = stop < typed->end ? stop + 1 : stop;
        typed->line++;
        while (start < stop && is_blank(*start))
            start++;
        while (start < stop && is_blank(stop[-1]))
            stop--;
        if (start < stop) {
            *ret_line = start;
            *ret_size = (size_t)(stop - start);
            return true;
        }
    }
    typed->line++;
    return false;
}
