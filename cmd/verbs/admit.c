/* `gossip admit`: let in a node that a replaced or removed key has admitted. */
#include "cmd/base/args/command.h"

static const struct command_option options[] = {
    {.name = "cluster",
     .value = "KEYFILE",
     .offers = OFFER_FILE,
     .text = "the cluster's secret key (cluster.key in the node's directory; without it the node "
             "needs the right to admit)"},
    {.name = nullptr},
};

const struct command command_admit = {
    .name = "admit",
    .group = GROUP_RUN,
    .summary = "let in a node that a replaced or removed key has admitted",
    .usage = "[--dir D] [--cluster KEYFILE] [--json] KEY",
    .text =
        "A node refuses strangers whose certificate is by a replaced key of the cluster or by a\n"
        "removed member, and `gossip peers` lists them. This makes one of them a member.\n",
    .notes =
        "KEY is at least eight digits of its key. Whoever has the old key can choose any name, so\n"
        "compare the digits with `gossip key` on that machine first.\n",
    .json = "{\"admitted\":\"n2\",\"key\":\"64 hex digits\"}",
    .options = options,
    .examples = "  gossip admit --dir n1 5df6e0e2761359d3\n",
    .request = {"POST",
                "/v1/admit",
                {"key"},
                .sends_cluster_key = true,
                .unsure = "it may be admitted: look with `gossip peers`"},
};
