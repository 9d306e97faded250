/* `gossip stop`: end a running node. */
#include "cmd/base/args/command.h"

const struct command command_stop = {
    .name = "stop",
    .group = GROUP_RUN,
    .summary = "end a running node",
    .usage = "[--dir D] [--json]",
    .text =
        "Ends the node, and returns when it has ended. The node first gives the peers that it\n"
        "hears up to two seconds to fetch its events, and then says how many only its own disk\n"
        "holds. Killing the node does no harm either: acknowledged events are on disk.\n",
    .json = "{\"stopping\":true,\"only_copies\":0}",
    .examples = "  gossip stop --dir n1\n",
    .request = {"POST", "/v1/stop", .ends = true,
                .unsure = "it may have stopped: look with `gossip status`"},
};
