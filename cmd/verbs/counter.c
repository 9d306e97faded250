/* `gossip add` and `gossip sum`: counters that are exact across partitions. */
#include "cmd/base/args/command.h"

#include "cmd/verbs/common/keyed.h"

struct counting_options {
    struct ask question;
    const char *once;
};

static enum exit_code run_add(struct command_line *line)
{
    struct counting_options options = {
        {.method = "POST", .path = "/v1/add", .retry_ms = ASK_RETRY_MS, .writes = true}};
    struct ask *question = &options.question;

    if (!command_line_read(line, &options) || !command_line_check(line, 2, 2) ||
        !keyed_check(line, line->arguments[0]))
        return line->code;
    question->plain = !line->json;
    question->unsure = options.once ? "it may or may not be added: repeat the same call"
                                    : "it may or may not be added: look with `gossip log --key`";
    ask_add(question, "key", line->arguments[0]);
    ask_add(question, "amount", line->arguments[1]);
    ask_add(question, "once", options.once);
    return ask(question, line->directory);
}

static enum exit_code run_sum(struct command_line *line)
{
    struct counting_options options = {
        {.method = "GET", .path = "/v1/sum", .files = true, .retry_ms = ASK_RETRY_MS}};

    if (!command_line_read(line, &options) || !command_line_check_arguments(line, 1, 1) ||
        (!options.question.backup && !command_line_check_directory(line)) ||
        !keyed_check(line, line->arguments[0]))
        return line->code;
    options.question.plain = !line->json;
    ask_add(&options.question, "key", line->arguments[0]);
    return ask(&options.question, line->directory);
}

static const struct command_option add_options[] = {
    {.name = "once",
     OPTION_BY(keyed_read_once, struct counting_options, once),
     .value = "ID",
     .text = "add only if no event of this node has this ID yet: so you can repeat the call"},
    ASK_RECEIVED_BY_OPTION(struct counting_options),
    {.name = "timeout",
     .value = "TIME",
     ASK_TIMEOUT(struct counting_options),
     .text = "how long to wait while fewer than K members have it (default 10s)"},
    {},
};

static const struct command_option sum_options[] = {
    ASK_BACKUP_OPTION(struct counting_options),
    ASK_COMPLETE_OPTION(struct counting_options),
    ASK_PARTIAL_OPTION(struct counting_options),
    KEYED_TIMEOUT_OPTION(struct counting_options),
    {},
};

const struct command command_add = {
    .name = "add",
    .group = GROUP_VALUES,
    .offers = OFFER_KEY,
    .takes_text = true,
    .takes_negative = true,
    .summary = "add to a counter",
    .usage = "[--dir D] [--once ID] [--received-by K] [--timeout TIME] [--json] KEY N",
    .text =
        "Adds the whole number N, which may be negative, to the counter KEY. Prints the event's\n"
        "name once it is on disk. Each addition counts once, also if several nodes add while\n"
        "they are apart. Needs a running node.\n",
    .notes =
        "The node keeps its own total as an ordinary value, under KEY/ and its author's id. So\n"
        "KEY has at most 223 bytes, and nothing else should write directly below it.\n"
        "\n"
        "A counter has no reset: if a node adds while you delete the prefix, its whole total\n"
        "comes back. Put a period into the name instead, and delete it when that is over.\n",
    .json = "{\"dot\":\"n1:3\"}; with --once, \"repeated\":true if it was there; with "
            "--received-by, \"received_by\":2",
    .options = add_options,
    .examples = "  gossip add --dir n1 visits/2027-01 1\n"
                "  gossip add --dir n1 --once order-17 stock/pen -3\n",
    .run = run_add,
};

const struct command command_sum = {
    .name = "sum",
    .group = GROUP_VALUES,
    .offers = OFFER_KEY,
    .takes_text = true,
    .summary = "print the sum of a counter",
    .usage = "[--dir D | --backup FILE] [--complete | --partial] [--timeout TIME]\n"
             "                  [--json] KEY",
    .text = "Prints the sum of the additions to KEY that this node has, and 0 before the first.\n"
            "Counters at deeper levels, such as KEY/2027, do not count. Works on a running and on\n"
            "a stopped node.\n",
    .notes =
        "It exits with 1 if the sum does not fit into 64 bits, or if a key directly below KEY/\n"
        "is no total. It exits with 5 if a total has several values, as after a fork.\n",
    .json = "{\"key\":\"visits\",\"sum\":400}",
    .options = sum_options,
    .examples = "  gossip sum --dir n1 visits/2027-01\n",
    .run = run_sum,
};
