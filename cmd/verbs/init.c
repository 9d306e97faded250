#include "cmd/args/command.h"

#include <stddef.h>

#include "cmd/args/rights.h"
#include "cmd/verbs/new_node.h"

/* Reads the cluster's key from cluster_path, or makes one if that is NULL. */
static enum exit_code make_keys(const char *name, unsigned rights, const char *cluster_path,
                                struct gossip_cluster **ret_cluster,
                                struct gossip_identity **ret_identity)
{
    enum exit_code code = EXIT_OK;
    int error = GOSSIP_OK;

    keep_secrets_from_dumps();
    if (cluster_path)
        code = directory_cluster(cluster_path, ret_cluster);
    else
        error = gossip_cluster_create(gossip_system_time(), ret_cluster);
    if (code != EXIT_OK)
        return code;
    if (error == GOSSIP_OK)
        error =
            gossip_identity_create(*ret_cluster, name, rights, gossip_system_time(), ret_identity);
    if (error < 0)
        complain_of_making_key("init", error);
    return exit_for(error);
}

static enum exit_code run_init(const struct command *command, int argc, char **argv)
{
    const char *name = NULL;
    const char *cluster_path = NULL;
    struct gossip_cluster *cluster = NULL;
    struct new_node node = {.verb = "init"};
    struct command_line line;
    unsigned rights = 0;
    enum exit_code code;
    int option;

    command_line_start(&line, command, argc, argv);
    while (!line.ended && (option = command_line_next(&line)) != -1) {
        if (option == 'N')
            name = optarg;
        else if (option == 'R')
            rights_read_option(&line, &rights);
        else
            cluster_path = optarg;
    }
    if (!command_line_check(&line, 0, 0) || !new_node_check_name(&line, name))
        return line.code;
    code = make_keys(name, rights, cluster_path, &cluster, &node.identity);
    node.cluster = cluster_path ? NULL : cluster;
    if (code == EXIT_OK)
        code = new_node_begin(&node, line.directory);
    if (code == EXIT_OK)
        code = new_node_finish(&node, line.json);
    gossip_identity_destroy(node.identity);
    gossip_cluster_destroy(cluster);
    return code;
}

static const struct command_option init_options[] = {
    {.name = "name", .id = 'N', .value = "N", .text = "1 to 32 of A-Z a-z 0-9 . _ -"},
    {.name = "cluster",
     .id = 'C',
     .value = "KEYFILE",
     .offers = OFFER_FILE,
     .text = "join the cluster whose key is in KEYFILE"},
    {.name = "rights",
     .id = 'R',
     .is_newer = true,
     .value = "LIST",
     .offers = OFFER_WORDS,
     .words = "admit evict remove admit,evict admit,remove",
     .text = "let the node admit others, evict any, or remove those that expire (none); to evict "
             "is as dangerous as the cluster's key"},
    {.name = NULL},
};

const struct command command_init = {
    .name = "init",
    .group = GROUP_RUN,
    .summary = "make a node: its key, certificate and store",
    .usage = "--dir D --name N [--cluster KEYFILE] [--rights LIST] [--json]",
    .text =
        "Makes the directory D and in it a node called N. Without --cluster the node starts a new\n"
        "cluster and writes the cluster's key to D/cluster.key: whoever has that file can admit\n"
        "nodes. If the directory has a node already, init changes nothing and exits with 1.\n",
    .json = "{\"node\":...,\"key\":...,\"cluster\":...,\"dir\":..., "
            "\"cluster_key\":...}",
    .options = init_options,
    .examples = "  gossip init --dir n1 --name n1\n"
                "  gossip init --dir n2 --name n2 --cluster n1/cluster.key\n",
    .run = run_init,
};
