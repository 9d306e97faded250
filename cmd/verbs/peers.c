#include "cmd/args/command.h"

#include "cmd/answers/fields.h"
#include "cmd/verbs/ask.h"

static enum exit_code run_peers(const struct command *command, int argc, char **argv)
{
    struct command_line line;

    command_line_start(&line, command, argc, argv);
    command_line_next(&line);
    if (!command_line_check(&line, 0, 0))
        return line.code;
    return ask(&(struct ask){.method = "GET", .path = "/v1/peers", .plain = !line.json},
               line.directory);
}

const struct command command_peers = {
    .name = "peers",
    .group = GROUP_STATE,
    .summary = "show the other nodes",
    .usage = "[--dir D] [--json]",
    .text = "Shows each known node: its address, whether it answers, and whether it had the same\n"
            "events at the last exchange. LACKS counts the events that it has not confirmed, and\n"
            "tells when the oldest of them was written. Needs a running node.\n",
    .json = "one object a line",
    .fields = peer_fields,
    .examples = "  gossip peers --dir n1\n"
                "  gossip peers --dir n1 --json | jq -r 'select(.state==\"silent\").name'\n",
    .run = run_peers,
};
