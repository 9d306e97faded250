/* `gossip relation`: tell whether one event came before another, and why. */
#include "cmd/base/args/command.h"

const struct command command_relation = {
    .name = "relation",
    .group = GROUP_EVENTS,
    .offers = OFFER_DOT,
    .summary = "tell whether one event came before another, and why",
    .usage = "[--dir D] [--json] EVENT EVENT",
    .text =
        "Tells how the first event relates to the second: before (it could have caused it),\n"
        "after, equal, or concurrent. An event's name is its author and number, n1:3. Works on a\n"
        "running and on a stopped node. If pruning has removed what would tell, it says pruned.\n",
    .json = "{\"a\":\"n1:1\",\"b\":\"n2:1\",\"relation\":\"concurrent\"}",
    .examples = "  gossip relation --dir n1 n1:1 n2:3\n"
                "  gossip relation --dir n1 --json n1#ab12:1 n2:3\n",
    .request = {"GET", "/v1/relation", {"a", "b"}, .files = true},
};
