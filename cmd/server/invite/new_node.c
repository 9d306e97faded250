#include "cmd/server/invite/new_node.h"

#include <errno.h>
#include <fcntl.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cmd/base/text.h"
#include "gossip/base/crypto.h"
#include "gossip/library/host.h"

static bool is_of_other_cluster(const struct new_node *node)
{
    struct gossip_identity *identity;
    bool is_other;

    if (!node->guest || directory_identity(&node->directory, &identity) < 0)
        return false;
    is_other = memcmp(node->guest->line.cluster, gossip_identity_cluster(identity),
                      sizeof(node->guest->line.cluster)) != 0;
    gossip_identity_destroy(identity);
    return is_other;
}

/* Fails if the directory has a node or parts of one. */
static int check_empty(const struct new_node *node)
{
    static const char *const names[] = {DIRECTORY_KEY, DIRECTORY_STORE, DIRECTORY_CLUSTER,
                                        DIRECTORY_NEXT_KEY};
    const struct directory *directory = &node->directory;
    const char *verb = node->verb;
    bool has[4];

    for (size_t i = 0; i < 4; i++) {
        struct complaint complaint;
        int found = node_files_has(directory->descriptor, directory->path, names[i], &complaint);

        if (found < 0)
            return complain_of(found, &complaint);
        has[i] = found;
    }
    if (!has[0] && !has[1] && !has[2] && !(has[3] && node->cluster))
        return GOSSIP_OK;
    if (!has[0] && has[3])
        complain("%s: `gossip join` has not come to its end in %s; %srepeat it with the same "
                 "invitation, or else remove the directory",
                 verb, directory->path, has[1] ? "move " DIRECTORY_STORE "* away and " : "");
    else if (has[0] && has[1] && is_of_other_cluster(node))
        complain("%s: there is a node in %s already, but of another cluster than the invitation, "
                 "since each `init` makes a new one; if you have not used that node, stop it, "
                 "remove the directory and join again, else name another directory",
                 verb, directory->path);
    else if (has[0] && has[1])
        complain("%s: there is a node in %s already, which was left as it is; start it with "
                 "`gossip node --dir %s`, or name another directory%s",
                 verb, directory->path, shell_word(directory->path).text,
                 node->guest ? "; a stopped node joins again only once it has heard that it was "
                               "removed, not evicted"
                             : "");
    else
        complain("%s: %s has %s already, but is not a complete node; if an earlier `%s` was "
                 "interrupted, remove the directory and try again, else name another directory",
                 verb, directory->path,
                 has[0]   ? names[0]
                 : has[1] ? names[1]
                          : names[2],
                 verb);
    return GOSSIP_ERR_EXISTS;
}

/* Makes the directory durably: also syncs its parent. */
static int make_directory(const char *path, bool *ret_made, struct directory *ret_directory)
{
    int error;
    int parent;

    *ret_made = mkdir(path, 0700) == 0;
    if (!*ret_made && errno != EEXIST)
        return complain_of_errno("cannot make the directory", path,
                                 "make its parent directory first, or name another");
    error = directory_find(path, ret_directory);
    if (error < 0 || !*ret_made)
        return error;
    parent = openat(ret_directory->descriptor, "..", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (parent < 0)
        return GOSSIP_OK; /* We may not read the parent, so we cannot sync it. */
    if (!file_sync_names(parent))
        error = complain_of_errno("cannot write", path, "check the disk and try again");
    close(parent);
    return error;
}

/* Makes the store and opens a gossip once. This writes the key to the store, which from then on
 * refuses any other key. */
static int make_store(const struct new_node *node, bool *ret_created)
{
    const struct directory *directory = &node->directory;
    struct gossip_options options = {.identity = node->identity};
    struct complaint complaint;
    struct gossip *gossip = NULL;
    int error = directory_open_store(directory_files(directory), directory->path, DIRECTORY_STORE,
                                     GOSSIP_SQLITE_CREATE, &complaint, &options.store);

    if (error < 0) {
        complain("%s: %s", node->verb, complaint.text);
        return error;
    }
    *ret_created = true;
    error = directory_start(directory->path, options, &complaint, NULL, &gossip);
    if (error == GOSSIP_OK && node->cluster && (error = host_found_cluster(gossip)) < 0)
        complaint_set(&complaint, error, "%s: %s", node->verb, host_store_explanation(gossip));
    gossip_destroy(gossip);
    gossip_store_close(options.store);
    return complain_of(error, &complaint);
}

/* Writes the cluster's key if it is new, and then the node's. */
static int write_keys(const struct new_node *node)
{
    char *text = gossip_secret_alloc(GOSSIP_IDENTITY_TEXT_MAX);
    int error = GOSSIP_OK;

    if (!text) {
        complain("%s: no memory that could hold a secret; free some, or raise `ulimit -v`",
                 node->verb);
        return GOSSIP_ERR_NOMEM;
    }
    if (node->cluster) {
        gossip_cluster_to_text(node->cluster, text);
        error = directory_write(&node->directory, DIRECTORY_CLUSTER, text, strlen(text));
    }
    gossip_identity_to_text(node->identity, text);
    if (error == GOSSIP_OK)
        error = directory_write(&node->directory, DIRECTORY_KEY, text, strlen(text));
    gossip_secret_free(text);
    return error;
}

/* Removes what this verb has made, so that the user can try again. */
static void unmake(const struct directory *directory, bool made_directory)
{
    static const char *const names[] = {
        DIRECTORY_KEY,           DIRECTORY_CLUSTER,       DIRECTORY_INVITER,
        DIRECTORY_INVITER_ID,    DIRECTORY_STORE,         DIRECTORY_STORE "-wal",
        DIRECTORY_STORE "-shm",  DIRECTORY_STORE ".side", DIRECTORY_STORE ".marker",
        DIRECTORY_STORE ".lock",
    };

    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
        if (unlinkat(directory->descriptor, names[i], 0) < 0 && errno != ENOENT)
            complain_of_errno("cannot remove the unfinished", names[i],
                              "remove the directory and try again");
    if (made_directory && rmdir(directory->path) < 0 && errno != ENOTEMPTY)
        complain_of_errno("cannot remove the unfinished", directory->path, "remove it");
}

/* If the store could not be created, removes only its lock file. */
static void unmake_lock(const struct directory *directory, bool made_directory)
{
    static const char name[] = DIRECTORY_STORE ".lock";

    if (unlinkat(directory->descriptor, name, 0) < 0 && errno != ENOENT)
        complain_of_errno("cannot remove the unfinished", name, "remove it");
    if (made_directory && rmdir(directory->path) < 0 && errno != ENOTEMPTY)
        complain_of_errno("cannot remove the unfinished", directory->path, "remove it");
}

/* Writes the node's key last: a directory with a key is a complete node. */
static int fill_directory(const struct new_node *node)
{
    const struct directory *directory = &node->directory;
    bool made_directory = node->has_made_directory;
    bool created = false;
    int error = make_store(node, &created);

    if (error == GOSSIP_OK && node->guest)
        error = guest_save_inviter(node->guest);
    if (error == GOSSIP_OK)
        error = write_keys(node);
    /* If the store could not be created, another process may have made one, or may be making it
     * now. Then leave the files alone. */
    if (error < 0 && created)
        unmake(directory, made_directory);
    else if (error < 0 && error != GOSSIP_ERR_LOCKED && error != GOSSIP_ERR_EXISTS)
        unmake_lock(directory, made_directory);
    return error;
}

/* Makes the directory, or checks that it has no node. */
static int begin(struct new_node *node, const char *path)
{
    int error = make_directory(path, &node->has_made_directory, &node->directory);

    node->directory.files = &node->files;
    node->directory.has_small_pages = node->has_small_pages;
    if (error == GOSSIP_OK)
        error = check_empty(node);
    if (error == GOSSIP_OK && faccessat(node->directory.descriptor, ".", W_OK, AT_EACCESS) < 0)
        error = complain_of_errno("cannot write to", path, "check who may write there");
    return error;
}

static int ask_inviter(struct new_node *node)
{
    int error;

    node->guest->directory = &node->directory;
    error = guest_ask(node->guest, &node->identity);
    if (error < 0 && node->has_made_directory && rmdir(node->directory.path) < 0 &&
        errno != ENOTEMPTY)
        complain_of_errno("cannot remove the empty", node->directory.path, "remove it");
    return error;
}

/* Prepares the directory first: a use of an invitation is spent as soon as the inviter agrees. */
int new_node_make(struct new_node *node, const char *path)
{
    int error;

    node->directory.descriptor = -1;
    error = begin(node, path);
    if (error == GOSSIP_OK && node->guest)
        error = ask_inviter(node);
    if (error == GOSSIP_OK)
        error = fill_directory(node);
    if (error == GOSSIP_OK)
        guest_forget_key(&node->directory);
    if (node->directory.descriptor >= 0)
        directory_close(&node->directory);
    return error;
}

int new_node_make_keys(struct new_node *node, const char *name, unsigned rights,
                       const struct gossip_cluster *cluster)
{
    int error = cluster ? GOSSIP_OK : gossip_cluster_create(gossip_system_time(), &node->cluster);

    if (error == GOSSIP_OK)
        error = gossip_identity_create(cluster ? cluster : node->cluster, name, rights,
                                       gossip_system_time(), &node->identity);
    return complain_of_making_key(node->verb, error);
}

void new_node_clear(struct new_node *node)
{
    gossip_identity_destroy(node->identity);
    gossip_cluster_destroy(node->cluster);
}
