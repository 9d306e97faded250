#include "cmd/args/command.h"

#include <stddef.h>
#include <string.h>

#include "cmd/args/when.h"
#include "cmd/picture/export/export.h"
#include "cmd/verbs/ask.h"
#include "cmd/verbs/keyed.h"
#include "gossip/gossip.h"

/* The request and the texts that its arguments point to. */
struct request {
    struct ask ask;
    size_t count;
    struct text since;
    struct text authors;
    enum export_format format;
};

static void add_argument(struct command_line *line, struct request *request, const char *name,
                         const char *value)
{
    for (size_t i = 0; i < request->count; i++) {
        if (strcmp(request->ask.arguments[i].name, name) != 0)
            continue;
        command_line_refuse(line, "--%s stands there twice", name);
        return;
    }
    request->ask.arguments[request->count].name = name;
    request->ask.arguments[request->count++].value = value;
}

static void read_since(struct command_line *line, struct request *request)
{
    struct gossip_time *time = gossip_system_time();
    uint64_t since_ms;
    const char *fault = when_read(optarg, time->ops->wall_ms(time), &since_ms);

    if (fault) {
        command_line_refuse(line, "--since \"%s\" %s; " WHEN_HINT, optarg, fault);
        return;
    }
    text_clear(&request->since);
    text_add_time(&request->since, since_ms);
    if (!request->since.failed)
        add_argument(line, request, "since", request->since.data);
}

static void read_option(struct command_line *line, struct request *request, int option)
{
    switch (option) {
    case 'S':
        read_since(line, request);
        break;
    case 'A':
        if (request->authors.size > 0)
            text_add(&request->authors, ",");
        text_add(&request->authors, optarg);
        break;
    case 'B':
        add_argument(line, request, "before", optarg);
        break;
    case 'F':
        add_argument(line, request, "after", optarg);
        break;
    case 'W':
        add_argument(line, request, "concurrent-with", optarg);
        break;
    case 'K':
        if (keyed_check_prefix(line, optarg))
            add_argument(line, request, "key", optarg);
        break;
    case 'N':
        add_argument(line, request, "limit", optarg);
        break;
    case 'L':
        add_argument(line, request, "all", "1");
        break;
    case 'G':
        export_choose(line, EXPORT_SVG, &request->format);
        break;
    case 'Z':
        export_choose(line, EXPORT_SHIVIZ, &request->format);
        break;
    case 'D':
        export_choose(line, EXPORT_DOT, &request->format);
        break;
    case 'P':
        export_choose(line, EXPORT_PERFETTO, &request->format);
        break;
    case 'V':
        export_choose(line, EXPORT_CSV, &request->format);
        break;
    default:
        add_argument(line, request, "contested", "1");
        break;
    }
}

static enum exit_code run_log(const struct command *command, int argc, char **argv)
{
    struct command_line line;
    struct request request = {.ask = {.method = "GET", .path = "/v1/log", .files = true}};
    enum exit_code code;
    int option;

    command_line_start(&line, command, argc, argv);
    while (!line.ended && (option = command_line_next(&line)) != -1)
        read_option(&line, &request, option);
    export_check(&line, request.format);
    if (command_line_check(&line, 0, 0)) {
        if (request.authors.size > 0)
            add_argument(&line, &request, "author", request.authors.data);
        request.ask.plain = !line.json;
        if (request.since.failed || request.authors.failed) {
            complain("log: no memory to ask with; free some and try again");
            code = EXIT_MEMORY;
        } else if (request.format != EXPORT_NONE) {
            code = export_log(&request.ask, line.directory, request.format, &(struct output){0});
        } else {
            code = ask(&request.ask, line.directory);
        }
    } else {
        code = line.code;
    }
    text_clear(&request.since);
    text_clear(&request.authors);
    return code;
}

static const struct command_option log_options[] = {
    {.name = "since",
     .repeats = true,
     .id = 'S',
     .value = "TIME",
     .text = "events written at TIME or later, by the clock of the author's machine: "
             "2026-01-02T03:04:05Z, 2026-01-02, or an age: 90s, 10m, 2h, 7d"},
    {.name = "key",
     .id = 'K',
     .is_newer = true,
     .repeats = true,
     .value = "PREFIX",
     .offers = OFFER_KEY,
     .text = "only puts and deletes of keys that begin with PREFIX"},
    {.name = "author",
     .repeats = true,
     .id = 'A',
     .value = "A",
     .offers = OFFER_AUTHOR,
     .text = "events of A, in all its epochs (n1#ab12: in that one); may be repeated"},
    {.name = "before",
     .repeats = true,
     .id = 'B',
     .value = "EVENT",
     .offers = OFFER_DOT,
     .text = "events that could have caused EVENT"},
    {.name = "after",
     .repeats = true,
     .id = 'F',
     .value = "EVENT",
     .offers = OFFER_DOT,
     .text = "events that EVENT could have caused"},
    {.name = "concurrent-with",
     .repeats = true,
     .id = 'W',
     .value = "EVENT",
     .offers = OFFER_DOT,
     .text = "events that are neither"},
    {.name = "limit",
     .repeats = true,
     .id = 'N',
     .value = "N",
     .text = "the last N of these, 1 to 1000000"},
    {.name = "all",
     .id = 'L',
     .text = "also events that nobody published: nodes write some to carry context, begin an epoch "
             "or leave"},
    {.name = "contested",
     .id = 'C',
     .text = "instead, events that no longer count: their author has forked or was evicted"},
    {.name = "svg", .id = 'G', .is_newer = true, .text = "print a space-time diagram, as SVG"},
    {.name = "shiviz", .id = 'Z', .is_newer = true, .text = "print a log that ShiViz opens"},
    {.name = "dot", .id = 'D', .is_newer = true, .text = "print the causal graph, for Graphviz"},
    {.name = "perfetto", .id = 'P', .is_newer = true, .text = "print a trace that Perfetto opens"},
    {.name = "csv", .id = 'V', .is_newer = true, .text = "print a table with a row for each event"},
    {.name = NULL},
};

const struct command command_log = {
    .name = "log",
    .group = GROUP_EVENTS,
    .summary = "show all events, each after its causes",
    .usage = "[--dir D] [--since TIME] [--author A]... [--before EVENT] [--after EVENT]\n"
             "           [--concurrent-with EVENT] [--limit N] [--all] [--contested]\n"
             "           [--json | --svg | --shiviz | --dot | --perfetto | --csv]",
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
