#include "cmd/verbs/common/keyed.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cmd/base/console/complain.h"
#include "cmd/base/console/output.h"
#include "cmd/lab/base/allocate.h"
#include "gossip/format/frame.h"

void keyed_read_prefix(struct command_line *line, void *field)
{
    if (keyed_check_prefix(line, line->value))
        option_read_text(line, field);
}

bool keyed_check_prefix(struct command_line *line, const char *prefix)
{
    if (strlen(prefix) > GOSSIP_VALUE_KEY_MAX)
        command_line_refuse(line, "a key has at most %d bytes, and \"%.20s...\" has %zu",
                            GOSSIP_VALUE_KEY_MAX, prefix, strlen(prefix));
    return !line->ended;
}

bool keyed_check(struct command_line *line, const char *key)
{
    if (!*key)
        command_line_refuse(line, "the key is empty");
    else if (keyed_check_prefix(line, key) && !key_is_valid(key, strlen(key)))
        command_line_refuse(line, "the key \"%s\" is not UTF-8", key);
    return !line->ended;
}

static enum exit_code complain_of_answer(const struct ask *question, const char *directory)
{
    complain_to(question->explanation,
                "cannot read the answer of the node on %s; check its version, and free some memory",
                directory);
    return EXIT_INPUT_OUTPUT;
}

enum exit_code keyed_get(struct ask question, const char *directory, const char *key,
                         struct json_values *ret_values)
{
    struct text own = {};
    struct text *answer = question.answer ? question.answer : &own;
    enum exit_code code;

    question.method = "GET";
    question.path = "/v1/value";
    question.answer = answer;
    ask_add(&question, "key", key);
    code = ask(&question, directory);
    if (code == EXIT_OK && !json_read_values(answer->data, answer->size, ret_values))
        code = complain_of_answer(&question, directory);
    text_clear(&own);
    return code;
}

bool keyed_take_lines(void *taker, const char *data, size_t size)
{
    struct keyed_lines *lines = taker;

    for (const char *end; !lines->has_stopped && (end = memchr(data, '\n', size)) != nullptr;
         data = end + 1) {
        text_add_bytes(&lines->line, data, (size_t)(end - data));
        lines->has_stopped =
            lines->line.failed || !lines->take(lines->taker, lines->line.data, lines->line.size);
        lines->line.size = 0;
        size -= (size_t)(end + 1 - data);
    }
    text_add_bytes(&lines->line, data, size);
    return !lines->has_stopped;
}

enum exit_code keyed_ask_lines(struct ask question, const char *directory, keyed_line_taker *take,
                               void *taker)
{
    struct keyed_lines lines = {.take = take, .taker = taker};
    enum exit_code code;

    question.take = keyed_take_lines;
    question.taker = &lines;
    code = ask(&question, directory);
    text_clear(&lines.line);
    return code == EXIT_OK && lines.has_stopped ? complain_of_answer(&question, directory) : code;
}

struct printing {
    struct output output;
    enum exit_code code;
    bool has_printed;
};

static bool print_block(void *taker, const char *data, size_t size)
{
    struct printing *printing = taker;

    printing->has_printed = printing->has_printed || size > 0;
    printing->code = output_write(&printing->output, data, size);
    return printing->code == EXIT_OK && !printing->output.closed;
}

enum exit_code keyed_ask_and_print(struct ask question, const char *directory,
                                   bool *ret_has_printed)
{
    struct printing printing = {};
    enum exit_code code;

    question.take = print_block;
    question.taker = &printing;
    code = ask(&question, directory);
    *ret_has_printed = printing.has_printed;
    return code != EXIT_OK ? code : printing.code;
}

void keyed_read_once(struct command_line *line, void *field)
{
    if (!*line->value || strlen(line->value) > GOSSIP_ONCE_MAX)
        command_line_refuse(line, "--once takes an ID of 1 to %d bytes", GOSSIP_ONCE_MAX);
    option_read_text(line, field);
}

struct quoted_key keyed_quote(const char *key)
{
    struct quoted_key quoted;
    struct text text = {};

    text_add_quoted(&text, key);
    snprintf(quoted.text, sizeof(quoted.text), "%s", room_text(&text));
    text_clear(&text);
    return quoted;
}

enum exit_code keyed_complain_of_none(const char *key)
{
    struct text name = {};

    text_add_quoted(&name, key);
    if (key[strlen(key) - 1] == '/' && !name.failed)
        complain("%s has no value at this node; `gossip keys --values %s` shows what lies below it",
                 name.data, name.data);
    else
        complain("%s has no value at this node; `gossip keys` lists the keys that have one",
                 name.failed ? "the key" : name.data);
    text_clear(&name);
    return EXIT_NO;
}

enum exit_code keyed_print_value(const void *data, size_t size)
{
    const char *bytes = data;
    struct text text = {};
    size_t start = 0;

    if (size == 0 || !isatty(STDOUT_FILENO))
        return output_write(&(struct output){}, data, size);
    for (size_t i = 0; i < size; i++) {
        if (bytes[i] != '\n' && bytes[i] != '\t')
            continue;
        text_add_escaped(&text, bytes + start, i - start, TEXT_ESCAPE_SCRIPT);
        text_add_bytes(&text, bytes + i, 1);
        start = i + 1;
    }
    text_add_escaped(&text, bytes + start, size - start, TEXT_ESCAPE_SCRIPT);
    if (bytes[size - 1] != '\n')
        text_add(&text, "\n");
    return output_print(&text);
}
