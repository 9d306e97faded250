#include "cmd/base/json_writer.h"

#include <stdio.h>
#include <string.h>

#include "gossip/base/base64.h"
#include "gossip/base/utf8.h"

constexpr int ESCAPE_SIZE = 16;

/* The number of bytes at the start of data that stand for themselves. */
static size_t count_plain(const uint8_t *data, size_t size)
{
    const uint64_t ones = UINT64_MAX / 255;
    size_t count = 0;

    /* Eight at a time. Any other byte sets a top bit in one of these words. */
    for (uint64_t word; size - count >= sizeof(word); count += sizeof(word)) {
        memcpy(&word, data + count, sizeof(word));
        if (((word - ones * ' ') | (word + ones) | ((word ^ ones * '"') - ones) |
             ((word ^ ones * '\\') - ones)) &
            ones * 0x80)
            break;
    }
    while (count < size && data[count] >= ' ' && data[count] <= '~' && data[count] != '"' &&
           data[count] != '\\')
        count++;
    return count;
}

static size_t write_unit(uint32_t unit, char *ret_text)
{
    ret_text[0] = '\\';
    ret_text[1] = 'u';
    for (unsigned i = 0; i < 4; i++)
        ret_text[2 + i] = "0123456789ABCDEF"[unit >> (12 - 4 * i) & 15];
    return 6;
}

static size_t write_escape(uint32_t point, char ret_text[ESCAPE_SIZE])
{
    static const char named[] = "\n\t\r\b\f\"\\";
    const char *found = point > 0 && point < 0x80 ? strchr(named, (int)point) : nullptr;

    if (found) {
        ret_text[0] = '\\';
        ret_text[1] = "ntrbf\"\\"[found - named];
        return 2;
    }
    if (point <= 0xffff)
        return write_unit(point, ret_text);
    return write_unit(0xd7c0 + (point >> 10), ret_text) +
           write_unit(0xdc00 + (point & 0x3ff), ret_text + 6);
}

bool json_escape(struct text *text, const void *data, size_t size, size_t maximum)
{
    const uint8_t *bytes = data;

    for (size_t i = 0, length; i < size; i += length) {
        char escape[ESCAPE_SIZE];
        size_t added;
        uint32_t point;

        if ((length = count_plain(bytes + i, size - i)) > 0) {
            added = length;
            text_add_bytes(text, bytes + i, added < maximum ? added : maximum);
        } else {
            length = utf8_decode(bytes + i, size - i, &point);
            added = length > 0 ? write_escape(point, escape)
                               : (size_t)snprintf(escape, sizeof(escape), "\\\\x%02x", bytes[i]);
            length += length == 0;
            text_add_bytes(text, escape, added <= maximum ? added : 0);
        }
        if (added > maximum)
            return false;
        maximum -= added;
    }
    return true;
}

static void add_string(struct text *text, const void *data, size_t size)
{
    struct text shown = {};
    char *room;

    if (count_plain(data, size) == size && (room = text_extend(text, size + 2)) != nullptr) {
        room[0] = room[size + 1] = '"';
        if (size > 0)
            memcpy(room + 1, data, size);
        return;
    }
    if (!utf8_is_valid(data, size)) {
        text_add_escaped(&shown, data, size, TEXT_ESCAPE_ASCII);
        text->failed |= shown.failed;
        data = shown.data;
        size = shown.size;
    }
    text_add_char(text, '"');
    json_escape(text, data, size, SIZE_MAX);
    text_add_char(text, '"');
    text_clear(&shown);
}

void json_put_key(struct text *text, const char *key)
{
    int last = text->size > 0 ? text->data[text->size - 1] : '\n';

    if (last == '"' || (last >= '0' && last <= '9') || last == '}' || last == ']' || last == 'e' ||
        last == 'l')
        text_add_char(text, ',');
    if (key) {
        add_string(text, key, strlen(key));
        text_add_char(text, ':');
    }
}

void json_open(struct text *text, const char *key)
{
    json_put_key(text, key);
    text_add_char(text, '{');
}

void json_close(struct text *text)
{
    text_add_char(text, '}');
}

void json_close_line(struct text *text)
{
    text_add(text, "}\n");
}

void json_open_list(struct text *text, const char *key)
{
    json_put_key(text, key);
    text_add_char(text, '[');
}

void json_close_list(struct text *text)
{
    text_add_char(text, ']');
}

void json_put_bytes(struct text *text, const char *key, const void *data, size_t size)
{
    json_put_key(text, key);
    add_string(text, data, size);
}

void json_put_string(struct text *text, const char *key, const char *string)
{
    if (string)
        json_put_bytes(text, key, string, strlen(string));
    else
        json_put_null(text, key);
}

void json_put_text(struct text *text, const char *key, struct text *value)
{
    text->failed |= value->failed;
    json_put_bytes(text, key, value->data, value->size);
    text_clear(value);
}

void json_put_hex(struct text *text, const char *key, const uint8_t *data, size_t size)
{
    json_put_key(text, key);
    text_add_char(text, '"');
    text_add_hex(text, data, size);
    text_add_char(text, '"');
}

void json_put_base64(struct text *text, const char *key, const uint8_t *data, size_t size)
{
    char *room;

    json_put_key(text, key);
    text_add_char(text, '"');
    if ((room = text_extend(text, base64_size(size, BASE64_PADDED) - 1)) != nullptr)
        base64_write(data, size, BASE64_PADDED, room);
    text_add_char(text, '"');
}

void json_put_time(struct text *text, const char *key, uint64_t time_ms)
{
    json_put_key(text, key);
    text_add_char(text, '"');
    text_add_time(text, time_ms);
    text_add_char(text, '"');
}

void json_put_number(struct text *text, const char *key, uint64_t number)
{
    json_put_key(text, key);
    text_add_number(text, number);
}

void json_put_known(struct text *text, const char *key, uint64_t number)
{
    if (number == UINT64_MAX)
        json_put_null(text, key);
    else
        json_put_number(text, key, number);
}

void json_put_signed(struct text *text, const char *key, int64_t number)
{
    json_put_key(text, key);
    text_add(text, number < 0 ? "-" : "");
    text_add_number(text, number < 0 ? 0 - (uint64_t)number : (uint64_t)number);
}

void json_put_tenths(struct text *text, const char *key, double number)
{
    json_put_key(text, key);
    text_print(text, "%.1f", number);
}

void json_put_flag(struct text *text, const char *key, bool flag)
{
    json_put_key(text, key);
    text_add(text, flag ? "true" : "false");
}

void json_put_null(struct text *text, const char *key)
{
    json_put_key(text, key);
    text_add(text, "null");
}
