#include "cmd/args/command.h"

#include "cmd/verbs/ask.h"

static enum exit_code run_relation(const struct command *command, int argc, char **argv)
{
    struct command_line line;

    command_line_start(&line, command, argc, argv);
    command_line_next(&line);
    if (!command_line_check(&line, 2, 2))
        return line.code;
    return ask(&(struct ask){.method = "GET",
                             .path = "/v1/relation",
                             .arguments = {{"a", argv[optind]}, {"b", argv[optind + 1]}},
                             .plain = !line.json,
                             .files = true},
               line.directory);
}

const struct command command_relation = {
    .name = "relation",
    .group = GROUP_EVENTS,
    .offers = OFFER_DOT,
    .summary = "tell whether one event came before another, and why",
    .usage = "[--dir D] [--json] EVENT EVENT",
    .text =
        "Tells how the first event relates to the second: before (it could have caused it),\n"
        "after, equal, or concurrent. An event's name is its author and number, n1:3. Works on a\n"
        "running and on a stopped node. If pruning has removed what would tell, it says pruned.\n",
    .json = "{\"a\":\"n1:1\",\"b\":\"n2:1\",\"relation\":\"concurrent\"}",
    .examples = "  gossip relation --dir n1 n1:1 n2:3\n"
                "  gossip relation --dir n1 --json n1#ab12:1 n2:3\n",
    .run = run_relation,
};
