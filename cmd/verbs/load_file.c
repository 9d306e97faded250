#include "cmd/verbs/load_file.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "gossip/base/typed.h"
#include "gossip/base/utf8.h"
#include "gossip/format/frame.h"

enum { ROW_SIZE_MAX = 16 << 20, TITLES_MAX = 20 };

/* Where the reader is in a cell. */
enum cell { CELL_START, CELL_BARE, CELL_QUOTED, CELL_CLOSED, CELL_BROKEN };

static const char no_header[] =
    "there is no header with the columns of keys and values; begin CSV with the line `key,value`, "
    "give --key-column and --value-column, or --no-header; a view needs --json";

/* Keeps the first fault. Returns false. */
static bool refuse(struct load_file *file, const char *fault)
{
    file->fault = file->fault ? file->fault : fault;
    return false;
}

static bool fail(struct load_file *file, int error)
{
    file->error = error;
    return refuse(file, strerror(error));
}

/* Reads a line with its end: LF, CR LF or CR. */
static bool read_line(struct load_file *file)
{
    struct text *line = &file->line;
    int byte = 0;

    line->size = 0;
    while (byte != '\n' && byte != '\r' && line->size <= ROW_SIZE_MAX && !line->failed &&
           (byte = getc_unlocked(file->stream)) != EOF)
        text_add_char(line, (char)byte);
    if (byte == '\r' && ungetc(getc(file->stream), file->stream) == '\n')
        text_add_char(line, (char)getc(file->stream));
    if (ferror(file->stream) || line->failed)
        return fail(file, line->failed ? ENOMEM : errno);
    if (line->size == 0)
        return false;
    if (line->size > ROW_SIZE_MAX)
        return refuse(file, "the line is longer than 16 MiB; write one key a line");
    if (++file->lines == 1 && typed_is_utf16(line->data, line->size))
        return refuse(file, "this is UTF-16; save it as UTF-8, as `iconv -f UTF-16 -t UTF-8` does");
    if (file->lines == 1 &&
        (typed_compressor(line->data, line->size) || strncmp(line->data, "PK\3\4", 4) == 0))
        return refuse(file, "this is compressed, or a workbook; unpack it, or save it as CSV");
    if (strlen(line->data) < line->size || !utf8_is_valid(line->data, line->size))
        return refuse(file, "this is not text in UTF-8; save it as \"CSV UTF-8\", or convert it, "
                            "as with `iconv -f WINDOWS-1252 -t UTF-8`");
    return true;
}

/* Adds a line to the cells. Unless it returns CELL_QUOTED, the row has ended. */
static enum cell split(struct load_file *file, const char *at, enum cell state)
{
    struct text *cells = &file->cells;

    if (state == CELL_START)
        cells->size = 0;
    for (; *at || state != CELL_QUOTED; at++) {
        if (state == CELL_QUOTED && *at == '"' && at[1] != '"') {
            state = CELL_CLOSED;
        } else if (state == CELL_QUOTED) {
            text_add_char(cells, *at);
            at += *at == '"';
        } else if (*at == file->separator || *at == '\r' || *at == '\n' || !*at) {
            while (state == CELL_BARE && file->trims && cells->size > 0 &&
                   cells->data[cells->size - 1] == ' ')
                cells->size--;
            text_add_char(cells, '\0');
            state = CELL_START;
            if (*at != file->separator)
                break;
        } else if (state == CELL_START && *at == '"') {
            state = CELL_QUOTED;
        } else if (state == CELL_CLOSED && *at != ' ') {
            return CELL_BROKEN;
        } else if (state == CELL_BARE || *at != ' ' || (state == CELL_START && !file->trims)) {
            text_add_char(cells, *at);
            state = CELL_BARE;
        }
    }
    return cells->failed && !fail(file, ENOMEM) ? CELL_BROKEN : state;
}

/* Whether the cells name both columns. Notes their places. */
static bool is_header(struct load_file *file)
{
    size_t found[LOAD_COLUMNS] = {0};

    for (size_t at = 0, i = 0; at < file->cells.size;
         at += strlen(file->cells.data + at) + 1, i++) {
        file->width = file->cells.data[at] ? i + 1 : file->width;
        for (size_t column = 0; column < LOAD_COLUMNS; column++)
            if (strcasecmp(file->cells.data + at, file->names[column]) == 0 && ++found[column])
                file->columns[column] = i;
    }
    if (found[LOAD_KEY] * found[LOAD_VALUE] > 1)
        refuse(file, "two columns have the same name; rename one");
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

/* The separator is the one under which a line is the header. */
static void find_header(struct load_file *file, const char *line)
{
    for (const char *separator = ",;\t|"; *separator; separator++) {
        file->separator = *separator;
        file->trims = true;
        if (split(file, line, CELL_START) == CELL_START && is_header(file)) {
            file->trims = is_spaced(line, *separator);
            return;
        }
    }
    file->separator = '\0';
    file->titles += strncmp(line, "sep=", 4) != 0;
}

/* Without a header, the first row must leave no doubt. */
static bool find_separator(struct load_file *file, const char *line)
{
    bool is_quoted = false;

    for (; *line; line++) {
        is_quoted ^= *line == '"';
        if (is_quoted || !strchr(",;\t", *line) || *line == file->separator)
            continue;
        if (file->separator)
            break;
        file->separator = *line;
    }
    file->columns[LOAD_VALUE] = 1;
    file->width = LOAD_COLUMNS;
    return (file->separator && !*line) ||
           refuse(file, "it is not clear what separates key and value; add a header, such as "
                        "`key;value`, and leave out --no-header");
}

/* Returns false also for a row that is empty, or repeats the header. */
static bool read_csv(struct load_file *file, const char *line, struct json_values *row)
{
    enum cell state = split(file, line, CELL_START);
    const char *key = NULL;
    const char *value = NULL;
    size_t width = 0;

    while (state == CELL_QUOTED && file->cells.size <= ROW_SIZE_MAX && read_line(file))
        state = split(file, file->line.data, state);
    if (state != CELL_START)
        return refuse(file, "a quote is not closed at the end of its cell; inside of quotes, write "
                            "a quote as \"\"");
    for (size_t at = 0, i = 0; at < file->cells.size;
         at += strlen(file->cells.data + at) + 1, i++) {
        width = file->cells.data[at] ? i + 1 : width;
        key = i == file->columns[LOAD_KEY] ? file->cells.data + at : key;
        value = i == file->columns[LOAD_VALUE] ? file->cells.data + at : value;
    }
    if (width == 0)
        return false;
    if (width > file->width)
        return refuse(file,
                      "the row has too many cells; put quotes around a value with separators");
    if (!key || !value)
        return refuse(file, "the row has too few cells; give a key and a value, or remove it");
    if (*key && (*key == ' ' || key[strlen(key) - 1] == ' '))
        return refuse(file, "the key begins or ends with a blank; remove that, or load it as JSON");
    if (!file->has_no_header && strcasecmp(key, file->names[LOAD_KEY]) == 0 &&
        strcasecmp(value, file->names[LOAD_VALUE]) == 0)
        return false;
    row->key = strdup(key);
    row->items = malloc(sizeof(*row->items));
    if (!row->key || !row->items)
        return fail(file, ENOMEM);
    row->count = 1;
    *row->items = (struct json_value){.data = (uint8_t *)strdup(value), .size = strlen(value)};
    return row->items->data || fail(file, ENOMEM);
}

/* Returns whether the line begins a row with a key. */
static bool read_row(struct load_file *file, struct json_values *row)
{
    const char *line = file->line.data + typed_mark_size(file->line.data, file->line.size);
    bool is_first = !file->is_json && !file->separator;

    if (!line[strspn(line, is_first ? " \t\r\n,;" : " \t\r\n")])
        return false;
    if (is_first && !file->has_no_header && line[strspn(line, " \t")] == '{' && file->titles == 0)
        file->is_json = true;
    if (file->is_json) {
        file->fault = json_read_loaded(line, &file->is_cut, row);
        if (!row->key && file->has_keys && strstr(line, "\"reset\""))
            file->restart = file->number;
        file->has_keys = file->has_keys || row->key;
        return !file->fault && row->key;
    }
    if (is_first && !file->has_no_header) {
        find_header(file, line);
        return false;
    }
    if (is_first && strncmp(line, "sep=", 4) == 0 && strcspn(line, "\r\n") == 5) {
        find_separator(file, line);
        return false;
    }
    return (!is_first || find_separator(file, line)) && read_csv(file, line, row);
}

bool load_file_next(struct load_file *file, struct json_values *ret_row)
{
    bool has_row = false;

    *ret_row = (struct json_values){0};
    while (!has_row && !file->fault && file->titles <= TITLES_MAX) {
        file->number = file->lines + 1;
        if (!read_line(file))
            break;
        has_row = read_row(file, ret_row);
    }
    if (!file->fault && file->titles > 0 && !file->separator) {
        file->number = 1;
        refuse(file, no_header);
    }
    if (has_row && !key_is_valid(ret_row->key, strlen(ret_row->key)))
        refuse(file, "the key is empty or too long; give one of 1 to 256 bytes");
    for (size_t i = 0; i < ret_row->count; i++)
        if (ret_row->items[i].size > GOSSIP_PAYLOAD_MAX)
            refuse(file, "no node takes a value of more than 1000000 bytes; split it");
    if (file->fault)
        json_values_clear(ret_row);
    return has_row && !file->fault;
}

void load_file_clear(struct load_file *file)
{
    text_clear(&file->line);
    text_clear(&file->cells);
    *file = (struct load_file){.stream = file->stream,
                               .names = {file->names[LOAD_KEY], file->names[LOAD_VALUE]},
                               .has_no_header = file->has_no_header};
}
