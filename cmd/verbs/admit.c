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
    if (!command_line_check(&line, 1, 1))
        return line.code;
    code = directory_cluster_text(line.directory, path, key);
    if (code == EXIT_OK)
        code = ask(&(struct ask){.method = "POST",
                                 .path = "/v1/admit",
                                 .arguments = {{"key", argv[optind]}},
                                 .body = key,
                                 .size = strlen(key),
                                 .plain = !line.json,
                                 .unsure = "it may be admitted: look with `gossip peers`"},
                   line.directory);
    gossip_wipe(key, sizeof(key));
    return code;
}

static const struct command_option options[] = {
    {.name = "cluster",
     .id = 'C',
     .value = "KEYFILE",
     .offers = OFFER_FILE,
     .text = "the cluster's secret key (cluster.key in the node's directory; without it the node "
             "needs the right to admit)"},
    {.name = NULL},
};

const struct command command_admit = {
    .name = "admit",
    .group = GROUP_RUN,
    .summary = "let in a node that has missed a renewal of the cluster's key",
    .usage = "[--dir D] [--cluster KEYFILE] [--json] KEY",
    .text =
        "After `gossip renew cluster`, a node refuses strangers whose certificate is by the old\n"
        "key, and `gossip peers` lists them. This makes one of them a member.\n",
    .notes =
        "KEY is at least eight digits of its key. Whoever has the old key can choose any name, so\n"
        "compare the digits with `gossip key` on that machine first.\n",
    .json = "{\"admitted\":\"n2\",\"key\":\"64 hex digits\"}",
    .options = options,
    .examples = "  gossip admit --dir n1 5df6e0e2761359d3\n",
    .run = run,
};
