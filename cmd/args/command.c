#include "cmd/args/command.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/base/text.h"
#include "gossip/base/hex.h"

enum { HELP_WIDTH = 88, OPTION_WIDTH_MAX = 24 };

/* Prints text wrapped at HELP_WIDTH, and indents all lines but the first. */
static void print_wrapped(const char *text, int indent)
{
    int column = indent;

    for (const char *word = text; *word;) {
        int length = (int)strcspn(word, " ");

        if (column > indent && column + 1 + length > HELP_WIDTH) {
            printf("\n%*s", indent, "");
            column = indent;
        }
        column += printf("%s%.*s", column > indent ? " " : "", length, word);
        word += length;
        word += strspn(word, " ");
    }
    printf("\n");
}

static int option_width(const struct command_option *option)
{
    return (int)(strlen(option->name) + (option->value ? 1 + strlen(option->value) : 0));
}

static void print_option(const struct command_option *option, int width)
{
    int used = printf("  --%s%s%s", option->name, option->value ? " " : "",
                      option->value ? option->value : "");

    if (used > width + 4)
        printf("\n%*s", width + 6, "");
    else
        printf("%*s", width + 6 - used, "");
    print_wrapped(option->text, width + 6);
}

const char *command_json_text(const struct command *command)
{
    static char text[512];

    if (!command->fields)
        return command->json;
    snprintf(text, sizeof(text), "%s", command->json);
    for (const struct json_field *field = command->fields; field->name; field++)
        snprintf(text + strlen(text), sizeof(text) - strlen(text), "%s %s",
                 field == command->fields ? ":" : ",", field->name);
    return text;
}

void command_help(const struct command *command)
{
    const struct command_option directory = {
        .name = "dir", .value = "D", .text = "the node's directory (else GOSSIP_DIR)"};
    const struct command_option json = {.name = "json", .text = command_json_text(command)};
    int width = option_width(&directory);

    for (size_t i = 0; command->options && command->options[i].name; i++)
        if (width < option_width(&command->options[i]) &&
            option_width(&command->options[i]) <= OPTION_WIDTH_MAX)
            width = option_width(&command->options[i]);
    printf("usage: gossip %s %s\n\n%s", command->name, command->usage, command->text);
    if (!command->nowhere || command->options || command->json)
        printf("\n");
    if (!command->nowhere)
        print_option(&directory, width);
    for (size_t i = 0; command->options && command->options[i].name; i++)
        print_option(&command->options[i], width);
    if (command->json)
        print_option(&json, width);
    printf("%s%s\nExamples:\n%s", command->notes ? "\n" : "", command->notes ? command->notes : "",
           command->examples);
}

static void add_option(struct command_line *line, const char *name, bool has_value, int id)
{
    assert(line->option_count < COMMAND_OPTIONS_MAX + 3);
    line->options[line->option_count++] = (struct option){
        .name = name, .has_arg = has_value ? required_argument : no_argument, .val = id};
}

/* The one of count options that begins with start[length]; NULL if none or several do. */
static const struct option *find_only(const struct option *options, size_t count, const char *start,
                                      size_t length)
{
    const struct option *found = NULL;

    for (size_t i = 0; i < count; i++) {
        if (strncmp(options[i].name, start, length) != 0)
            continue;
        if (found)
            return NULL;
        found = &options[i];
    }
    return found;
}

/* `log --d` meant --dir before there was --dot. Each such abbreviation becomes an option of its
 * own, because getopt_long() prefers an exact match. The older options stand first. */
static void keep_abbreviations(struct command_line *line, size_t older_count)
{
    size_t kept = 0;

    for (size_t i = older_count; i < line->option_count; i++) {
        const char *name = line->options[i].name;

        for (size_t length = 1; name[length]; length++) {
            const struct option *older = find_only(line->options, older_count, name, length);
            struct option *added = &line->options[line->option_count + kept];

            if (!older)
                continue;
            assert(kept < COMMAND_ABBREVIATIONS_MAX && length < sizeof(*line->abbreviations));
            *added = *older;
            added->name = memcpy(line->abbreviations[kept++], name, length);
        }
    }
}

static void add_own_options(struct command_line *line, bool are_newer)
{
    for (const struct command_option *own = line->command->options; own && own->name; own++)
        if (own->is_newer == are_newer)
            add_option(line, own->name, own->value != NULL, own->id);
}

void command_line_start(struct command_line *line, const struct command *command, int argc,
                        char **argv)
{
    const char *directory = getenv("GOSSIP_DIR");
    size_t older_count;

    *line = (struct command_line){.command = command,
                                  .argc = argc,
                                  .argv = argv,
                                  .directory = directory && *directory ? directory : NULL};
    if (!command->nowhere)
        add_option(line, "dir", true, 'd');
    if (command->json)
        add_option(line, "json", false, 'j');
    add_option(line, "help", false, 'h');
    add_own_options(line, false);
    older_count = line->option_count;
    add_own_options(line, true);
    keep_abbreviations(line, older_count);
    opterr = 0;
    optind = 1;
}

void command_line_refuse(struct command_line *line, const char *format, ...)
{
    va_list arguments;
    char message[512];
    struct text escaped = {0};

    va_start(arguments, format);
    vsnprintf(message, sizeof(message), format, arguments);
    va_end(arguments);
    text_add_escaped(&escaped, message, strlen(message), TEXT_ESCAPE_TERMINAL);
    complain("%s: %s; see `gossip %s --help`", line->command->name,
             escaped.failed ? "usage" : escaped.data, line->command->name);
    text_clear(&escaped);
    line->ended = true;
    line->code = EXIT_USAGE;
}

/* The word with the option that getopt_long() does not know. optopt is a letter, or 0 for a long
 * option; for a long one with a value that it does not take, it is the option's id. optind does not
 * point past a word of several letters yet. */
static const char *unknown_option(const struct command_line *line)
{
    const char *last = line->argv[optind - 1];
    const char *next = optind < line->argc ? line->argv[optind] : "";

    if (optopt != 0 && strncmp(last, "--", 2) != 0 && last[0] == '-' && last[1] == optopt)
        return last;
    return optopt != 0 && next[0] == '-' && next[1] == optopt ? next : last;
}

static void refuse_option(struct command_line *line)
{
    const char *word = unknown_option(line);

    for (size_t i = 0; i < line->option_count; i++) {
        const struct option *option = &line->options[i];

        if (word[0] == '-' && strcmp(word + 1, option->name) == 0) {
            command_line_refuse(line, "the option %s is written with two dashes: --%s", word,
                                option->name);
            return;
        }
    }
    if (line->command->takes_text)
        command_line_refuse(line,
                            "the option %.40s is not known or needs no value; before a key or text "
                            "that begins with -, put `--`",
                            word);
    else
        command_line_refuse(line, "the option %s is not known or needs no value", word);
}

/* Says if an option replaces the value that it had before. */
static void note_value(struct command_line *line, int id)
{
    size_t i = 0;

    while (i < line->option_count && line->options[i].val != id)
        i++;
    if (i == line->option_count || line->options[i].has_arg == no_argument)
        return;
    for (const struct command_option *own = line->command->options; own && own->name; own++)
        if (own->id == id && own->repeats)
            return;
    if (line->values[i] && strcmp(line->values[i], optarg) != 0)
        complain("%s: --%s takes one value, so %s is not used, but the later %s",
                 line->command->name, line->options[i].name, line->values[i], optarg);
    line->values[i] = optarg;
}

int command_line_next(struct command_line *line)
{
    for (;;) {
        int option = getopt_long(line->argc, line->argv, ":h", line->options, NULL);

        note_value(line, option);
        line->value = optarg;
        switch (option) {
        case 'd':
            line->directory = optarg;
            break;
        case 'j':
            line->json = true;
            break;
        case 'h':
            command_help(line->command);
            line->ended = true;
            line->code = EXIT_OK;
            return -1;
        case ':':
            command_line_refuse(line, "%s needs a value", line->argv[optind - 1]);
            return -1;
        case '?':
            refuse_option(line);
            return -1;
        default:
            return option;
        }
    }
}

/* Quotes the first form of the usage, in one line. */
static void refuse_missing_argument(struct command_line *line)
{
    char usage[256];
    size_t length = 0;

    for (const char *at = line->command->usage; *at && length + 1 < sizeof(usage); at++) {
        if (*at == '\n') {
            at += strspn(at + 1, " ");
            if (strncmp(at + 1, "gossip ", 7) == 0)
                break;
        }
        usage[length++] = *at;
    }
    usage[length] = '\0';
    command_line_refuse(line, "an argument is missing: gossip %s %s", line->command->name, usage);
}

bool command_line_check_arguments(struct command_line *line, int minimum, int maximum)
{
    int count = line->argc - optind;

    if (line->ended)
        return false;
    if (count > maximum)
        command_line_refuse(line, "too many arguments, from \"%s\" on",
                            line->argv[optind + maximum]);
    else if (count < minimum)
        refuse_missing_argument(line);
    return !line->ended;
}

bool command_line_check_directory(struct command_line *line)
{
    if (line->ended)
        return false;
    if (!line->directory)
        command_line_refuse(line, "no directory: name the node's with --dir D or in GOSSIP_DIR");
    else if (!*line->directory)
        command_line_refuse(line, "the name of the directory is empty");
    return !line->ended;
}

bool command_line_check(struct command_line *line, int minimum, int maximum)
{
    return command_line_check_arguments(line, minimum, maximum) &&
           command_line_check_directory(line);
}

bool command_line_read_amount(struct command_line *line, const char *option,
                              struct command_range range, uint64_t *ret_amount)
{
    static const char *const kinds[][2] = {
        [MEASURE_TIME] = {"a time", ", such as 500ms, 10s or 1h30m"},
        [MEASURE_SIZE] = {"a size", ", such as 64MiB, 500MB or 1.5GB"},
        [MEASURE_RATE] = {"a rate", ", such as 64KiB/s or 2Mbit/s"},
        [MEASURE_COUNT] = {"a whole number", ""},
    };
    uint64_t amount = 0;
    const char *fault =
        units_read(line->value, strlen(line->value), range.measure, range.bare, &amount);
    bool has_maximum = range.maximum < UNITS_MAX;

    if (!fault && amount >= range.minimum && amount <= range.maximum) {
        *ret_amount = amount;
        return true;
    }
    command_line_refuse(
        line, "%s is %s from %s %s%s%s, not \"%s\"%s%s", option, kinds[range.measure][0],
        units_write(range.measure, range.minimum).text, has_maximum ? "to " : "on",
        has_maximum ? units_write(range.measure, range.maximum).text : "",
        has_maximum && range.measure == MEASURE_SIZE ? ", such as 64KiB" : kinds[range.measure][1],
        line->value, fault ? ", which " : "", fault ? fault : "");
    return false;
}

bool command_line_read_small(struct command_line *line, const char *option,
                             struct command_range range, uint32_t *ret_amount)
{
    uint64_t amount;

    if (!command_line_read_amount(line, option, range, &amount))
        return false;
    *ret_amount = (uint32_t)amount;
    return true;
}

bool command_line_read_duration(struct command_line *line, const char *option, uint32_t minimum_ms,
                                uint32_t maximum_ms, uint32_t *ret_ms)
{
    return command_line_read_small(
        line, option, (struct command_range){MEASURE_TIME, 1000, minimum_ms, maximum_ms}, ret_ms);
}

bool command_line_read_key(struct command_line *line, const char *option, const char *text,
                           uint8_t ret_key[GOSSIP_KEY_SIZE])
{
    bool fits =
        strlen(text) == (size_t)2 * GOSSIP_KEY_SIZE && hex_read(text, GOSSIP_KEY_SIZE, ret_key);

    if (!fits)
        command_line_refuse(line,
                            "%s is a public key, 64 digits of 0-9 a-f as `gossip status` shows "
                            "them",
                            option);
    return fits;
}

bool command_line_read_count(struct command_line *line, const char *option, uint64_t *ret_count)
{
    return command_line_read_amount(
        line, option, (struct command_range){MEASURE_COUNT, 1, 1, UNITS_MAX}, ret_count);
}
