/* `gossip log`: show all events, each after its causes. */
#include "cmd/base/args/command.h"

#include <stddef.h>
#include <string.h>

#include "cmd/base/args/when.h"
#include "cmd/base/console/complain.h"
#include "cmd/base/now.h"
#include "cmd/verbs/common/ask.h"
#include "cmd/verbs/common/keyed.h"
#include "cmd/verbs/parts/export_file.h"

/* The request and the texts that its arguments point to. */
struct request {
    struct ask question;
    struct text since;
    struct text authors;
    enum export_format format;
    bool is_short;
};

/* The request's arguments have the names of the options. */
static void add_argument(struct command_line *line, struct request *request, const char *value)
{
    for (size_t i = 0; request->question.arguments[i].name; i++)
        if (request->question.arguments[i].name == line->option->name)
            command_line_refuse(line, "--%s stands there twice", line->option->name);
    if (!line->ended)
        ask_add(&request->question, line->option->name, value);
}

static void pass_on(struct command_line *line, void *request)
{
    add_argument(line, request, line->value ? line->value : "1");
}

static void read_key(struct command_line *line, void *request)
{
    if (keyed_check_prefix(line, line->value))
        pass_on(line, request);
}

static void read_since(struct command_line *line, void *fields)
{
    struct request *request = fields;
    uint64_t since_ms;
    const char *fault = when_read(line->value, now_wall_ms(), &since_ms);

    if (fault) {
        command_line_refuse(line, "--since \"%s\" %s; " WHEN_HINT, line->value, fault);
        return;
    }
    text_clear(&request->since);
    text_add_time(&request->since, since_ms);
    if (!request->since.failed)
        add_argument(line, request, request->since.data);
}

static void read_author(struct command_line *line, void *field)
{
    struct text *authors = field;

    text_print(authors, "%s%s", authors->size > 0 ? "," : "", line->value);
}

static enum exit_code run_log(struct command_line *line)
{
    struct request request = {
        .question = {.method = "GET", .path = "/v1/log", .files = true, .retry_ms = ASK_RETRY_MS}};
    enum exit_code code;

    command_line_read(line, &request);
    export_check(line, request.format);
    if (!line->ended && request.is_short && request.format != EXPORT_NONE)
        command_line_refuse(line, "an export needs whole clocks: leave out --short");
    ask_add(&request.question, "short", request.is_short ? "1" : nullptr);
    ask_add(&request.question, "author", request.authors.size > 0 ? request.authors.data : nullptr);
    request.question.plain = !line->json;
    if (!command_line_check(line, 0, 0))
        code = line->code;
    else if (request.since.failed || request.authors.failed)
        code = complain_of_memory("log: no memory to ask with");
    else if (request.format != EXPORT_NONE)
        code = export_log(&request.question, line->directory, request.format, &(struct output){});
    else
        code = ask(&request.question, line->directory);
    text_clear(&request.since);
    text_clear(&request.authors);
    return code;
}

static const struct command_option log_options[] = {
    {.name = "since",
     .repeats = true,
     .read = read_since,
     .value = "TIME",
     .text = "events written at TIME or later, by the clock of the author's machine: "
             "2026-01-02T03:04:05Z, 2026-01-02, or an age: 90s, 10m, 2h, 7d"},
    {.name = "key",
     .read = read_key,
     .repeats = true,
     .value = "PREFIX",
     .offers = OFFER_KEY,
     .text = "only puts and deletes of keys that begin with PREFIX"},
    {.name = "author",
     .repeats = true,
     OPTION_BY(read_author, struct request, authors),
     .value = "A",
     .offers = OFFER_AUTHOR,
     .text = "events of A, in all its epochs (n1#ab12: in that one); may be repeated"},
    {.name = "before",
     .repeats = true,
     .read = pass_on,
     .value = "EVENT",
     .offers = OFFER_DOT,
     .text = "events that could have caused EVENT"},
    {.name = "after",
     .repeats = true,
     .read = pass_on,
     .value = "EVENT",
     .offers = OFFER_DOT,
     .text = "events that EVENT could have caused"},
    {.name = "concurrent-with",
     .repeats = true,
     .read = pass_on,
     .value = "EVENT",
     .offers = OFFER_DOT,
     .text = "events that are neither"},
    {.name = "limit",
     .repeats = true,
     .read = pass_on,
     .value = "N",
     .text = "the last N of these, 1 to 1000000"},
    {.name = "all",
     .read = pass_on,
     .text = "also events that nobody published: nodes write some to carry context, begin an epoch "
             "or leave"},
    {.name = "contested",
     .read = pass_on,
     .text = "instead, events that no longer count: their author has forked or was evicted"},
    {ASK_FORMER, .read = pass_on},
    {ASK_SHORT, OPTION_FLAG(struct request, is_short)},
    {.name = "svg",
     OPTION_BY(export_read_option, struct request, format),
     .text = "print a space-time diagram, as SVG"},
    {.name = "shiviz",
     OPTION_BY(export_read_option, struct request, format),
     .text = "print a log that ShiViz opens"},
    {.name = "dot",
     OPTION_BY(export_read_option, struct request, format),
     .text = "print the causal graph, for Graphviz"},
    {.name = "perfetto",
     OPTION_BY(export_read_option, struct request, format),
     .text = "print a trace that Perfetto opens"},
    {.name = "csv",
     OPTION_BY(export_read_option, struct request, format),
     .text = "print a table with a row for each event"},
    ASK_COMPLETE_OPTION(struct request),
    KEYED_TIMEOUT_OPTION(struct request),
    {.name = nullptr},
};

const struct command command_log = {
    .name = "log",
    .stray_option = "key",
    .stray_advice = "; `gossip get --history KEY` lists the versions of one key",
    .group = GROUP_EVENTS,
    .summary = "show all events, each after its causes",
    .usage =
        "[--dir D] [--since TIME] [--author A]... [--before EVENT] [--after EVENT]\n"
        "           [--concurrent-with EVENT] [--key PREFIX] [--limit N] [--all] [--contested]\n"
        "           [--complete [--timeout TIME]]\n"
        "           [--former | --short] [--json | --svg | --shiviz | --dot | --perfetto | --csv]",
    .text =
        "Shows all events, each after everything that could have caused it. Nodes with the same\n"
        "events show the same order. Events must fit all options. Works on a running and on a\n"
        "stopped node.\n",
    .json =
        "one object a line: dot, author, seq, clock, time, hlc, hash, id, and data, or data_base64 "
        "if it is not UTF-8; key for a put, key and deleted for a delete; where they apply, "
        "ttl_ms, expired, kind, contested and supersedes",
    .options = log_options,
    .examples = "  gossip log --dir n1\n"
                "  gossip log --dir n1 --since 10m --author n2\n"
                "  gossip log --dir n1 --after n1:3 --before n2:7\n"
                "  gossip log --dir n1 --json | jq -r .data\n"
                "  gossip log --dir n1 --limit 10\n"
                "  gossip log --dir n1 --limit 50 --svg >log.svg\n"
                "  gossip log --dir n1 | head -1\n",
    .run = run_log,
};
