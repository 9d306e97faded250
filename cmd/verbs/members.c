#include "cmd/args/command.h"

#include "cmd/answers/fields.h"
#include "cmd/verbs/ask.h"

static enum exit_code run(const struct command *command, int argc, char **argv)
{
    struct command_line line;

    command_line_start(&line, command, argc, argv);
    command_line_next(&line);
    if (!command_line_check(&line, 0, 0))
        return line.code;
    return ask(
        &(struct ask){.method = "GET", .path = "/v1/members", .plain = !line.json, .files = true},
        line.directory);
}

const struct command command_members = {
    .name = "members",
    .group = GROUP_STATE,
    .summary = "show who takes part, has left or was evicted",
    .usage = "[--dir D] [--json]",
    .text = "Shows every member that this node knows, and the node itself: active, left or\n"
            "evicted. Works on a running and on a stopped node.\n",
    .json = "one object a line",
    .fields = member_fields,
    .examples = "  gossip members --dir n1\n"
                "  gossip members --dir n1 --json | jq -r 'select(.absent).name'\n",
    .run = run,
};
