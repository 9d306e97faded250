/* `gossip take-floor`: go on without the events that a member has pruned too early. */
#include "cmd/base/args/command.h"

static const struct command_option options[] = {
    {.name = "force", .text = "also from a limited member, which can then change any value"},
    {.name = nullptr},
};

const struct command command_take_floor = {
    .name = "take-floor",
    .is_drastic = true,
    .group = GROUP_FILES,
    .offers = OFFER_AUTHOR,
    .summary = "go on without the events that a member has pruned too early",
    .usage = "[--dir D] [--force] [--json] NAME",
    .text = "Ends a gap, if `gossip status` advises that. The running node takes the values of\n"
            "the member NAME in place of the events that this member has pruned.\n",
    .notes =
        "A value that the member lacks is then gone here too. The node first saves the events\n"
        "that it loses as an export in its directory, and its log names the file.\n",
    .json = "{\"taking\":\"n2\",\"key\":\"64 hex digits\"}",
    .examples = "  gossip take-floor --dir n1 n2\n",
    .options = options,
    .request = {"POST", "/v1/take-floor", {"name"}, .unsure = "look with `gossip status`"},
};
