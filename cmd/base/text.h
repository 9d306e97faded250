/*
 * Text that grows. When memory runs out, failed is set and stays set, so a caller needs to check
 * only once, at the end. A struct text of zero bytes is valid and empty.
 */
#ifndef CMD_TEXT_H
#define CMD_TEXT_H

#include <stddef.h>
#include <stdint.h>

struct text {
    char *data; /* Ends with a zero byte, which size does not count. NULL if nothing was added. */
    size_t size;
    size_t capacity;
    bool failed;
};

void text_clear(struct text *text);

void text_add(struct text *text, const char *string);
void text_add_bytes(struct text *text, const void *data, size_t size);
void text_print(struct text *text, const char *format, ...) __attribute__((format(printf, 2, 3)));
void text_add_hex(struct text *text, const uint8_t *data, size_t size);
void text_add_char(struct text *text, char character);
void text_add_number(struct text *text, uint64_t number);

/* Adds size bytes, and returns them for the caller to fill. NULL if the text has failed. */
char *text_extend(struct text *text, size_t size);

/* Adds at least one space, and more until size is column. */
void text_pad(struct text *text, size_t column);

enum text_escape {
    /* Keep printable UTF-8. Escape what could control a terminal, and backslashes. */
    TEXT_ESCAPE_TERMINAL,
    /* The same for a line of a script, but keep backslashes: the script has
     * escaped them already. */
    TEXT_ESCAPE_SCRIPT,
    TEXT_ESCAPE_ASCII, /* Keep only printable ASCII. */
};

/* Adds data of any origin and makes it safe for a terminal: other bytes become
 * \n, \t, \r, \\ or \xNN. */
void text_add_escaped(struct text *text, const void *data, size_t size, enum text_escape escape);

/* The reverse, in place. It adds a zero byte. Returns false at an escape that is not known. */
bool text_unescape(char *field, char *end, size_t *ret_size);

/* Adds word so that a shell reads it as one word, and a terminal shows it safely. Control
 * characters need the quotes $'...' of POSIX.1-2024, bash and zsh. */
void text_add_quoted(struct text *text, const char *word);

/* Adds milliseconds since 1970 in the form of RFC 3339: 2026-01-02T03:04:05.678Z. A time after the
 * year 9999 is shown as the last millisecond of that year. */
void text_add_time(struct text *text, uint64_t time_ms);

#endif
