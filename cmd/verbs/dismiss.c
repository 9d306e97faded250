/* `gossip dismiss`: end the alarms about revoked keys that have signed. */
#include "cmd/base/args/command.h"

static const struct command_option options[] = {
    {.name = "cluster",
     .value = "KEYFILE",
     .offers = OFFER_FILE,
     .text = "the cluster's secret key (cluster.key in the node's directory)"},
    {.name = nullptr},
};

const struct command command_dismiss = {
    .name = "dismiss",
    .group = GROUP_RUN,
    .summary = "end the alarms about revoked keys that have signed",
    .usage = "[--dir D] [--cluster KEYFILE] [--json]",
    .text = "Lists the alarms of the running node, and ends them. What the keys have signed still\n"
            "counts, so first read `gossip status`, and evict whom you do not know.\n",
    .notes =
        "With the cluster's key or the right to evict, the same alarms end at all members. Else\n"
        "they end only at this node.\n",
    .json = "{\"dismissed\":[\"n2 (5df6e0e2761359d3) admits n7 (0c41d2a7be9f3386)\"],"
            "\"everywhere\":true}",
    .options = options,
    .examples = "  gossip dismiss --dir n1\n",
    .request = {"POST", "/v1/dismiss", .sends_cluster_key = true,
                .unsure = "they may be dismissed: look with `gossip status`"},
};
