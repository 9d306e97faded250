/*
 * Rows of CSV (quoted as in RFC 4180, UTF-8, LF) that are safe in a spreadsheet and on a terminal.
 */
#ifndef CMD_PICTURE_EXPORT_CSV_H
#define CMD_PICTURE_EXPORT_CSV_H

#include "cmd/base/text.h"

/* Start with {.text = &text}. */
struct csv {
    struct text *text;
    bool in_row;
};

/* Adds a cell with data of any origin, escaped like TEXT_ESCAPE_TERMINAL. A cell that a spreadsheet
 * would take for a formula, or that starts with an apostrophe, gets an apostrophe in front. */
void csv_add_bytes(struct csv *csv, const void *data, size_t size);

/* The same for a string. NULL is an empty cell. */
void csv_add(struct csv *csv, const char *string);

void csv_add_count(struct csv *csv, uint64_t count);

/* Adds up to 15 digits of number. NAN and infinities are empty cells. */
void csv_add_number(struct csv *csv, double number);

void csv_end_row(struct csv *csv);

#endif
