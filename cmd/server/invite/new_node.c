#include "cmd/server/invite/new_node.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "store/new_directory.h"

static bool is_of_other_cluster(const struct new_node *node)
{
    struct explanation ignored;
    struct gossip_identity *identity;
    bool is_other;

    if (!node->guest || directory_identity(&node->directory, &identity, &ignored) < 0)
        return false;
    is_other = memcmp(node->guest->line.cluster, gossip_identity_cluster(identity),
                      sizeof(node->guest->line.cluster)) != 0;
    gossip_identity_destroy(identity);
    return is_other;
}

static int ask_inviter(struct new_node *node, bool is_made, struct explanation *explanation)
{
    int error;

    node->guest->directory = &node->directory;
    error = guest_ask(node->guest, &node->identity, explanation);
    if (error < 0 && is_made && rmdir(node->directory.path) < 0 && errno != ENOTEMPTY)
        warning_give(node->warn, explanation, "cannot remove the empty %s: %s; remove it",
                     node->directory.path, strerror(errno));
    return error;
}

static int fill_directory(const struct new_node *node, struct new_directory *directory,
                          struct explanation *explanation)
{
    int error = new_directory_make_store(directory, node->identity, node->cluster != nullptr);

    if (error == GOSSIP_OK && node->guest)
        error = guest_save_inviter(node->guest, &directory->explanation);
    if (error == GOSSIP_OK)
        error = new_directory_write_keys(directory, node->identity, node->cluster);
    if (error >= 0)
        return error;
    new_directory_undo(directory, error);
    return explain(explanation, error, "%s", directory->explanation.text);
}

/* Prepares the directory first: a use of an invitation is spent as soon as the inviter agrees. */
int new_node_make(struct new_node *node, const char *path, struct explanation *explanation)
{
    struct new_directory directory = {node->verb, path, node->guest != nullptr,
                                      node->has_small_pages};
    int error = new_directory_begin(&directory, node->cluster != nullptr);

    node->directory =
        (struct directory){path, directory.descriptor, directory.owner, &directory.files};
    if (error == GOSSIP_ERR_EXISTS && new_directory_has_node(path) && is_of_other_cluster(node))
        explanation_set(
            explanation,
            "%s: there is a node in %s already, but of another cluster than the invitation, "
            "since each `init` makes a new one; if you have not used that node, stop it, "
            "remove the directory and join again, else name another directory",
            node->verb, path);
    else if (error < 0)
        *explanation = directory.explanation;
    if (error == GOSSIP_OK && node->guest)
        error = ask_inviter(node, directory.is_made, explanation);
    if (error == GOSSIP_OK)
        error = fill_directory(node, &directory, explanation);
    if (error == GOSSIP_OK)
        guest_forget_key(&node->directory, node->warn, explanation);
    new_directory_end(&directory);
    node->directory = (struct directory){.path = path, .descriptor = -1};
    return error;
}

int new_node_make_keys(struct new_node *node, const char *name, unsigned rights,
                       const struct gossip_cluster *cluster, struct explanation *explanation)
{
    int error = new_directory_make_keys(name, rights, cluster, &node->cluster, &node->identity);

    return error < 0 ? explain_making_key(explanation, node->verb, error) : GOSSIP_OK;
}

void new_node_clear(struct new_node *node)
{
    gossip_identity_destroy(node->identity);
    gossip_cluster_destroy(node->cluster);
}
