/* `gossip page`: print the URL of the live page, with its secret. */
#include "cmd/base/args/command.h"

const struct command command_page = {
    .name = "page",
    .group = GROUP_STATE,
    .summary = "print the URL of the live page, with its secret",
    .usage = "[--dir D] [--json]",
    .text = "Prints the URL at which a node that runs with --page shows its live page. Whoever\n"
            "has this URL and reaches the port can read the node's events. It stays the same\n"
            "until `gossip renew node`. Needs a running node.\n",
    .json = "{\"url\":\"http://127.0.0.1:8080/?secret=32 hex digits\"}",
    .examples = "  gossip page --dir n1\n",
    .request = {"GET", "/v1/page"},
};
