/*
 * Writes JSON into a text, without white space and in ASCII, so that it cannot control a terminal.
 * All JSON of the command is written here.
 *
 * Each function adds one value: the member key of the open object, or, if key is NULL, an element
 * of the open list or a value by itself. A comma comes first if the text ends with a value.
 */
#ifndef CMD_JSON_WRITER_H
#define CMD_JSON_WRITER_H

#include "cmd/base/text.h"

/* Begin and end an object, or a list. json_close_line() adds a newline. */
void json_open(struct text *text, const char *key);
void json_close(struct text *text);
void json_close_line(struct text *text);
void json_open_list(struct text *text, const char *key);
void json_close_list(struct text *text);

/* A string; null if string is NULL. If it is not UTF-8, a reader gets it as text_add_escaped()
 * shows it in ASCII. */
void json_put_string(struct text *text, const char *key, const char *string);
void json_put_bytes(struct text *text, const char *key, const void *data, size_t size);

/* The same for a text, which is cleared. */
void json_put_text(struct text *text, const char *key, struct text *value);

/* Strings: hexadecimal digits, padded base64, and a time as text_add_time() writes it. */
void json_put_hex(struct text *text, const char *key, const uint8_t *data, size_t size);
void json_put_base64(struct text *text, const char *key, const uint8_t *data, size_t size);
void json_put_time(struct text *text, const char *key, uint64_t time_ms);

/* Numbers and words. json_put_known() writes null for UINT64_MAX. */
void json_put_number(struct text *text, const char *key, uint64_t number);
void json_put_known(struct text *text, const char *key, uint64_t number);
void json_put_signed(struct text *text, const char *key, int64_t number);
void json_put_tenths(struct text *text, const char *key, double number);
void json_put_flag(struct text *text, const char *key, bool flag);
void json_put_null(struct text *text, const char *key);

/* Only what stands before a value. The caller adds one that was written here before. */
void json_put_key(struct text *text, const char *key);

/* Adds data of any origin as the inside of a string. A byte that is not valid UTF-8 becomes \\xNN,
 * which a reader shows as \xNN. Stops before it adds more than maximum bytes, and then returns
 * false. */
bool json_escape(struct text *text, const void *data, size_t size, size_t maximum);

#endif
