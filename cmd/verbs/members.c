#include "cmd/args/command.h"

#include "cmd/answers/fields.h"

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
    .request = {"GET", "/v1/members", .files = true},
};
