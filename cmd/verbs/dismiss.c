#include "cmd/args/command.h"

#include <string.h>

#include "cmd/client/directory.h"
#include "cmd/verbs/ask.h"
#include "gossip/base/crypto.h"

static enum exit_code run(const struct command *command, int argc, char **argv)
{
    char key[GOSSIP_IDENTITY_TEXT_MAX];
    struct command_line line;
    const char *path = NULL;
    enum exit_code code;

    command_line_start(&line, command, argc, argv);
    while (command_line_next(&line) != -1)
        path = optarg;
    if (!command_line_check(&line, 0, 0))
        return line.code;
    code = directory_cluster_text(line.directory, path, key);
    if (code == EXIT_OK)
        code = ask(&(struct ask){.method = "POST",
                                 .path = "/v1/dismiss",
                                 .body = key,
                                 .size = strlen(key),
                                 .plain = !line.json,
                                 .unsure = "they may be dismissed: look with `gossip status`"},
                   line.directory);
    gossip_wipe(key, sizeof(key));
    return code;
}

static const struct command_option options[] = {
    {.name = "cluster",
     .id = 'C',
     .value = "KEYFILE",
     .offers = OFFER_FILE,
     .text = "the cluster's secret key (cluster.key in the node's directory)"},
    {.name = NULL},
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
    .run = run,
};
