/* Prints the help of a verb from its row. */
#include "cmd/base/args/command.h"

#include <stdio.h>
#include <string.h>

constexpr int HELP_WIDTH = 88;
constexpr int OPTION_WIDTH_MAX = 24;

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

void command_add_usage(const struct command *command, struct text *text)
{
    int indent = (int)(strlen("usage: gossip ") + strlen(command->name) + 1);
    int column = indent + (int)strlen("[--dir D]");

    text_add(text, command->usage ? command->usage : "[--dir D]");
    for (size_t i = 0; !command->usage && command->options[i].name; i++) {
        const struct command_option *option = &command->options[i];
        int width = option_width(option) + (int)strlen(option->repeats ? " [--]..." : " [--]");

        if (column + width > HELP_WIDTH) {
            text_print(text, "\n%*s", indent - 1, "");
            column = indent - 1;
        }
        text_print(text, " [--%s%s%s]%s", option->name, option->value ? " " : "",
                   option->value ? option->value : "", option->repeats ? "..." : "");
        column += width;
    }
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

const char *command_dir_text(const struct command *command)
{
    return command->is_drastic ? "the node's directory (else GOSSIP_DIR); this verb has no default"
                               : command_option_dir.text;
}

void command_help(const struct command *command)
{
    struct text usage = {};
    const struct command_option json = {.name = "json", .text = command_json_text(command)};
    const struct command_option dir = {
        .name = "dir", .value = "D", .text = command_dir_text(command)};
    int width = option_width(&dir);

    for (size_t i = 0; command->options && command->options[i].name; i++)
        if (width < option_width(&command->options[i]) &&
            option_width(&command->options[i]) <= OPTION_WIDTH_MAX)
            width = option_width(&command->options[i]);
    command_add_usage(command, &usage);
    printf("usage: gossip %s %s\n\n%s", command->name, usage.failed ? "..." : usage.data,
           command->text);
    text_clear(&usage);
    if (!command->nowhere || command->options || command->json)
        printf("\n");
    if (!command->nowhere)
        print_option(&dir, width);
    for (size_t i = 0; command->options && command->options[i].name; i++) {
        if (command->options[i].heading)
            printf("\n%s:\n", command->options[i].heading);
        print_option(&command->options[i], width);
    }
    if (command->json)
        print_option(&json, width);
    printf("%s%s\nExamples:\n%s", command->notes ? "\n" : "", command->notes ? command->notes : "",
           command->examples);
}
