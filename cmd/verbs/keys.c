/* `gossip keys`: list the keys that have a value. */
#include "cmd/args/command.h"

#include "cmd/verbs/common/keyed.h"

struct keys_options {
    struct ask question;
    uint64_t limit;
    const char *after;
    bool conflicts;
};

static enum exit_code run_keys(struct command_line *line)
{
    struct keys_options options = {
        .question = {.method = "GET", .path = "/v1/keys", .files = true, .retry_ms = ASK_RETRY_MS}};
    struct ask *question = &options.question;

    if (!command_line_read(line, &options) || !command_line_check(line, 0, 1) ||
        (line->count > 0 && !keyed_check_prefix(line, line->arguments[0])))
        return line->code;
    ask_add(question, "prefix", line->count > 0 ? line->arguments[0] : "");
    ask_add(question, "after", options.after);
    ask_add_number(question, "limit", options.limit);
    ask_add_number(question, "conflicts", options.conflicts);
    question->plain = !line->json;
    return ask(question, line->directory);
}

static const struct command_option keys_options[] = {
    {.name = "limit",
     OPTION_COUNT(struct keys_options, limit),
     .value = "N",
     .text = "only the first N"},
    {.name = "after",
     OPTION_BY(keyed_read_prefix, struct keys_options, after),
     .value = "KEY",
     .offers = OFFER_KEY,
     .text = "start after KEY, such as the last one of the page before"},
    {.name = "conflicts",
     OPTION_FLAG(struct keys_options, conflicts),
     .text = "only keys with several values"},
    ASK_COMPLETE_OPTION(struct keys_options),
    ASK_PARTIAL_OPTION(struct keys_options),
    KEYED_TIMEOUT_OPTION(struct keys_options),
    {.name = NULL},
};

const struct command command_keys = {
    .name = "keys",
    .group = GROUP_VALUES,
    .offers = OFFER_KEY,
    .takes_text = true,
    .summary = "list the keys that have a value",
    .usage = "[--dir D] [--limit N] [--after KEY] [--conflicts] [--timeout TIME]\n"
             "                   [--complete | --partial] [--json] [PREFIX]",
    .text =
        "Lists the keys that begin with PREFIX and have a value, sorted byte by byte. Works on a\n"
        "running and on a stopped node. For the node's public key, see `gossip key`.\n",
    .notes =
        "Backslashes and control characters in keys are escaped. --json has the exact keys.\n"
        "\n"
        "At a stopped node, this verb locks the directory until its output is read. So a loop "
        "such\n"
        "as `gossip keys | while read key; do gossip get \"$key\"; done` waits for its own lock,\n"
        "and fails if the list is long. Save the list in a file first, or use `gossip view`.\n",
    .json = "one object a line: key, and count of its values",
    .options = keys_options,
    .examples = "  gossip keys --dir n1 cart/\n"
                "  gossip keys --dir n1 --limit 100 --after cart/ann cart/\n"
                "  gossip keys --dir n1 --conflicts\n",
    .run = run_keys,
};
