#include "cmd/args/command.h"

#include <stddef.h>

#include "cmd/verbs/ask.h"

static enum exit_code run_clock(const struct command *command, int argc, char **argv)
{
    struct command_line line;
    const char *token = "0";

    command_line_start(&line, command, argc, argv);
    while (command_line_next(&line) != -1)
        token = "1";
    if (!command_line_check(&line, 0, 0))
        return line.code;
    return ask(&(struct ask){.method = "GET",
                             .path = "/v1/clock",
                             .arguments = {{"token", token}},
                             .plain = !line.json,
                             .files = true},
               line.directory);
}

static const struct command_option clock_options[] = {
    {.name = "token",
     .id = 'T',
     .text =
         "as one word, for `gossip wait clock` and `gossip watch --after` at this node or another"},
    {.name = NULL},
};

const struct command command_clock = {
    .name = "clock",
    .group = GROUP_EVENTS,
    .summary = "show the clock: how many events of each author are here",
    .usage = "[--dir D] [--token] [--json]",
    .text =
        "Shows the number of the last event of each author that this node has. Works on a running\n"
        "and on a stopped node.\n",
    .json = "{\"node\":\"n1\",\"clock\":{\"n1\":3,\"n2\":1}}; with --token also token",
    .options = clock_options,
    .examples = "  gossip clock --dir n1\n"
                "  gossip clock --dir n1 --json | jq .clock.n2\n"
                "  gossip wait clock --dir n2 $(gossip clock --dir n1 --token)\n",
    .run = run_clock,
};
