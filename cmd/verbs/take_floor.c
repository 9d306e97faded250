#include "cmd/args/command.h"

const struct command command_take_floor = {
    .name = "take-floor",
    .group = GROUP_FILES,
    .offers = OFFER_AUTHOR,
    .summary = "go on without the events that a member has pruned too early",
    .usage = "[--dir D] [--json] NAME",
    .text =
        "Ends the gap `ignored` that `gossip status` shows. The running node takes the values of\n"
        "the member NAME in place of the events that this member has pruned.\n",
    .notes =
        "A value that the member lacks is then gone here too. The node first saves the events\n"
        "that it loses as an export in its directory, and its log names the file.\n",
    .json = "{\"taking\":\"n2\",\"key\":\"64 hex digits\"}",
    .examples = "  gossip take-floor --dir n1 n2\n",
    .request = {"POST", "/v1/take-floor", {"name"}, .unsure = "look with `gossip status`"},
};
