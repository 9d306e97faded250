#include "cmd/args/command.h"

#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/verbs/ask.h"
#include "cmd/client/directory.h"
#include "gossip/base/crypto.h"

enum { STEP_MS = 10000, GRACE_MS = 5000 };

/* Reads the cluster's key from path, or else from cluster.key in the node's directory. If neither
 * is there, ret_text is empty: the node itself may have the right to evict. */
static enum exit_code read_key(const char *directory_path, const char *path,
                               char ret_text[GOSSIP_IDENTITY_TEXT_MAX])
{
    struct gossip_cluster *cluster;
    struct directory directory;
    enum exit_code code;
    char *own = NULL;
    bool has_own = false;

    ret_text[0] = '\0';
    if (!path) {
        code = directory_open(directory_path, EXIT_NO_NODE, &directory);
        if (code != EXIT_OK)
            return code;
        code = directory_has(&directory, DIRECTORY_CLUSTER, &has_own);
        if (has_own)
            path = own = directory_file(&directory, DIRECTORY_CLUSTER);
        directory_close(&directory);
        if (code != EXIT_OK || !has_own)
            return code;
    }
    code = directory_cluster(path, &cluster);
    free(own);
    if (code != EXIT_OK)
        return code;
    gossip_cluster_to_text(cluster, ret_text);
    gossip_cluster_destroy(cluster);
    return EXIT_OK;
}

/* Only those events of the member will count that this node holds. So first get what other
 * nodes have, if possible. */
static void get_in_step(const char *directory)
{
    struct text answer = {0};
    enum exit_code code =
        ask(&(struct ask){.method = "GET",
                          .path = "/v1/wait",
                          .arguments = {{"for", "in-step"}, {"timeout_ms", "10000"}},
                          .answer = &answer,
                          .patience_ms = STEP_MS + GRACE_MS},
            directory);

    if (code == EXIT_TIMED_OUT)
        complain("evict: not in step yet; the events that this node has will count");
    text_clear(&answer);
}

static enum exit_code evict(const struct command_line *line, const char *name, bool force,
                            const char *key)
{
    struct text answer = {0};
    struct ask question = {
        .method = "POST",
        .path = "/v1/evict",
        .arguments = {{"name", name}, {"force", force ? "1" : "0"}, {"check", "1"}},
        .body = key,
        .size = strlen(key),
        .plain = true,
        .answer = &answer,
        .unsure = "it may be evicted: look with `gossip peers`, or repeat the command"};
    enum exit_code code = ask(&question, line->directory);
    bool is_alone = answer.data && answer.data[0] == '0';

    text_clear(&answer);
    if (code != EXIT_OK)
        return code;
    if (!is_alone)
        get_in_step(line->directory);
    question.arguments[2].value = "0";
    question.plain = !line->json;
    question.answer = NULL;
    return ask(&question, line->directory);
}

static enum exit_code run(const struct command *command, int argc, char **argv)
{
    struct command_line line;
    char key[GOSSIP_IDENTITY_TEXT_MAX];
    const char *path = NULL;
    enum exit_code code;
    bool force = false;
    int option;

    command_line_start(&line, command, argc, argv);
    while ((option = command_line_next(&line)) != -1) {
        if (option == 'F')
            force = true;
        else
            path = optarg;
    }
    if (!command_line_check(&line, 1, 1))
        return line.code;
    code = read_key(line.directory, path, key);
    if (code == EXIT_OK)
        code = evict(&line, argv[optind], force, key);
    gossip_wipe(key, sizeof(key));
    return code;
}

static const struct command_option options[] = {
    {.name = "cluster",
     .id = 'C',
     .value = "KEYFILE",
     .offers = OFFER_FILE,
     .text = "the cluster's secret key (cluster.key in the node's directory; without it the node "
             "needs the right to evict)"},
    {.name = "force", .id = 'F', .text = "allow the node to evict itself"},
    {.name = NULL},
};

const struct command command_evict = {
    .name = "evict",
    .group = GROUP_RUN,
    .offers = OFFER_AUTHOR,
    .summary = "remove a member from the cluster, for ever",
    .usage = "[--dir D] [--cluster KEYFILE] [--force] [--json] NAME",
    .text =
        "Removes a member. Its events that the running node holds still count; what it writes\n"
        "later counts nowhere, and nodes that know of the eviction do not talk to it. You cannot\n"
        "undo this. The machine can come back as a new node, with a new key.\n",
    .notes =
        "NAME is a member's name, its name in clocks (n2#ab12), or at least eight digits of its\n"
        "key as `gossip peers` shows them.\n"
        "\n"
        "The node first waits up to 10 s until it has the events of the nodes that answer.\n"
        "Members that the removed one had admitted stay; the answer lists them.\n",
    .json = "{\"evicted\":\"n2\",\"key\":\"64 hex digits\",\"from\":[\"n2:6\"],\"admitted\":[],"
            "\"repeated\":false}",
    .options = options,
    .examples = "  gossip evict --dir n1 n2\n"
                "  gossip evict --dir n3 --cluster n1/cluster.key 5df6e0e2761359d3\n",
    .run = run,
};
