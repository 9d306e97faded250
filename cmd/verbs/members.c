/* `gossip members`: show who takes part, and with which rights. */
#include "cmd/base/args/command.h"

#include "cmd/server/answers/fields.h"
#include "cmd/verbs/common/ask.h"

static const struct command_option members_options[] = {
    {ASK_FORMER}, {ASK_SHORT}, {.name = nullptr}};

const struct command command_members = {
    .name = "members",
    .group = GROUP_STATE,
    .summary = "show who takes part, and with which rights",
    .usage = "[--dir D] [--former | --short] [--json]",
    .text = "Shows every member that this node knows, and the node itself: its state, what it\n"
            "may write, its rights and expiry, and who has admitted it. Works on a running and\n"
            "on a stopped node.\n",
    .notes = "In JSON the state is active, left or evicted; a removed member is evicted there.\n",
    .json = "one object a line",
    .fields = member_fields,
    .options = members_options,
    .examples = "  gossip members --dir n1\n"
                "  gossip members --dir n1 --json | jq -r 'select(.absent).name'\n",
    .request = {"GET", "/v1/members", .files = true},
};
