/* `gossip clock`: show the clock: how many events of each author are here. */
#include "cmd/base/args/command.h"

#include "cmd/verbs/common/ask.h"

static const struct command_option clock_options[] = {
    {.name = "token",
     .text =
         "as one word, for `gossip wait clock` and `gossip watch --after` at this node or another"},
    {ASK_FORMER},
    {ASK_SHORT},
    {.name = nullptr},
};

const struct command command_clock = {
    .name = "clock",
    .group = GROUP_EVENTS,
    .summary = "show the vector clock: how many events of each author are here",
    .usage = "[--dir D] [--token] [--former | --short] [--json]",
    .text =
        "Shows the number of the last event of each author that this node has. Works on a running\n"
        "and on a stopped node.\n",
    .json = "{\"node\":\"n1\",\"clock\":{\"n1\":3,\"n2\":1}}; with --token also token",
    .options = clock_options,
    .examples = "  gossip clock --dir n1\n"
                "  gossip clock --dir n1 --json | jq .clock.n2\n"
                "  gossip wait clock --dir n2 $(gossip clock --dir n1 --token)\n",
    .request = {"GET", "/v1/clock", .files = true},
};
