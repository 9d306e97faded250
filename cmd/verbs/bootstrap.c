/* `gossip bootstrap`: tell a node that there is nobody to wait for. */
#include "cmd/base/args/command.h"

const struct command command_bootstrap = {
    .name = "bootstrap",
    .is_drastic = true,
    .group = GROUP_FILES,
    .summary = "tell a new node that there is nobody to wait for",
    .usage = "[--dir D] [--json]",
    .text =
        "A node that `join` or `init --cluster` has made shows no values until it has caught up\n"
        "with a member. Run this once if there is none: at a single replica, or at a last\n"
        "survivor. What the node has then counts as its cluster's values. Works on a running and\n"
        "on a stopped node.\n",
    .notes = "If a member turns up after all, the node fetches its values too. A default that\n"
             "`put --if-absent` has written meanwhile is then in conflict with them.\n",
    .json = "{\"bootstrapped\":true}; false if the node has had the values already",
    .examples = "  gossip bootstrap --dir n2\n",
    .request = {"POST", "/v1/bootstrap", .files = true, .unsure = "repeat the command"},
};
