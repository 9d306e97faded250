#include "cmd/verbs/load_csv.h"

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "gossip/base/typed.h"

enum { TITLES_MAX = 20, HEADER_LINES_MAX = 100 };

#define QUOTE_IT "put quotes around a value with separators"

static const char separators[] = ",;\t|";
enum { SEPARATORS = sizeof(separators) - 1, ALL_SEPARATORS = (1 << SEPARATORS) - 1 };

/* Where the reader is in a cell. */
enum cell { CELL_START, CELL_BARE, CELL_QUOTED, CELL_CLOSED, CELL_BROKEN };

static const char no_header[] =
    "there is no header with the columns of keys and values; begin CSV with the line `key,value`, "
    "give --key-column and --value-column, or --no-header; a view needs --json";

/* Adds the next line to csv->line, with its end: LF, CR LF or CR. */
static bool add_line(struct load_csv *csv)
{
    struct load_input *input = csv->input;
    struct text *line = &csv->line;
    bool is_first = input->lines == 0;
    size_t before = line->size;
    int byte = 0;

    while (byte != '\n' && byte != '\r' && line->size <= LOAD_ROW_MAX && !line->failed &&
           (byte = load_input_take(input)) != EOF)
        text_add_char(line, (char)byte);
    if (byte == '\r' && load_input_peek(input, 0) == '\n')
        text_add_char(line, (char)load_input_take(input));
    if (line->failed)
        return load_input_fail(input, ENOMEM);
    if (line->size == before || input->fault[0])
        return false;
    if (line->size > LOAD_ROW_MAX)
        return load_input_refuse(input, LOAD_TOO_LONG);
    if (is_first && typed_is_utf16(line->data, line->size))
        return load_input_refuse(
            input, "this is UTF-16; save it as UTF-8, as `iconv -f UTF-16 -t UTF-8` does");
    if (is_first &&
        (typed_compressor(line->data, line->size) || strncmp(line->data, "PK\3\4", 4) == 0))
        return load_input_refuse(input,
                                 "this is compressed, or a workbook; unpack it, or save it as CSV");
    return load_input_check_text(
        input, &(struct text){.data = line->data + before, .size = line->size - before});
}

static bool read_line(struct load_csv *csv)
{
    csv->line.size = 0;
    return add_line(csv);
}

static const char *line_without_mark(const struct load_csv *csv)
{
    return csv->line.data + typed_mark_size(csv->line.data, csv->line.size);
}

/* Adds a line to the cells. Unless it returns CELL_QUOTED, the row has ended. */
static enum cell split(struct load_csv *csv, const char *at, enum cell state)
{
    struct text *cells = &csv->cells;

    if (state == CELL_START) {
        cells->size = 0;
        csv->has_bare = false;
    }
    for (; *at || state != CELL_QUOTED; at++) {
        if (state == CELL_QUOTED && *at == '"' && at[1] != '"') {
            state = CELL_CLOSED;
        } else if (state == CELL_QUOTED) {
            text_add_char(cells, *at);
            at += *at == '"';
        } else if (*at == csv->separator || *at == '\r' || *at == '\n' || !*at) {
            while (state == CELL_BARE && csv->trims && cells->size > 0 &&
                   cells->data[cells->size - 1] == ' ')
                cells->size--;
            text_add_char(cells, '\0');
            state = CELL_START;
            if (*at != csv->separator)
                break;
        } else if (state == CELL_START && *at == '"') {
            state = CELL_QUOTED;
        } else if (state == CELL_CLOSED && *at != ' ') {
            return CELL_BROKEN;
        } else if (state == CELL_BARE || *at != ' ' || (state == CELL_START && !csv->trims)) {
            text_add_char(cells, *at);
            state = CELL_BARE;
            csv->has_bare = true;
        }
    }
    return cells->failed && !load_input_fail(csv->input, ENOMEM) ? CELL_BROKEN : state;
}

/* Whether the cells name both columns. Notes their places. */
static bool is_header(struct load_csv *csv)
{
    size_t found[LOAD_COLUMNS] = {0};

    for (size_t at = 0, i = 0; at < csv->cells.size; at += strlen(csv->cells.data + at) + 1, i++) {
        csv->width = csv->cells.data[at] ? i + 1 : csv->width;
        csv->header_cells = i + 1;
        for (size_t column = 0; column < LOAD_COLUMNS; column++)
            if (strcasecmp(csv->cells.data + at, csv->input->source->names[column]) == 0 &&
                ++found[column])
                csv->columns[column] = i;
    }
    if (found[LOAD_KEY] * found[LOAD_VALUE] > 1)
        load_input_refuse(csv->input, "two columns have the same name; rename one");
    return found[LOAD_KEY] > 0 && found[LOAD_VALUE] > 0;
}

/* Whether a blank follows a separator, outside of quotes. */
static bool is_spaced(const char *line, char separator)
{
    for (bool is_quoted = false; *line; line++) {
        is_quoted ^= *line == '"';
        if (!is_quoted && *line == separator && line[1] == ' ')
            return true;
    }
    return false;
}

static void note_ignored(struct load_csv *csv)
{
    const char *name = csv->cells.data;

    for (size_t i = 0; i < csv->width; i++, name += strlen(name) + 1)
        if (*name && i != csv->columns[LOAD_KEY] && i != csv->columns[LOAD_VALUE])
            load_input_ignore(csv->input, name);
}

static bool has_odd_quotes(const char *line)
{
    bool is_odd = false;

    for (; *line; line++)
        is_odd ^= *line == '"';
    return is_odd;
}

/* The separator is the one under which a line is the header. Returns the separators under which the
 * line is none so far, but ends within a quoted cell: a bit for each. */
static unsigned try_separators(struct load_csv *csv, const char *line, unsigned tried)
{
    unsigned open = 0;

    for (unsigned i = 0; i < SEPARATORS; i++) {
        enum cell state;

        if (!(tried & 1u << i))
            continue;
        csv->separator = separators[i];
        csv->trims = true;
        state = split(csv, line, CELL_START);
        if (state == CELL_START && is_header(csv)) {
            csv->trims = is_spaced(line, csv->separator);
            note_ignored(csv);
            return 0;
        }
        open |= (unsigned)(state == CELL_QUOTED) << i;
    }
    csv->separator = '\0';
    return open;
}

/* Of the separators under which a cell is open, those under which it still is after line. */
static unsigned stay_open(struct load_csv *csv, const char *line, unsigned open)
{
    for (unsigned i = 0; i < SEPARATORS && strchr(line, '"'); i++) {
        csv->separator = separators[i];
        csv->cells.size = 0;
        if ((open & 1u << i) && split(csv, line, CELL_QUOTED) != CELL_QUOTED)
            open &= ~(1u << i);
    }
    csv->separator = '\0';
    return open;
}

/* This is much faster than splitting the line. A file doubles the quotes of a name. */
static bool may_name_keys(const struct load_csv *csv, const char *line)
{
    const char *name = csv->input->source->names[LOAD_KEY];

    return strchr(name, '"') || strcasestr(line, name);
}

/* A quoted name may have several lines. All of them are split again only when the row ends, which
 * it does once for each separator. */
static void find_header(struct load_csv *csv)
{
    unsigned open = try_separators(csv, line_without_mark(csv), ALL_SEPARATORS);
    bool is_odd = has_odd_quotes(line_without_mark(csv));

    for (unsigned lines = 1; open && is_odd && lines < HEADER_LINES_MAX; lines++) {
        size_t last = csv->line.size; /* Where the next line begins. */
        unsigned before = open;

        if (!add_line(csv))
            break;
        open = stay_open(csv, csv->line.data + last, open);
        is_odd ^= has_odd_quotes(csv->line.data + last);
        try_separators(csv, line_without_mark(csv), before & ~open);
        if (csv->separator)
            return;
        /* The open quote may belong to a title, and never be closed. */
        if (open && is_odd && may_name_keys(csv, csv->line.data + last))
            try_separators(csv, csv->line.data + last, ALL_SEPARATORS);
        if (csv->separator) {
            csv->titles += lines;
            return;
        }
    }
    csv->titles += !csv->separator && strncmp(line_without_mark(csv), "sep=", 4) != 0;
}

/* Without a header, the first row must leave no doubt. */
static bool find_separator(struct load_csv *csv, const char *line)
{
    bool is_quoted = false;

    for (; *line; line++) {
        is_quoted ^= *line == '"';
        if (is_quoted || !strchr(",;\t", *line) || *line == csv->separator)
            continue;
        if (csv->separator)
            break;
        csv->separator = *line;
    }
    csv->columns[LOAD_VALUE] = 1;
    csv->width = LOAD_COLUMNS;
    return (csv->separator && !*line) ||
           load_input_refuse(csv->input,
                             "it is not clear what separates key and value; add a header, such as "
                             "`key;value`, and leave out --no-header");
}

/* The point in 1.000 may group thousands. */
static bool has_decimals(const char *cell)
{
    const char *point = strrchr(cell, '.');

    return point && strlen(point) != strlen(".000");
}

/* Whether two cells look like the halves of 2,50 or of "red, large". */
static bool looks_split(const struct load_csv *csv, const char *left, const char *right)
{
    if (*right == ' ')
        return true;
    return csv->separator == ',' && *left && isdigit((unsigned char)left[strlen(left) - 1]) &&
           !csv->has_points && !has_decimals(left) && isdigit((unsigned char)*right);
}

/* Whether the key, the value or a cell before them may be split. The row has a cell after both. */
static bool may_be_shifted(const struct load_csv *csv)
{
    const char *left = csv->cells.data;

    for (size_t i = 0; i <= csv->columns[LOAD_KEY] || i <= csv->columns[LOAD_VALUE]; i++) {
        const char *right = left + strlen(left) + 1;

        /* Keys often end with a digit, and are rarely decimal numbers. */
        if (looks_split(csv, i == csv->columns[LOAD_KEY] ? "" : left, right))
            return true;
        left = right;
    }
    return false;
}

static bool refuse_unlike(struct load_csv *csv, size_t count, const struct load_shape *other)
{
    return load_input_refuse(csv->input,
                             "the row has %zu cells, but line %" PRIu64
                             " has %zu; give all rows the same cells, and " QUOTE_IT,
                             count, other->line, other->cells);
}

/* Many programs leave out the empty cells at the end of a row. But if another column stands before
 * the key or the value, the missing cell could be that column's. */
static bool may_be_short(const struct load_csv *csv, size_t count)
{
    return count >= LOAD_COLUMNS && csv->columns[LOAD_KEY] < LOAD_COLUMNS &&
           csv->columns[LOAD_VALUE] < LOAD_COLUMNS;
}

/* A row has count cells, and only empty ones after the first width. Refuses it if a cell may stand
 * under the wrong name. */
static bool fits_header(struct load_csv *csv, size_t count, size_t width)
{
    bool is_short = count < csv->width;
    struct load_shape *first = is_short ? &csv->first_short : &csv->first_whole;
    bool is_doubtful;

    if (width > csv->width)
        return load_input_refuse(csv->input,
                                 "the row has too many cells: %zu for %zu columns; " QUOTE_IT,
                                 width, csv->width);
    if (is_short && !may_be_short(csv, count))
        return load_input_refuse(csv->input,
                                 "the row has too few cells: %zu for %zu columns; give each column "
                                 "a cell, even an empty one, or remove the row",
                                 count, csv->width);
    if (csv->width == LOAD_COLUMNS)
        return true; /* There is no column that could take up half of a value. */
    is_doubtful = count > csv->columns[LOAD_KEY] + 1 && count > csv->columns[LOAD_VALUE] + 1 &&
                  csv->has_bare && may_be_shifted(csv);
    /* Either the row just ends with a separator, or a cell is split and the last column is empty.
     */
    if (count > csv->header_cells && is_doubtful)
        return load_input_refuse(csv->input,
                                 "the row has too many cells: %zu for %zu columns; " QUOTE_IT
                                 ", or end the header with a separator if all rows end with one",
                                 count, csv->width);
    if (is_doubtful && csv->doubtful == 0)
        csv->doubtful = csv->input->number;
    if (first->line == 0)
        *first = (struct load_shape){csv->input->number, count};
    /* A program that leaves out empty cells does not add one. */
    if (csv->first_short.line > 0 && csv->first_whole.cells > csv->header_cells)
        return refuse_unlike(csv, count, is_short ? &csv->first_whole : &csv->first_short);
    return is_short || count == first->cells || refuse_unlike(csv, count, first);
}

/* Returns false also for a row that is empty, or repeats the header. */
static bool read_cells(struct load_csv *csv, const char *line, struct json_values *row)
{
    enum cell state = split(csv, line, CELL_START);
    const char *key = "";
    const char *value = "";
    size_t width = 0;
    size_t count = 0;

    while (state == CELL_QUOTED && csv->cells.size <= LOAD_ROW_MAX && read_line(csv))
        state = split(csv, csv->line.data, state);
    if (state != CELL_START)
        return load_input_refuse(
            csv->input, "a quote is not closed at the end of its cell; inside of quotes, write "
                        "a quote as \"\"");
    for (size_t at = 0; at < csv->cells.size; at += strlen(csv->cells.data + at) + 1, count++) {
        width = csv->cells.data[at] ? count + 1 : width;
        key = count == csv->columns[LOAD_KEY] ? csv->cells.data + at : key;
        value = count == csv->columns[LOAD_VALUE] ? csv->cells.data + at : value;
    }
    if (!csv->input->source->has_no_header &&
        strcasecmp(key, csv->input->source->names[LOAD_KEY]) == 0 &&
        strcasecmp(value, csv->input->source->names[LOAD_VALUE]) == 0)
        return false;
    if (width == 0 || !fits_header(csv, count, width))
        return false;
    if (has_decimals(value) && !value[strspn(value, "-.0123456789")])
        csv->has_points = true;
    if (*key && (*key == ' ' || key[strlen(key) - 1] == ' '))
        return load_input_refuse(
            csv->input, "the key begins or ends with a blank; remove that, or load it as JSON");
    row->key = strdup(key);
    row->items = malloc(sizeof(*row->items));
    if (!row->key || !row->items)
        return load_input_fail(csv->input, ENOMEM);
    row->count = 1;
    *row->items = (struct json_value){.data = (uint8_t *)strdup(value), .size = strlen(value)};
    return row->items->data || load_input_fail(csv->input, ENOMEM);
}

/* Returns whether the line begins a row with a key. */
static bool read_row(struct load_csv *csv, struct json_values *row)
{
    const char *line = line_without_mark(csv);
    bool is_first = !csv->separator;

    if (!line[strspn(line, is_first ? " \t\r\n,;" : " \t\r\n")])
        return false;
    if (is_first && !csv->input->source->has_no_header) {
        find_header(csv);
        return false;
    }
    if (is_first && strncmp(line, "sep=", 4) == 0 && strcspn(line, "\r\n") == 5) {
        find_separator(csv, line);
        return false;
    }
    if (*line == '#' && csv->comment == 0)
        csv->comment = csv->input->number;
    return (!is_first || find_separator(csv, line)) && read_cells(csv, line, row);
}

bool load_csv_next(struct load_csv *csv, struct json_values *row)
{
    struct load_input *input = csv->input;

    while (!input->fault[0] && csv->titles <= TITLES_MAX) {
        input->number = input->lines + 1;
        if (!read_line(csv))
            break;
        if (read_row(csv, row))
            return true;
    }
    if (input->fault[0] || csv->titles == 0 || csv->separator)
        return false;
    input->number = 1;
    return load_input_refuse(input, "%s", no_header);
}

void load_csv_clear(struct load_csv *csv)
{
    text_clear(&csv->line);
    text_clear(&csv->cells);
}
