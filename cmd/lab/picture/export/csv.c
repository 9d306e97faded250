#include "cmd/lab/picture/export/csv.h"

#include <ctype.h>
#include <inttypes.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

static void begin_cell(struct csv *csv)
{
    if (csv->in_row)
        text_add(csv->text, ",");
    csv->in_row = true;
}

/* Spreadsheets may trim blanks and quotes first. East Asian ones also obey the full-width signs. */
static bool starts_formula(const char *cell)
{
    static const char *const signs[] = {"=", "+", "-", "@", "\uff1d", "\uff0b", "\uff0d", "\uff20"};

    cell += strspn(cell, " \"");
    for (size_t i = 0; i < sizeof(signs) / sizeof(signs[0]); i++)
        if (strncmp(cell, signs[i], strlen(signs[i])) == 0)
            return true;
    return false;
}

/* A spreadsheet takes it for a number, not for a formula. */
static bool is_negative_number(const char *cell)
{
    char *end;

    if (cell[0] != '-' || !isdigit((unsigned char)cell[1]) || cell[strspn(cell, "0123456789.eE+-")])
        return false;
    (void)strtod(cell, &end);
    return *end == '\0';
}

static void add_guarded(struct text *text, const char *cell)
{
    const char *quote = strpbrk(cell, ",;\" ") ? "\"" : "";

    text_add(text, quote);
    if (*cell == '\'' || (starts_formula(cell) && !is_negative_number(cell)))
        text_add(text, "'");
    for (; *cell; cell++) {
        /* In many countries a spreadsheet splits rows at semicolons, in spite of our quotes. */
        if (*cell == ';' && starts_formula(cell + 1))
            text_add(text, "\\x3b");
        else if (*cell == '"')
            text_add(text, "\"\"");
        else
            text_add_bytes(text, cell, 1);
    }
    text_add(text, quote);
}

void csv_add_bytes(struct csv *csv, const void *data, size_t size)
{
    struct text cell = {};

    begin_cell(csv);
    text_add_escaped(&cell, data, size, TEXT_ESCAPE_TERMINAL);
    if (cell.failed)
        csv->text->failed = true;
    else if (cell.data)
        add_guarded(csv->text, cell.data);
    text_clear(&cell);
}

void csv_add(struct csv *csv, const char *string)
{
    csv_add_bytes(csv, string, string ? strlen(string) : 0);
}

void csv_add_count(struct csv *csv, uint64_t count)
{
    begin_cell(csv);
    text_print(csv->text, "%" PRIu64, count);
}

void csv_add_number(struct csv *csv, double number)
{
    begin_cell(csv);
    if (isfinite(number))
        text_print(csv->text, "%.15g", number);
}

void csv_end_row(struct csv *csv)
{
    text_add(csv->text, "\n");
    csv->in_row = false;
}
