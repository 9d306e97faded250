#include "cmd/base/args/command.h"

#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cmd/base/args/defaults.h"
#include "cmd/base/args/nearest.h"
#include "cmd/base/args/service.h"
#include "cmd/base/secrets.h"
#include "cmd/base/text.h"
#include "gossip/base/explanation.h"
#include "gossip/base/hex.h"
#include "gossip/base/least.h"

const struct command_option command_option_dir = {
    .name = "dir",
    .value = "D",
    .offers = OFFER_DIRECTORY,
    .text = "the node's directory (else GOSSIP_DIR, else ~/.local/share/gossip)"};

static const struct command_option json = {.name = "json"};
static const struct command_option help = {.name = "help"};

void command_line_refuse(struct command_line *line, const char *format, ...)
{
    va_list arguments;
    char message[512];
    struct text escaped = {};

    va_start(arguments, format);
    vsnprintf(message, sizeof(message), format, arguments);
    va_end(arguments);
    secrets_hide(message);
    if (line->file && *line->file)
        text_print(&escaped, "%s, line %zu: ", line->file, line->line_number);
    text_add_escaped(&escaped, message, strlen(message), TEXT_ESCAPE_TERMINAL);
    if (!line->ended)
        explanation_set(&line->explanation, "%s: %s; see `gossip %s --help`", line->command->name,
                        escaped.failed ? "usage" : escaped.data, line->command->name);
    text_clear(&escaped);
    line->ended = true;
    line->code = line->file ? EXIT_CONFIGURATION : EXIT_USAGE;
}

/* The options of a verb: its own, then those that it shares. Returns NULL past the last. */
static const struct command_option *option_at(const struct command *command, size_t index)
{
    const struct command_option *shared[4] = {&help};
    size_t own = 0;
    size_t count = 1;

    while (command->options && command->options[own].name)
        own++;
    assert(own <= COMMAND_OPTIONS_MAX);
    if (!command->nowhere)
        shared[count++] = &command_option_dir;
    if (command->json)
        shared[count++] = &json;
    return index < own ? &command->options[index] : shared[index - own];
}

static const struct command_option *find_exact(const struct command *command, const char *name,
                                               size_t size)
{
    const struct command_option *option;

    for (size_t i = 0; (option = option_at(command, i)) != nullptr; i++)
        if (strlen(option->name) == size && memcmp(option->name, name, size) == 0)
            break;
    return option;
}

const struct command_option *command_find_option(const struct command *command, const char *name,
                                                 size_t size)
{
    const struct command_option *option = find_exact(command, name, size);

    return option == &help || option == &json ? nullptr : option;
}

/* The only option that begins with start; NULL if none does, or several do. */
static const struct command_option *find_abbreviated(const struct command *command,
                                                     const char *start, size_t size)
{
    const struct command_option *found = nullptr;
    const struct command_option *option;

    for (size_t i = 0; (option = option_at(command, i)) != nullptr; i++) {
        if (strncmp(option->name, start, size) != 0)
            continue;
        if (found)
            return nullptr;
        found = option;
    }
    return found;
}

bool command_is_help(const char *word)
{
    return strcmp(word, "-h") == 0 || strcmp(word, "-help") == 0 || strcmp(word, "--help") == 0;
}

/* word begins with a dash. Returns NULL if it names no option. */
static const struct command_option *find_named(const struct command_line *line, const char *word)
{
    const struct command_option *option;
    size_t size = strcspn(word + 2, "=");

    if (strcmp(word, "-v") == 0)
        return find_exact(line->command, "verbose", strlen("verbose"));
    if (word[1] != '-')
        return command_is_help(word) && !line->is_of_program ? &help : nullptr;
    if (line->is_of_program)
        return command_find_option(line->command, word + 2, size);
    option = find_exact(line->command, word + 2, size);
    return option || size == 0 ? option : find_abbreviated(line->command, word + 2, size);
}

/* A verb without a usage of its own has too many options for one line. */
static const char *short_usage(const struct command *command)
{
    return command->usage ? command->usage : "[--dir D] [OPTION]...";
}

/* Refuses word if several options begin with it, and names them. */
static bool refuse_ambiguous(struct command_line *line, const char *word)
{
    size_t size = word[1] == '-' && !line->is_of_program ? strcspn(word + 2, "=") : 0;
    const struct command_option *option;
    struct text names = {};
    size_t count = 0;

    for (size_t i = 0; size > 0 && (option = option_at(line->command, i)) != nullptr; i++) {
        if (strncmp(option->name, word + 2, size) == 0)
            text_print(&names, "%s--%s", count++ > 0 ? ", " : "", option->name);
    }
    if (count > 1)
        command_line_refuse(line, "%.*s is short for several options; write one out: %s",
                            (int)size + 2, word, names.failed ? "" : names.data);
    text_clear(&names);
    return count > 1;
}

/* A name or an address gets into logs and the status, so a secret must not pass for one. option is
 * NULL for an argument. */
static bool refuse_secret(struct command_line *line, const struct command_option *option,
                          const char *word, bool takes_invitation)
{
    static const char *const advice[] = {
        [SECRET_INVITATION] = "an invitation, which is a secret; make a node of it with `gossip "
                              "join -`, and run that with `gossip node`",
        [SECRET_KEY] = "the text of a key, which is a secret; name its file instead, as in "
                       "--cluster cluster.key",
        [SECRET_PAGE] = "the URL of a live page, which is a secret; open it in a browser",
        [SECRET_TOKEN] = "an API token, which is a secret; a client takes it from "
                         "GOSSIP_API_TOKEN, and a node from the file of --api-tokens"};
    enum secret_kind kind = secrets_find(word);

    /* The URL of a hub may have such a query too. */
    if (kind == SECRET_NONE || (kind == SECRET_PAGE && strncmp(word, "ws", 2) == 0) ||
        (kind == SECRET_INVITATION && takes_invitation))
        return false;
    command_line_refuse(line, "%s%s has %s", option ? "--" : "an argument",
                        option ? option->name : "", advice[kind]);
    return true;
}

static void refuse_option(struct command_line *line, const char *word)
{
    const char *meant = find_named(line, word) ? nullptr : nearest_option(line->command, word);
    bool is_prefix = strstr(word, "-prefix") || strstr(word, "-recurse");
    int shown =
        (int)least(strcspn(word, word[1] == '-' ? "=" : ""), 40); /* A value may be a secret. */

    /* The messages below may cut a word, and a part of a secret is not recognized. */
    if (refuse_secret(line, nullptr, word, false) ||
        (!find_named(line, word) && refuse_ambiguous(line, word)))
        return;
    if (word[1] != '-' && find_exact(line->command, word + 1, strlen(word + 1)))
        command_line_refuse(line, "the option %s is written with two dashes: -%s", word, word);
    else if (strcmp(line->command->name, "get") == 0 && is_prefix)
        command_line_refuse(line, "it reads one key; for all under a prefix, use `gossip view`");
    else if (!meant && is_prefix && strstr(short_usage(line->command), "[PREFIX"))
        command_line_refuse(line, "the prefix is its argument, and needs no option");
    /* A short word may well be a key or a text. */
    else if (meant && (word[1] == '-' || strlen(word) > 4 || !line->command->takes_text))
        command_line_refuse(line, "the option %.*s is not known; the nearest is --%s", shown, word,
                            meant);
    else if (line->command->takes_text)
        command_line_refuse(line,
                            "the option %.*s is not known or needs no value; before a key or text "
                            "that begins with -, put `--`",
                            shown, word);
    else
        command_line_refuse(line, "the option %.*s is not known or needs no value", shown, word);
}

size_t command_option_index(const struct command *command, const struct command_option *option)
{
    return option == &command_option_dir ? COMMAND_OPTIONS_MAX
                                         : (size_t)(option - command->options);
}

void command_line_set(struct command_line *line, const struct command_option *option, char *value)
{
    size_t index = command_option_index(line->command, option);
    const char *before = line->values[index];
    bool is_another = before && value && !option->repeats && strcmp(before, value) != 0;

    if (value && refuse_secret(line, option, value, option->takes_invitation))
        return;
    if (index < COMMAND_OPTIONS_MAX)
        line->given |= UINT64_C(1) << index;
    if (is_another && !line->has_settings)
        command_line_refuse(line,
                            "--%s takes one value, and has got two; give it once, or run the "
                            "command for each",
                            option->name);
    else if (is_another)
        warning_give(line->warn, &line->explanation,
                     "%s: %s%s--%s takes one value, so %s is not used, but the later %s",
                     line->command->name, line->file ? line->file : "", line->file ? ": " : "",
                     option->name, before, value);
    line->option = option;
    line->values[index] = line->value = value;
}

/* Such a word comes to stand where a value should if a variable is empty and has no quotes. */
static bool is_option(const struct command_line *line, const char *word)
{
    return word[0] == '-' && word[1] != '\0' && (strcmp(word, "--") == 0 || find_named(line, word));
}

/* Returns whether word is an option that the caller has to read. */
static bool read_option(struct command_line *line, char *word)
{
    const struct command_option *option = find_named(line, word);
    char *value = word[1] == '-' ? strchr(word, '=') : nullptr;

    if (!option || (value && !option->value && !(line->has_settings && option->read)))
        refuse_option(line, word);
    else if (option == &help)
        line->ended = line->wants_help = true;
    else if (option == &json)
        line->json = true;
    else if (option->value && !value && !*line->words)
        command_line_refuse(line, "%s needs a value", word);
    else if (option->value && !value && is_option(line, *line->words))
        command_line_refuse(line,
                            "%s needs a value, and %.*s is an option; if it is meant as the value, "
                            "join the two with =",
                            word, (int)strcspn(*line->words, "="), *line->words);
    else
        command_line_set(line, option,
                         value           ? value + 1
                         : option->value ? *line->words++
                                         : nullptr);
    return !line->ended && option != &json;
}

/* The arguments take the places of the words that have been read. */
bool command_line_next(struct command_line *line)
{
    bool has_options = true;

    if (!line->arguments) {
        const char *directory = line->is_of_program ? nullptr : getenv("GOSSIP_DIR");

        line->directory = directory && *directory ? directory : nullptr;
        line->arguments = line->words;
    }
    while (!line->ended && *line->words) {
        char *word = *line->words++;

        if (line->command->takes_program && line->count > 0 && *line->words &&
            strcmp(word, "--") == 0) {
            line->program = line->words;
            break;
        }
        if (has_options && strcmp(word, "--") == 0) {
            has_options = false;
        } else if (!has_options || word[0] != '-' || word[1] == '\0' ||
                   (line->command->takes_negative && word[1] >= '0' && word[1] <= '9')) {
            /* Keys and values are the user's own business. */
            if (!line->command->takes_text &&
                refuse_secret(line, nullptr, word, line->command->takes_invitation))
                break;
            line->arguments[line->count++] = word;
            has_options = has_options && !getenv("POSIXLY_CORRECT");
        } else if (read_option(line, word)) {
            return true;
        }
    }
    line->arguments[line->count] = nullptr;
    return false;
}

void command_line_take(struct command_line *line, void *fields)
{
    if (line->option == &command_option_dir)
        line->directory = line->value;
    else if (line->option->read)
        line->option->read(line, (char *)fields + line->option->offset);
}

bool command_line_read(struct command_line *line, void *fields)
{
    while (command_line_next(line))
        command_line_take(line, fields);
    return !line->ended;
}

void command_line_refuse_form(struct command_line *line, const char *expected)
{
    struct text found = {};

    for (int i = 0; i < line->count; i++)
        text_print(&found, "%s%.60s%s", i == 0 ? "; the arguments are \"" : " ", line->arguments[i],
                   i == line->count - 1 ? "\"" : "");
    command_line_refuse(line, "%s%s", expected, found.data ? found.data : "");
    text_clear(&found);
}

/* A word of this length may be a line of an invitation. */
constexpr size_t WRAPPED_LEAST = 12;

/* Quotes the first form of the usage, in one line. */
static void refuse_arguments(struct command_line *line, int maximum)
{
    char usage[256];
    size_t length = 0;

    for (const char *at = short_usage(line->command); *at && length + 1 < sizeof(usage); at++) {
        if (*at == '\n') {
            at += strspn(at + 1, " ");
            if (strncmp(at + 1, "gossip ", 7) == 0)
                break;
        }
        usage[length++] = *at;
    }
    usage[length] = '\0';
    if (line->count <= maximum)
        command_line_refuse(line, "an argument is missing: gossip %s %s", line->command->name,
                            usage);
    else if (line->command->stray_option)
        command_line_refuse(line, "it takes no argument; for keys that begin so, write --%s %s%s",
                            line->command->stray_option, line->arguments[maximum],
                            line->command->stray_advice ? line->command->stray_advice : "");
    else if (line->command->takes_invitation && strlen(line->arguments[maximum]) >= WRAPPED_LEAST)
        command_line_refuse(line,
                            "too many arguments (a wrapped invitation needs quotes): gossip %s %s",
                            line->command->name, usage);
    else
        command_line_refuse(
            line, "too many arguments, from \"%s\" on%s: gossip %s %s", line->arguments[maximum],
            line->command->takes_text && maximum > 0 ? " (a text with spaces needs quotes)" : "",
            line->command->name, usage);
}

bool command_line_check_arguments(struct command_line *line, int minimum, int maximum)
{
    if (line->ended)
        return false;
    if (line->count > maximum || line->count < minimum)
        refuse_arguments(line, maximum);
    else if (command_line_has(line, "complete") && command_line_has(line, "partial"))
        command_line_refuse(line, "give only one of --complete and --partial");
    return !line->ended;
}

static void choose_directory(struct command_line *line)
{
    const char *path = default_directory();

    /* An empty variable usually comes of a mistake in a script. */
    if (getenv("GOSSIP_DIR")) {
        command_line_refuse(line,
                            "GOSSIP_DIR is empty; name the node's directory there or with --dir D");
    } else if (service_takes_over(line, path)) {
        return;
    } else if (!path) {
        command_line_refuse(
            line,
            "no directory, and HOME is not set: name the node's with --dir D or in GOSSIP_DIR");
    } else if (line->command->is_drastic || line->is_drastic) {
        command_line_refuse(
            line,
            "this is hard to undo, so name the node's directory, in GOSSIP_DIR or as in --dir %s",
            shell_word(path).text);
    } else {
        line->directory = path;
        line->has_default_directory = true;
    }
}

/* Many messages quote the directory, so such a URL must not get as far. */
static bool may_have_token(const char *directory)
{
    const char *rest = directory + strcspn(directory, ":/");

    return strncmp(rest, "://", 3) == 0 && strpbrk(rest, "@?") && access(directory, F_OK) != 0;
}

bool command_line_check_directory(struct command_line *line)
{
    if (line->ended)
        return false;
    if (!line->directory)
        choose_directory(line);
    else if (!*line->directory)
        command_line_refuse(line, "the name of the directory is empty");
    else if (may_have_token(line->directory))
        command_line_refuse(line, "the URL of a node is http://HOST:PORT, without a user or a "
                                  "query; a token belongs in GOSSIP_API_TOKEN");
    else
        refuse_secret(line, &command_option_dir, line->directory, false);
    return !line->ended;
}

bool command_line_has(const struct command_line *line, const char *name)
{
    const struct command_option *option = command_find_option(line->command, name, strlen(name));

    assert(option != &command_option_dir); /* It has no bit. */
    return option && line->given >> command_option_index(line->command, option) & 1;
}

bool command_line_check(struct command_line *line, int minimum, int maximum)
{
    return command_line_check_arguments(line, minimum, maximum) &&
           command_line_check_directory(line);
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
