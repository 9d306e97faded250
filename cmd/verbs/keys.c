#include "cmd/args/command.h"

#include "cmd/verbs/keyed.h"

static enum exit_code run_keys(const struct command *command, int argc, char **argv)
{
    struct ask question = {
        .method = "GET", .path = "/v1/keys", .files = true, .retry_ms = ASK_RETRY_MS};
    struct command_line line;
    const char *after = NULL;
    const char *limit = NULL;
    bool conflicts = false;
    const char *prefix;
    uint64_t count;
    int option;

    command_line_start(&line, command, argc, argv);
    while (!line.ended && (option = command_line_next(&line)) != -1) {
        if (option == 'A' && keyed_check_prefix(&line, optarg))
            after = optarg;
        else if (option == 'N' && command_line_read_count(&line, "--limit", &count))
            limit = optarg;
        else if (option == 'C')
            conflicts = true;
        else if (option == 'T')
            keyed_read_timeout(&line, &question);
    }
    prefix = optind < argc ? argv[optind] : "";
    if (!command_line_check(&line, 0, 1) || !keyed_check_prefix(&line, prefix))
        return line.code;
    ask_add(&question, "prefix", prefix);
    ask_add(&question, "after", after);
    ask_add(&question, "limit", limit);
    ask_add(&question, "conflicts", conflicts ? "1" : NULL);
    question.plain = !line.json;
    return ask(&question, line.directory);
}

static const struct command_option keys_options[] = {
    {.name = "limit", .id = 'N', .value = "N", .text = "only the first N"},
    {.name = "after",
     .id = 'A',
     .value = "KEY",
     .offers = OFFER_KEY,
     .text = "start after KEY, such as the last one of the page before"},
    {.name = "conflicts", .id = 'C', .text = "only keys with several values"},
    KEYED_TIMEOUT_OPTION("the node indexes its keys"),
    {.name = NULL},
};

const struct command command_keys = {
    .name = "keys",
    .group = GROUP_VALUES,
    .offers = OFFER_KEY,
    .takes_text = true,
    .summary = "list the keys that have a value",
    .usage = "[--dir D] [--limit N] [--after KEY] [--conflicts] [--timeout TIME]\n"
             "                   [--json] [PREFIX]",
    .text =
        "Lists the keys that begin with PREFIX and have a value, sorted byte by byte. Works on a\n"
        "running and on a stopped node. For the node's public key, see `gossip key`.\n",
    .notes = "Backslashes and control characters in keys are escaped. --json has the exact keys.\n",
    .json = "one object a line: key, and count of its values",
    .options = keys_options,
    .examples = "  gossip keys --dir n1 cart/\n"
                "  gossip keys --dir n1 --limit 100 --after cart/ann cart/\n"
                "  gossip keys --dir n1 --conflicts\n",
    .run = run_keys,
};
