#include "cmd/base/args/settings.h"

#include <stdlib.h>
#include <string.h>

#include "cmd/base/args/nearest.h"
#include "cmd/base/secrets.h"
#include "cmd/base/text_file.h"
#include "gossip/base/array.h"
#include "gossip/base/typed.h"
#include "gossip/gossip.h"

constexpr int FILE_MAX = 65536;
constexpr int NAME_SIZE = 40;
constexpr int ORIGIN_COLUMN = 36;

void settings_read_file(struct command_line *, void *)
{
}

static bool reserve(struct settings *settings, size_t more)
{
    struct setting *items =
        array_reserve(settings->items, &settings->capacity, settings->count + more, sizeof(*items));

    settings->items = items ? items : settings->items;
    return items != nullptr;
}

static int no_memory(struct command_line *line)
{
    return explain(&line->explanation, GOSSIP_ERR_NOMEM,
                   "no memory for the options; free some and try again");
}

/* Adds line's last option. A relative path in a file begins at that file's directory. */
static int add(struct settings *settings, struct command_line *line)
{
    const char *slash = line->file ? strrchr(line->file, '/') : nullptr;
    bool is_path = line->option->offers == OFFER_FILE || line->option->offers == OFFER_DIRECTORY;
    struct setting setting = {line->option, .file = line->file, .line_number = line->line_number};
    struct text value = {};

    if (!reserve(settings, 1))
        return no_memory(line);
    if (line->value) {
        if (slash && is_path && *line->value && *line->value != '/')
            text_add_bytes(&value, line->file, (size_t)(slash + 1 - line->file));
        text_add(&value, line->value);
        setting.value = value.failed ? nullptr : strdup(value.data ? value.data : "");
        setting.copy = setting.value ? strdup(setting.value) : nullptr;
        text_clear(&value);
    }
    settings->items[settings->count++] = setting;
    return line->value && !setting.copy ? no_memory(line) : GOSSIP_OK;
}

/* ---- Files. ---- */

static bool may_stand_in_file(const struct command_option *option)
{
    return option == &command_option_dir || (option->read && option->read != settings_read_file);
}

static void refuse_name(struct command_line *line, const char *name)
{
    const char *nearest = command_option_dir.name;

    for (const struct command_option *option = line->command->options; option->name; option++)
        if (may_stand_in_file(option) &&
            nearest_distance(option->name, name) < nearest_distance(nearest, name))
            nearest = option->name;
    command_line_refuse(line, "there is no setting \"%.*s\"; the nearest is %s", NAME_SIZE, name,
                        nearest);
}

/* The size of the blank at text. Pages and word processors give people no-break spaces. */
static size_t blank_size(const char *text)
{
    return *text == ' ' || *text == '\t' ? 1 : strncmp(text, "\xc2\xa0", 2) == 0 ? 2 : 0;
}

static char *skip_blanks(char *text)
{
    while (blank_size(text) > 0)
        text += blank_size(text);
    return text;
}

/* Ends text before its last blanks, or before a comment. */
static void cut_rest(char *text)
{
    char *next;

    while (*(next = skip_blanks(text)) && !(*next == '#' && next > text))
        text = next + 1;
    *text = '\0';
}

/* Returns the value without its quotes and comment; NULL if its quotes are wrong. */
static char *cut_value(char *text)
{
    char *value = skip_blanks(text);
    char *end = *value == '"' || *value == '\'' ? strchr(value + 1, *value) : nullptr;

    if (!end) {
        cut_rest(text);
        return *value == '"' || *value == '\'' || strncmp(value, "\xe2\x80", 2) == 0 ? nullptr
               : *text                                                               ? value
                                                                                     : text;
    }
    *end++ = '\0';
    end = skip_blanks(end);
    return *end == '\0' || *end == '#' ? value + 1 : nullptr;
}

/* Returns whether text has set line->option. */
static bool read_line(struct command_line *line, char *text)
{
    char *name = skip_blanks(text);
    char *equals = name + strcspn(name, "=#");
    bool has_value = *equals == '=';
    const struct command_option *option;
    char *value = nullptr;

    if (*name == '#' || *name == '\0')
        return false;
    *equals = '\0';
    cut_rest(name);
    option = command_find_option(line->command, name, strlen(name));
    if (!has_value && !option && strcspn(name, " \t") >= SECRETS_TOKEN_LEAST)
        command_line_refuse(line, "expected name = value; a file of tokens is for --api-tokens");
    else if (!has_value && (!option || option->value))
        command_line_refuse(line, "found \"%.*s\", expected name = value", NAME_SIZE, name);
    else if (!option)
        refuse_name(line, name);
    else if (!may_stand_in_file(option))
        command_line_refuse(line, "%s is only for the command line", name);
    else if (has_value && !(value = cut_value(equals + 1)))
        command_line_refuse(line, "write the value of %s without quotes, or between two \"", name);
    else
        command_line_set(line, option, value);
    return !line->ended;
}

/* Cuts text up. */
static int read_text(struct settings *settings, struct command_line *line, char *text,
                     size_t length)
{
    struct typed typed;
    const char *start;
    size_t size;
    int error = GOSSIP_OK;

    memset(line->values, 0, sizeof(line->values));
    typed_begin(&typed, text, length);
    while (error == GOSSIP_OK && typed_next(&typed, &start, &size)) {
        char *own = text + (start - text);

        own[size] = '\0';
        line->line_number = typed.line;
        if (read_line(line, own))
            error = add(settings, line);
        else if (line->ended)
            error = GOSSIP_ERR_INVALID;
    }
    memset(line->values, 0, sizeof(line->values));
    return error;
}

static int read_file(struct settings *settings, struct command_line *line, const char *path)
{
    struct text text = {};
    int error =
        text_file_read(path, FILE_MAX, "name a configuration file", &text, &line->explanation);

    if (error == GOSSIP_OK &&
        (text.size > FILE_MAX || (text.size > 0 && strlen(text.data) < text.size))) {
        error = explain(&line->explanation, GOSSIP_ERR_INVALID,
                        "%s is not a text of at most 64 KiB; name a configuration file",
                        input_name(path));
    }
    line->file = input_name(path);
    if (error == GOSSIP_OK)
        error = read_text(settings, line, text.data, text.size);
    text_clear(&text);
    return error == GOSSIP_ERR_DAMAGED ? GOSSIP_ERR_INVALID : error;
}

/* ---- What holds. ---- */

static bool is_reset(const struct setting *setting)
{
    return setting->file && setting->value && !*setting->value;
}

/* Goes from the strongest setting to the weakest. */
static void choose(struct settings *settings, const struct command *command)
{
    const struct setting *last[COMMAND_OPTIONS_MAX + 1] = {};
    bool is_closed[COMMAND_OPTIONS_MAX + 1] = {};

    for (size_t i = settings->count; i-- > 0;) {
        struct setting *setting = &settings->items[i];
        const struct command_option *option = setting->option;
        size_t row = command_option_index(command, option);

        if (!last[row])
            last[row] = setting;
        if (is_reset(setting) || (!option->merges && setting->file != last[row]->file))
            is_closed[row] = true;
        setting->holds = !is_closed[row];
        is_closed[row] = is_closed[row] || !option->repeats;
    }
}

/* A value that is replaced must be right all the same: it holds again when the other one goes. */
static int apply(struct settings *settings, struct command_line *line, void *fields, size_t size)
{
    const char *directory = line->directory;
    void *unused = malloc(size);

    for (size_t i = 0; i < settings->count && unused && !line->ended; i++) {
        const struct setting *setting = &settings->items[i];

        line->option = setting->option;
        line->value = setting->copy;
        line->file = setting->file;
        line->line_number = setting->line_number;
        if (setting->option == &command_option_dir)
            directory = setting->holds ? setting->value : directory;
        else if (!is_reset(setting))
            command_line_take(line, setting->holds ? fields : memset(unused, 0, size));
    }
    line->directory = directory;
    if (!unused)
        return no_memory(line);
    free(unused);
    return line->ended ? GOSSIP_ERR_INVALID : GOSSIP_OK;
}

/* Tries the value that was just typed, so that the first mistake of a line is the one named. */
static int try_value(struct command_line *line, size_t size)
{
    void *unused = calloc(1, size);
    char *copy = line->value ? strdup(line->value) : nullptr;
    bool has_memory = unused && (copy || !line->value);

    line->value = copy;
    if (has_memory && line->option != &command_option_dir)
        command_line_take(line, unused);
    line->value = nullptr;
    free(copy);
    free(unused);
    return has_memory ? GOSSIP_OK : no_memory(line);
}

int settings_read(struct settings *settings, struct command_line *line, void *fields, size_t size)
{
    struct settings typed = {};
    int error = GOSSIP_OK;

    line->has_settings = true;
    while (error == GOSSIP_OK && command_line_next(line)) {
        error = add(&typed, line);
        if (error == GOSSIP_OK)
            error = try_value(line, size);
    }
    if (line->ended)
        error = GOSSIP_ERR_INVALID;
    for (size_t i = 0; i < typed.count && error == GOSSIP_OK; i++)
        if (typed.items[i].option->read == settings_read_file)
            error = read_file(settings, line, typed.items[i].value);
    if (!reserve(settings, typed.count + 1)) {
        settings_clear(&typed);
        return no_memory(line);
    }
    for (size_t i = 0; i < typed.count; i++)
        settings->items[settings->count++] = typed.items[i];
    free(typed.items);
    choose(settings, line->command);
    if (error == GOSSIP_OK)
        error = apply(settings, line, fields, size);
    line->file = nullptr;
    return error;
}

int settings_read_text(struct settings *settings, struct command_line *line, char *text,
                       void *fields, size_t size)
{
    int error;

    line->has_settings = true;
    line->file = "";
    error = read_text(settings, line, text, strlen(text));
    choose(settings, line->command);
    return error < 0 ? error : apply(settings, line, fields, size);
}

static void print_line(const char *name, const char *value, struct text *text)
{
    const char *quote = !strpbrk(value, " \t#\"'") ? "" : strchr(value, '"') ? "'" : "\"";
    size_t start = text->size;

    text_print(text, "%s = %s", name, quote);
    text_add_escaped(text, value, strlen(value), TEXT_ESCAPE_SCRIPT);
    text_print(text, "%s ", quote);
    text_pad(text, start + ORIGIN_COLUMN);
}

/* Returns whether a setting of this option holds. */
static bool print_given(const struct settings *settings, const struct command_option *option,
                        struct text *text)
{
    bool is_given = false;

    for (size_t i = 0; i < settings->count; i++) {
        const struct setting *setting = &settings->items[i];

        if (setting->option != option || !setting->holds)
            continue;
        if (strcmp(option->name, "api-tokens") == 0 && setting->value &&
            secrets_may_be_given_as(setting->value))
            print_line(option->name, "...", text);
        else
            print_line(option->name, setting->value ? setting->value : "yes", text);
        if (setting->file)
            text_print(text, "# %s, line %zu\n", setting->file, setting->line_number);
        else
            text_add(text, "# command line\n");
        is_given = true;
    }
    return is_given;
}

void settings_print(const struct settings *settings, const struct command_line *line,
                    const void *fields, struct text *text)
{
    if (!print_given(settings, &command_option_dir, text)) {
        print_line(command_option_dir.name, line->directory, text);
        text_add(text, line->has_default_directory ? "# default\n" : "# GOSSIP_DIR\n");
    }
    for (const struct command_option *option = line->command->options; option->name; option++) {
        struct text value = {};

        if (!may_stand_in_file(option) || print_given(settings, option, text))
            continue;
        option_add_value(option, fields, &value);
        print_line(option->name, value.data ? value.data : "", text);
        text_add(text, "# default\n");
        text_clear(&value);
    }
}

bool settings_mention(const struct settings *settings, const char *name)
{
    for (size_t i = 0; i < settings->count; i++)
        if (strcmp(settings->items[i].option->name, name) == 0)
            return true;
    return false;
}

void settings_clear(struct settings *settings)
{
    for (size_t i = 0; i < settings->count; i++) {
        free(settings->items[i].value);
        free(settings->items[i].copy);
    }
    free(settings->items);
    free(settings->completed);
    *settings = (struct settings){};
}
