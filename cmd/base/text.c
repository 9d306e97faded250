#include "cmd/base/text.h"

#include <ctype.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "gossip/base/hex.h"
#include "gossip/base/utf8.h"

void text_clear(struct text *text)
{
    free(text->data);
    *text = (struct text){};
}

/* Makes room for size more bytes and a zero byte. */
static bool text_reserve(struct text *text, size_t size)
{
    size_t capacity = text->capacity ? text->capacity : 128;
    char *data;

    if (text->failed)
        return false;
    if (size >= SIZE_MAX / 2 - text->size) {
        text->failed = true;
        return false;
    }
    while (capacity <= text->size + size)
        capacity *= 2;
    if (capacity == text->capacity)
        return true;
    data = realloc(text->data, capacity);
    if (!data) {
        text->failed = true;
        return false;
    }
    text->data = data;
    text->capacity = capacity;
    return true;
}

char *text_extend(struct text *text, size_t size)
{
    if ((text->failed || size >= text->capacity - text->size) && !text_reserve(text, size))
        return nullptr;
    text->size += size;
    text->data[text->size] = '\0';
    return text->data + text->size - size;
}

void text_add_bytes(struct text *text, const void *data, size_t size)
{
    char *room = text_extend(text, size);

    if (room && size > 0)
        memcpy(room, data, size);
}

void text_add_char(struct text *text, char character)
{
    char *room = text_extend(text, 1);

    if (room)
        *room = character;
}

void text_add_number(struct text *text, uint64_t number)
{
    char digits[20];
    size_t first = sizeof(digits);

    do
        digits[--first] = (char)('0' + number % 10);
    while ((number /= 10) > 0);
    text_add_bytes(text, digits + first, sizeof(digits) - first);
}

void text_add(struct text *text, const char *string)
{
    text_add_bytes(text, string, strlen(string));
}

void text_print(struct text *text, const char *format, ...)
{
    va_list arguments;
    int size;

    va_start(arguments, format);
    size = vsnprintf(nullptr, 0, format, arguments);
    va_end(arguments);
    if (size < 0 || !text_reserve(text, (size_t)size)) {
        text->failed = true;
        return;
    }
    va_start(arguments, format);
    vsnprintf(text->data + text->size, (size_t)size + 1, format, arguments);
    va_end(arguments);
    text->size += (size_t)size;
}

void text_add_hex(struct text *text, const uint8_t *data, size_t size)
{
    char *room = size < SIZE_MAX / 2 ? text_extend(text, 2 * size) : nullptr;

    if (room)
        hex_write(data, size, room);
}

void text_pad(struct text *text, size_t column)
{
    do
        text_add(text, " ");
    while (!text->failed && text->size < column);
}

/* Control characters, also C1, which xterm obeys even in UTF-8. And characters that are invisible
 * or change the direction of text, since with them a line could look like another one. */
static bool steers_terminal(uint32_t point)
{
    static const struct {
        uint32_t first;
        uint32_t last;
    } ranges[] = {
        {0x00, 0x1f},     {0x7f, 0x9f},     {0xad, 0xad},       {0x61c, 0x61c},
        {0x180e, 0x180e}, {0x200b, 0x200f}, {0x2028, 0x202e},   {0x2060, 0x206f},
        {0xfeff, 0xfeff}, {0xfff0, 0xffff}, {0xe0000, 0xe0fff},
    };

    for (size_t i = 0; i < sizeof(ranges) / sizeof(ranges[0]); i++)
        if (point >= ranges[i].first && point <= ranges[i].last)
            return true;
    return false;
}

/* The bytes whose escape is a backslash and a letter, and these letters. */
static const char named[] = "\t\n\r\\";
static const char letters[] = "tnr\\";

static void add_escaped_byte(struct text *text, uint8_t byte)
{
    const char *found = byte != 0 ? strchr(named, byte) : nullptr;

    if (found)
        text_add_bytes(text, (char[]){'\\', letters[found - named]}, 2);
    else
        text_print(text, "\\x%02x", byte);
}

void text_add_escaped(struct text *text, const void *data, size_t size, enum text_escape escape)
{
    const uint8_t *bytes = data;
    size_t length;

    for (size_t i = 0; i < size; i += length) {
        uint32_t point = 0;

        for (length = 0; i + length < size && bytes[i + length] >= ' ' &&
                         bytes[i + length] <= '~' && bytes[i + length] != '\\';)
            length++;
        if (length > 0) {
            text_add_bytes(text, bytes + i, length);
            continue;
        }
        length = utf8_decode(bytes + i, size - i, &point);
        if (length == 0 || steers_terminal(point) ||
            (point == '\\' && escape != TEXT_ESCAPE_SCRIPT) ||
            (escape == TEXT_ESCAPE_ASCII && point > 0x7e)) {
            length = length ? length : 1;
            for (size_t j = 0; j < length; j++)
                add_escaped_byte(text, bytes[i + j]);
        } else {
            text_add_bytes(text, bytes + i, length);
        }
    }
}

bool text_unescape(char *field, char *end, size_t *ret_size)
{
    char *first = memchr(field, '\\', (size_t)(end - field));
    char *out = first ? first : end;

    *end = '\0';
    for (const char *at = out; at < end; at++) {
        uint8_t byte = (uint8_t)*at;

        if (byte == '\\' && at[1] && strchr(letters, at[1]))
            byte = (uint8_t)named[strchr(letters, *++at) - letters];
        else if (byte == '\\' && end - at > 3 && at[1] == 'x' &&
                 hex_read((char[]){(char)tolower((uint8_t)at[2]), (char)tolower((uint8_t)at[3])}, 1,
                          &byte))
            at += 3;
        else if (*at == '\\')
            return false;
        *out++ = (char)byte;
    }
    *out = '\0';
    *ret_size = (size_t)(out - field);
    return true;
}

static bool is_printable(const char *word, size_t size)
{
    size_t length;

    for (size_t i = 0; i < size; i += length) {
        uint32_t point = 0;

        length = utf8_decode((const uint8_t *)word + i, size - i, &point);
        if (length == 0 || steers_terminal(point))
            return false;
    }
    return true;
}

void text_add_quoted(struct text *text, const char *word)
{
    static const char plain[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_./:-";
    size_t size = strlen(word);
    bool escapes = !is_printable(word, size);

    if (size > 0 && strspn(word, plain) == size) {
        text_add(text, word);
        return;
    }
    text_add(text, escapes ? "$'" : "'");
    for (; *word; word++) {
        if (escapes && !strchr(plain, *word))
            text_print(text, "\\%03o", (unsigned char)*word);
        else if (*word == '\'' || *word == '\\') /* fish obeys a backslash even in quotes. */
            text_print(text, "'\\%c'", *word);
        else
            text_add_bytes(text, word, 1);
    }
    text_add(text, "'");
}

static_assert(sizeof(time_t) == 8, "times after 2038 need glibc 2.34 or musl 1.2");

/* Writes a number over the zeros that end at last. A view shows a time for each value, and printf()
 * would take as long as to read the value. */
static void write_digits(char *last, int number)
{
    for (int i = 0; i < 4 && number > 0; i++, number /= 10)
        last[-i] = (char)('0' + number % 10);
}

void text_add_time(struct text *text, uint64_t time_ms)
{
    static const uint64_t last_ms = UINT64_C(253402300799999); /* 9999-12-31T23:59:59.999Z */
    uint64_t shown_ms = time_ms < last_ms ? time_ms : last_ms;
    time_t seconds = (time_t)(shown_ms / 1000);
    char buffer[] = "0000-00-00T00:00:00.000Z";
    struct tm parts;

    if (!gmtime_r(&seconds, &parts)) {
        text->failed = true;
        return;
    }
    write_digits(buffer + 3, parts.tm_year + 1900);
    write_digits(buffer + 6, parts.tm_mon + 1);
    write_digits(buffer + 9, parts.tm_mday);
    write_digits(buffer + 12, parts.tm_hour);
    write_digits(buffer + 15, parts.tm_min);
    write_digits(buffer + 18, parts.tm_sec);
    write_digits(buffer + 22, (int)(shown_ms % 1000));
    text_add(text, buffer);
}
