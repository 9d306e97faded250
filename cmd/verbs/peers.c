#include "cmd/args/command.h"

#include "cmd/answers/fields.h"
#include "cmd/verbs/ask.h"

static const struct command_option peers_options[] = {{ASK_FORMER}, {ASK_SHORT}, {.name = NULL}};

const struct command command_peers = {
    .name = "peers",
    .group = GROUP_STATE,
    .summary = "show the other nodes",
    .usage = "[--dir D] [--former | --short] [--json]",
    .text = "Shows each known node: its address, its state, and whether it had the same\n"
            "events at the last exchange. LACKS counts the events that it has not confirmed, and\n"
            "tells when the oldest of them was written. Needs a running node.\n",
    .json = "one object a line",
    .fields = peer_fields,
    .options = peers_options,
    .examples = "  gossip peers --dir n1\n"
                "  gossip peers --dir n1 --json | jq -r 'select(.state==\"silent\").name'\n",
    .request = {"GET", "/v1/peers"},
};
