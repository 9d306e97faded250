#include "cmd/verbs/load/csv.h"

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "cmd/verbs/load/env.h"
#include "gossip/base/typed.h"

constexpr int TITLES_MAX = 20;
constexpr int HEADER_LINES_MAX = 100;

#define QUOTE_IT   "put quotes around a value with separators"
#define ADD_HEADER "add a first line that names all columns, two of them key and value"

static const char separators[] = ",;\t|";
constexpr int SEPARATORS = sizeof(separators) - 1;
constexpr int ALL_SEPARATORS = (1 << SEPARATORS) - 1;

/* Where the reader is in a cell. */
enum cell { CELL_START, CELL_BARE, CELL_QUOTED, CELL_CLOSED, CELL_BROKEN };

/* Whether a line begins with `name:`, as in YAML, or can only go on with such a line. */
static bool is_like_yaml(const char *line, bool is_first)
{
    size_t size = strcspn(line, ":,;\t");

    return strncmp(line, "---", 3) == 0 || strncmp(line, "- ", 2) == 0 ||
           (!is_first && *line == ' ') || (line[size] == ':' && strchr(" \r\n", line[size + 1]));
}

/* Until the header is found, the lines may show that this is another format. */
static void note_looks(struct load_csv *csv, const char *line)
{
    bool is_first = csv->looks == LOOKS_EMPTY;

    line += typed_mark_size(line, strlen(line));
    if (strchr("#\r\n", line[strspn(line, " \t")]) || strncmp(line, "sep=", 4) == 0 ||
        strncmp(line, "//", 2) == 0 || strncmp(line, "```", 3) == 0)
        return;
    if (is_first && (*line == '{' || (*line == '[' && strchr("{[\"\r\n", line[1]))))
        csv->looks = LOOKS_LIKE_JSON;
    else if ((is_first || (csv->looks == LOOKS_LIKE_TABLE && csv->guess.line == 0)) &&
             load_env_is_setting(line))
        csv->looks = LOOKS_LIKE_ENV;
    else if (is_first || csv->looks == LOOKS_LIKE_YAML)
        csv->looks = is_like_yaml(line, is_first) ? LOOKS_LIKE_YAML : LOOKS_LIKE_TABLE;
}

static bool add_line(struct load_csv *csv)
{
    size_t before = csv->line.size;

    if (!load_input_add_line(csv->input, &csv->line))
        return false;
    if (!csv->separator)
        note_looks(csv, csv->line.data + before);
    return true;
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

/* Keeps the line that was most likely meant as the header: the first that names one of the two
 * columns, or else the first with several cells. */
static void note_guess(struct load_csv *csv, const size_t found[LOAD_COLUMNS])
{
    struct load_guess *guess = &csv->guess;
    bool has_one = found[LOAD_KEY] + found[LOAD_VALUE] > 0;
    bool is_wider = guess->line == csv->input->number && csv->width > guess->cells;
    const char *name = csv->cells.data;

    if (csv->width < LOAD_COLUMNS ||
        (guess->line > 0 && (has_one == guess->has_one ? !is_wider : !has_one)))
        return;
    *guess = (struct load_guess){.line = csv->input->number,
                                 .cells = csv->width,
                                 .has_one = has_one,
                                 .missing = found[LOAD_KEY] > 0 ? LOAD_VALUE : LOAD_KEY,
                                 .may_be_env = *name == '#' || load_env_is_setting(name)};
    for (size_t i = 0; i < csv->width; i++, name += strlen(name) + 1)
        load_list_name(guess->names, name);
}

/* Whether the cells name both columns. Notes their places. */
static bool is_header(struct load_csv *csv)
{
    size_t found[LOAD_COLUMNS] = {};

    csv->width = 0;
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
    note_guess(csv, found);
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
            load_list_name(csv->input->ignored, name);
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

/* Returns false, with a fault if the lines so far look like those of another format. */
static bool refuse_other_format(struct load_csv *csv)
{
    if (csv->looks == LOOKS_LIKE_ENV)
        load_input_refuse(
            csv->input, "this is no table, but looks like lines of NAME=value; give --format env%s",
            load_input_instead(csv->input));
    else if (csv->looks == LOOKS_LIKE_JSON)
        load_input_refuse(
            csv->input, "this looks like JSON; %s",
            csv->input->source->has_no_header
                ? "leave out --no-header"
                : "it must be objects or an array of objects, with no comments; remove the lines "
                  "around it, or write rows such as {\"key\":\"k\",\"value\":\"v\"}");
    else if (csv->looks == LOOKS_LIKE_YAML)
        load_input_refuse(csv->input,
                          "this looks like YAML, which load does not read; turn it into JSON with "
                          "`yq . FILE` (the yq written in Go needs `-o json`), and load that");
    return false;
}

static bool refuse_without_header(struct load_csv *csv)
{
    struct load_input *input = csv->input;
    const struct load_guess *guess = &csv->guess;
    const char *const *names = input->source->names;

    input->number = 1;
    if (!guess->has_one || guess->may_be_env)
        refuse_other_format(csv);
    if (input->fault[0] || guess->line == 0)
        return load_input_refuse(
            input, "there is no header with the columns of keys and values; begin CSV "
                   "with the line `key,value`; a view needs --json");
    input->number = guess->line;
    if (guess->has_one)
        return load_input_refuse(input,
                                 "the header has no column \"%s\", but %s; give one of these as %s",
                                 names[guess->missing], guess->names,
                                 guess->missing == LOAD_KEY ? "--key-column" : "--value-column");
    return load_input_refuse(
        input,
        "there is no header with the columns \"%s\" and \"%s\"; this line has %s; if these are "
        "names, give two of them as --key-column and --value-column; if they are data, %s",
        names[LOAD_KEY], names[LOAD_VALUE], guess->names,
        guess->cells > LOAD_COLUMNS ? "a table of more than two columns needs a header: " ADD_HEADER
        : input->source->has_names  ? "give --no-header and name no column"
                                    : "give --no-header");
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
    return (csv->separator && !*line) || refuse_other_format(csv) ||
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

/* Some programs leave out empty cells, and also end each line with a separator. Then no row is
 * wider than the header, which ends with one too. */
static bool ends_like_header(const struct load_csv *csv, size_t count,
                             const struct load_shape *first)
{
    return !csv->has_plain_end && may_be_short(csv, count) && count <= csv->header_cells &&
           first->cells <= csv->header_cells;
}

/* A row of count cells is short, or shows that the first row was. */
static void note_short(struct load_csv *csv, size_t count, const struct load_shape *first)
{
    if (csv->short_line == 0)
        csv->short_line = count > first->cells ? first->line : csv->input->number;
}

/* A row has count cells, and only empty ones after the first width. Refuses it if a cell may stand
 * under the wrong name. */
static bool fits_header(struct load_csv *csv, size_t count, size_t width)
{
    bool is_short = count < csv->width;
    struct load_shape *first = is_short ? &csv->first_short : &csv->first_whole;
    bool is_doubtful;

    if (width > csv->width && csv->input->source->has_no_header && !csv->has_pair)
        return load_input_refuse(
            csv->input,
            "the row has %zu cells, and a table of more than two columns needs "
            "a header; " ADD_HEADER ", and leave out --no-header",
            width);
    if (width > csv->width)
        return load_input_refuse(csv->input,
                                 "the row has too many cells: %zu for %zu columns; " QUOTE_IT,
                                 width, csv->width);
    if (is_short && !may_be_short(csv, count))
        return load_input_refuse(csv->input,
                                 "the row has too few cells: %zu for %zu columns; give each column "
                                 "a cell, even an empty one, or remove the row",
                                 count, csv->width);
    csv->has_pair = true;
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
    csv->short_rows += count < (width < count ? csv->header_cells : csv->width);
    csv->has_plain_end = csv->has_plain_end || width == count;
    if (first->line == 0)
        *first = (struct load_shape){csv->input->number, count};
    /* A program that leaves out empty cells does not add one. */
    if (csv->first_short.line > 0 && csv->first_whole.cells > csv->header_cells)
        return refuse_unlike(csv, count, is_short ? &csv->first_whole : &csv->first_short);
    if (!is_short && count != first->cells && !ends_like_header(csv, count, first))
        return refuse_unlike(csv, count, first);
    if (is_short || count != first->cells)
        note_short(csv, count, first);
    return true;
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
    row->key = strdup(key);
    row->items = malloc(sizeof(*row->items));
    if (!row->key || !row->items)
        return load_input_fail(csv->input, ENOMEM);
    row->count = 1;
    *row->items = (struct json_value){.data = (uint8_t *)strdup(value), .size = strlen(value)};
    if (!row->items->data)
        return load_input_fail(csv->input, ENOMEM);
    return load_blanks_trim(&csv->blanks, csv->input, row->key);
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
    if (is_first && !find_separator(csv, line))
        return false;
    csv->input->can_go_on = true;
    return read_cells(csv, line, row);
}

bool load_csv_next(struct load_csv *csv, struct json_values *row)
{
    struct load_input *input = csv->input;

    while (!input->fault[0] &&
           (csv->separator || csv->titles <= TITLES_MAX || csv->looks == LOOKS_EMPTY)) {
        input->can_go_on = csv->separator != '\0';
        input->number = input->lines + 1;
        if (!read_line(csv))
            break;
        if (read_row(csv, row))
            return true;
    }
    if (input->fault[0] && csv->comment != 0 && input->source->has_no_header) {
        size_t size = strlen(input->fault);

        snprintf(input->fault + size, sizeof(input->fault) - size,
                 "; if line %" PRIu64 " is a comment, leave such lines out with `grep -v '^#'`, "
                 "because a key may begin with #",
                 csv->comment);
    }
    if (input->fault[0] || csv->titles == 0 || csv->separator)
        return false;
    return refuse_without_header(csv);
}

void load_csv_clear(struct load_csv *csv)
{
    text_clear(&csv->line);
    text_clear(&csv->cells);
    load_blanks_clear(&csv->blanks);
}
