/* `gossip publish`: write an event. */
#include "cmd/base/args/command.h"

#include <stddef.h>
#include <string.h>
#include <unistd.h>

#include "cmd/base/console/input.h"
#include "cmd/verbs/common/ask.h"
#include "cmd/verbs/common/batcher.h"
#include "cmd/verbs/parts/publish_lines.h"
#include "gossip/limits.h"

static enum exit_code publish_one(struct ask question, const char *data, const char *directory)
{
    bool is_input = strcmp(data, "-") == 0;
    struct text input = {};
    enum exit_code code = is_input ? input_read_data("publish", data, &input) : EXIT_OK;

    question.body = is_input ? input.data : data;
    question.size = is_input ? input.size : strlen(data);
    if (code == EXIT_OK)
        code = ask(&question, directory);
    text_clear(&input);
    return code;
}

struct publishing {
    struct ask question;
    const char *seen;
    const char *once;
    bool lines;
};

static enum exit_code run_publish(struct command_line *line)
{
    struct publishing options = {
        .question = {.method = "POST",
                     .path = "/v1/events",
                     .retry_ms = ASK_RETRY_MS,
                     .writes = true,
                     .unsure = "the event may or may not be written: look with `gossip log` "
                               "before publishing it again"}};
    struct ask *question = &options.question;
    struct text cursor = {};
    enum exit_code code;

    if (!command_line_read(line, &options) || !command_line_check(line, options.lines ? 0 : 1, 1))
        return line->code;
    if (options.once && options.lines)
        command_line_refuse(line, "--once is for one event, and --lines for many");
    else if (options.once && (*options.once == '\0' || strlen(options.once) > GOSSIP_ONCE_MAX))
        command_line_refuse(line, "--once takes a key of 1 to %d bytes", GOSSIP_ONCE_MAX);
    else if (options.lines && line->count > 0 && strcmp(line->arguments[0], "-") != 0)
        command_line_refuse(line, "with --lines, standard input is published, not \"%s\"",
                            line->arguments[0]);
    if (line->ended)
        return line->code;
    question->plain = !line->json;
    ask_add(question, "once", options.once);
    if (options.once)
        question->unsure =
            "the event may or may not be written: publish it again with the same key";
    code = input_read_token(options.seen, &cursor);
    question->seen = cursor.data;
    if (code == EXIT_OK && options.lines)
        code = publish_lines(line->directory, question);
    else if (code == EXIT_OK)
        code = publish_one(*question, line->arguments[0], line->directory);
    if (code == EXIT_OK && options.lines)
        batcher_warn_of_budget("publish", line->directory);
    text_clear(&cursor);
    return code;
}

static const struct command_option publish_options[] = {
    {.name = "once",
     OPTION_TEXT(struct publishing, once),
     .value = "KEY",
     .text = "write the event only if none of this node has this KEY yet, and print its name: so "
             "you can repeat "
             "the call"},
    {.name = "lines",
     OPTION_FLAG(struct publishing, lines),
     .text = "publish each line of standard input as an event; stop at the first that cannot be "
             "written, and say which"},
    {.name = "seen",
     OPTION_TEXT(struct publishing, seen),
     .value = "CURSOR",
     .text = "what the writer had been shown: a cursor of `watch` or `clock --token`, or @FILE "
             "with one; or events, as n1:3"},
    ASK_RECEIVED_BY_OPTION(struct publishing),
    {.name = "timeout",
     ASK_TIMEOUT(struct publishing),
     .value = "TIME",
     .text = "how long to wait for events of CURSOR that are not here yet, and for K members "
             "(default 10s)"},
    {.name = nullptr},
};

const struct command command_publish = {
    .name = "publish",
    .group = GROUP_EVENTS,
    .takes_text = true,
    .summary = "write an event",
    .usage = "[--dir D] [--once KEY] [--seen CURSOR] [OPTION]... DATA\n"
             "       gossip publish [--dir D] [--seen CURSOR] [OPTION]... --lines [-]",
    .text =
        "Writes an event with DATA as its payload, and prints the event's name once it is on\n"
        "disk. If DATA is -, the payload is standard input, byte for byte. Needs a running node.\n",
    .notes =
        "If no answer comes (exit code 74 or 4), the event may or may not be written.\n"
        "With --once, repeat the same call: it prints the event's name, and writes the event only\n"
        "if it is missing. KEY has 1 to 64 bytes and is stored with the event. The same KEY with\n"
        "other DATA is refused (exit code 1).\n"
        "\n"
        "An event comes after all that the node holds. With --seen it comes only after the events\n"
        "of CURSOR, this node's earlier events, and what those had seen.\n"
        "\n"
        "With --lines, LF or CRLF ends a line and is not published. An empty line is an event\n"
        "without payload.\n"
        "\n"
        "After a start the first event may wait for answers of other nodes (see\n"
        "node, --alone-after). A line on standard error then says so.\n",
    .json = "{\"dot\":\"n1:3\"}; with --lines, one a line; with --once, \"repeated\":true if it "
            "was there; with --received-by, \"received_by\":2",
    .options = publish_options,
    .examples = "  gossip publish --dir n1 'add Book'\n"
                "  gossip publish --dir n1 - < photo.jpg\n"
                "  gossip publish --dir n1 --once order-4711 'order 4711 is paid'\n"
                "  gossip publish --dir n1 --seen \"$cursor\" 'reply'\n"
                "  tail -f access.log | gossip publish --dir n1 --lines\n"
                "  gossip publish --dir n1 -- -5\n",
    .run = run_publish,
};
