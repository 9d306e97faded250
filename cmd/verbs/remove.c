#include "cmd/args/command.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "cmd/args/amount.h"
#include "cmd/client/directory.h"
#include "cmd/verbs/ask.h"
#include "gossip/base/crypto.h"

enum { NAMES_MAX = 200 };

static enum exit_code run(const struct command *command, int argc, char **argv)
{
    char key[GOSSIP_IDENTITY_TEXT_MAX];
    struct command_line line;
    struct text names = {0};
    const char *path = NULL;
    enum exit_code code;
    bool force = false;
    char silent[24] = "";
    uint64_t ms;
    int option;

    command_line_start(&line, command, argc, argv);
    while (!line.ended && (option = command_line_next(&line)) != -1) {
        if (option == 'F')
            force = true;
        else if (option == 'C')
            path = optarg;
        else if (amount_read_time(&line, "--silent-for", &ms))
            snprintf(silent, sizeof(silent), "%" PRIu64, ms);
    }
    if (!line.ended && *silent && (optind < argc || strcmp(silent, "0") == 0))
        command_line_refuse(
            &line, "--silent-for is a time above 0, such as 7d, and takes the place of names");
    if (!command_line_check(&line, *silent ? 0 : 1, NAMES_MAX))
        return line.code;
    for (int i = optind; i < argc; i++)
        text_print(&names, "%s%s", i > optind ? "," : "", argv[i]);
    code = names.failed
               ? complain_of_system("cannot ask the node on", line.directory, "free some memory")
               : directory_cluster_text(line.directory, path, key);
    if (code == EXIT_OK)
        code = ask(&(struct ask){.method = "POST",
                                 .path = "/v1/remove",
                                 .arguments = {{*silent ? "silent_for_ms" : "name",
                                                *silent ? silent : names.data},
                                               {"force", force ? "1" : "0"}},
                                 .retry_ms = *silent ? ASK_RETRY_MS : 0,
                                 .body = key,
                                 .size = strlen(key),
                                 .plain = !line.json,
                                 .unsure = "they may be removed: repeat the command"},
                   line.directory);
    gossip_wipe(key, sizeof(key));
    text_clear(&names);
    return code;
}

static const struct command_option options[] = {
    {.name = "cluster",
     .id = 'C',
     .value = "KEYFILE",
     .offers = OFFER_FILE,
     .text = "the cluster's secret key (cluster.key in the node's directory; without it the node "
             "needs the right to evict, or for members that expire the right to remove)"},
    {.name = "silent-for",
     .id = 'S',
     .value = "TIME",
     .text = "remove all members that no node has heard for so long, while this one ran"},
    {.name = "force",
     .id = 'F',
     .text = "allow the node to remove itself; with --silent-for, half of the members or more"},
    {.name = NULL},
};

const struct command command_remove = {
    .name = "remove",
    .group = GROUP_RUN,
    .offers = OFFER_AUTHOR,
    .summary = "put out members that are gone, and keep what they wrote",
    .usage =
        "[--dir D] [--cluster KEYFILE] [--force] [--json] NAME...\n"
        "       gossip remove [--dir D] [--cluster KEYFILE] [--force] [--json] --silent-for TIME",
    .text =
        "Puts members out for ever, at once. Nobody talks to them or keeps events for them any\n"
        "more, and their names are free. All that any member has of them still counts. For a\n"
        "stolen key use `gossip evict`, also after this command.\n",
    .notes =
        "NAME is as for `gossip evict`; up to 200 at once. If one is unknown, none is removed.\n"
        "Nodes before 0.3.0 pass a removal on but ignore it; the command names them. It also\n"
        "names the members that lack the removal; `gossip wait revocations` waits for those.\n",
    .json = "{\"removed\":[{\"name\":\"n2\",\"key\":\"64 hex "
            "digits\"}],\"too_old\":[],\"repeated\":false,\"lacking\":[]}",
    .options = options,
    .examples = "  gossip remove --dir n1 n2 n3\n"
                "  gossip remove --dir n1 --silent-for 7d\n",
    .run = run,
};
