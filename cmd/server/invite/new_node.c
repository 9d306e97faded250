#include "cmd/server/invite/new_node.h"

#include <errno.h>
#include <fcntl.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cmd/base/text.h"
#include "cmd/client/files.h"
#include "gossip/base/crypto.h"
#include "store/sqlite/sqlite.h"

/* Fails if the directory has a node or parts of one. */
static enum exit_code check_empty(const struct new_node *node)
{
    static const char *const names[] = {DIRECTORY_KEY, DIRECTORY_STORE, DIRECTORY_CLUSTER,
                                        DIRECTORY_NEXT_KEY};
    const struct directory *directory = &node->directory;
    const char *verb = node->verb;
    bool has[4];

    for (size_t i = 0; i < 4; i++) {
        enum exit_code code = directory_has(directory, names[i], &has[i]);

        if (code != EXIT_OK)
            return code;
    }
    if (!has[0] && !has[1] && !has[2] && !(has[3] && node->cluster))
        return EXIT_OK;
    if (!has[0] && has[3])
        complain("%s: `gossip join` has not come to its end in %s; %srepeat it with the same "
                 "invitation, or else remove the directory",
                 verb, directory->path, has[1] ? "move " DIRECTORY_STORE "* away and " : "");
    else if (has[0] && has[1])
        complain("%s: there is a node in %s already, which was left as it is; start it with "
                 "`gossip node --dir %s`, or name another directory",
                 verb, directory->path, directory->path);
    else
        complain("%s: %s has %s already, but is not a complete node; if an earlier `%s` was "
                 "interrupted, remove the directory and try again, else name another directory",
                 verb, directory->path,
                 has[0]   ? names[0]
                 : has[1] ? names[1]
                          : names[2],
                 verb);
    return EXIT_NO;
}

/* Makes the directory durably: also syncs its parent. */
static enum exit_code make_directory(const char *path, bool *ret_made,
                                     struct directory *ret_directory)
{
    enum exit_code code;
    int parent;

    *ret_made = mkdir(path, 0700) == 0;
    if (!*ret_made && errno != EEXIST)
        return complain_of_system("cannot make the directory", path,
                                  "make its parent directory first, or name another");
    code = directory_open(path, EXIT_CONFIGURATION, ret_directory);
    if (code != EXIT_OK || !*ret_made)
        return code;
    parent = openat(ret_directory->descriptor, "..", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (parent < 0)
        return EXIT_OK; /* We may not read the parent, so we cannot sync it. */
    if (!file_sync_names(parent))
        code = complain_of_system("cannot write", path, "check the disk and try again");
    close(parent);
    return code;
}

/* Makes the store and opens a gossip once. This writes the key to the store, which from then on
 * refuses any other key. */
static enum exit_code make_store(const struct new_node *node, bool *ret_created)
{
    const struct directory *directory = &node->directory;
    char explanation[1024];
    struct file_path path = directory_path(directory, DIRECTORY_STORE);
    struct gossip_store *store;
    struct gossip *gossip;
    enum exit_code code = EXIT_OK;
    int error = sqlite_store_open(directory_files(directory), path.text, GOSSIP_SQLITE_CREATE,
                                  explanation, sizeof(explanation), &store);

    if (error < 0) {
        complain("%s: %s", node->verb, explanation);
        return exit_for(error);
    }
    *ret_created = true;
    error = gossip_create(&(struct gossip_options){.size = sizeof(struct gossip_options),
                                                   .store = store,
                                                   .time = gossip_system_time(),
                                                   .identity = node->identity},
                          &gossip);
    if (error < 0)
        code = files_complain_of_start(directory, store, error);
    else
        gossip_destroy(gossip);
    store->ops->close(store);
    return code;
}

/* Writes the cluster's key if it is new, and then the node's. */
static enum exit_code write_keys(const struct new_node *node)
{
    char *text = gossip_secret_alloc(GOSSIP_IDENTITY_TEXT_MAX);
    enum exit_code code = EXIT_OK;

    if (!text) {
        complain("%s: no memory that could hold a secret; free some, or raise `ulimit -v`",
                 node->verb);
        return EXIT_MEMORY;
    }
    if (node->cluster) {
        gossip_cluster_to_text(node->cluster, text);
        code = directory_write(&node->directory, DIRECTORY_CLUSTER, text, strlen(text));
    }
    gossip_identity_to_text(node->identity, text);
    if (code == EXIT_OK)
        code = directory_write(&node->directory, DIRECTORY_KEY, text, strlen(text));
    gossip_secret_free(text);
    return code;
}

static enum exit_code write_inviter(const struct new_node *node)
{
    struct text line = {0};
    bool is_written;

    text_print(&line, "%s\n", node->guest->answered);
    errno = ENOMEM;
    is_written = !line.failed &&
                 directory_replace(&node->directory, DIRECTORY_INVITER, line.data, line.size);
    text_clear(&line);
    return is_written ? EXIT_OK
                      : complain_of_system("cannot write to", node->directory.path,
                                           "check the disk and try again");
}

/* Removes what this verb has made, so that the user can try again. */
static void unmake(const struct directory *directory, bool made_directory)
{
    static const char *const names[] = {
        DIRECTORY_KEY,           DIRECTORY_CLUSTER,         DIRECTORY_INVITER,
        DIRECTORY_STORE,         DIRECTORY_STORE "-wal",    DIRECTORY_STORE "-shm",
        DIRECTORY_STORE ".side", DIRECTORY_STORE ".marker", DIRECTORY_STORE ".lock",
    };

    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
        if (unlinkat(directory->descriptor, names[i], 0) < 0 && errno != ENOENT)
            complain_of_system("cannot remove the unfinished", names[i],
                               "remove the directory and try again");
    if (made_directory && rmdir(directory->path) < 0 && errno != ENOTEMPTY)
        complain_of_system("cannot remove the unfinished", directory->path, "remove it");
}

/* If the store could not be created, removes only its lock file. */
static void unmake_lock(const struct directory *directory, bool made_directory)
{
    static const char name[] = DIRECTORY_STORE ".lock";

    if (unlinkat(directory->descriptor, name, 0) < 0 && errno != ENOENT)
        complain_of_system("cannot remove the unfinished", name, "remove it");
    if (made_directory && rmdir(directory->path) < 0 && errno != ENOTEMPTY)
        complain_of_system("cannot remove the unfinished", directory->path, "remove it");
}

/* Writes the node's key last: a directory with a key is a complete node. */
static enum exit_code fill_directory(const struct new_node *node)
{
    const struct directory *directory = &node->directory;
    bool made_directory = node->has_made_directory;
    bool created = false;
    enum exit_code code = make_store(node, &created);

    if (code == EXIT_OK && node->guest)
        code = write_inviter(node);
    if (code == EXIT_OK)
        code = write_keys(node);
    /* If the store could not be created, another process may have made one, or may be making it
     * now. Then leave the files alone. */
    if (code != EXIT_OK && created)
        unmake(directory, made_directory);
    else if (code != EXIT_OK && code != EXIT_LOCKED && code != EXIT_NO)
        unmake_lock(directory, made_directory);
    return code;
}

/* Makes the directory, or checks that it has no node. */
static enum exit_code begin(struct new_node *node, const char *path)
{
    enum exit_code code = make_directory(path, &node->has_made_directory, &node->directory);

    node->directory.files = &node->files;
    if (code == EXIT_OK)
        code = check_empty(node);
    if (code == EXIT_OK && faccessat(node->directory.descriptor, ".", W_OK, AT_EACCESS) < 0)
        code = complain_of_system("cannot write to", path, "check who may write there");
    return code;
}

static enum exit_code ask_inviter(struct new_node *node)
{
    enum exit_code code;

    node->guest->directory = &node->directory;
    code = guest_ask(node->guest, &node->identity);
    if (code != EXIT_OK && node->has_made_directory && rmdir(node->directory.path) < 0 &&
        errno != ENOTEMPTY)
        complain_of_system("cannot remove the empty", node->directory.path, "remove it");
    return code;
}

/* Prepares the directory first: a use of an invitation is spent as soon as the inviter agrees. */
enum exit_code new_node_make(struct new_node *node, const char *path)
{
    enum exit_code code;

    node->directory.descriptor = -1;
    code = begin(node, path);
    if (code == EXIT_OK && node->guest)
        code = ask_inviter(node);
    if (code == EXIT_OK)
        code = fill_directory(node);
    if (code == EXIT_OK)
        guest_forget_key(&node->directory);
    if (node->directory.descriptor >= 0)
        directory_close(&node->directory);
    return code;
}

enum exit_code new_node_make_keys(struct new_node *node, const char *name, unsigned rights,
                                  const struct gossip_cluster *cluster)
{
    int error = cluster ? GOSSIP_OK : gossip_cluster_create(gossip_system_time(), &node->cluster);

    if (error == GOSSIP_OK)
        error = gossip_identity_create(cluster ? cluster : node->cluster, name, rights,
                                       gossip_system_time(), &node->identity);
    if (error < 0)
        complain_of_making_key(node->verb, error);
    return exit_for(error);
}

void new_node_clear(struct new_node *node)
{
    gossip_identity_destroy(node->identity);
    gossip_cluster_destroy(node->cluster);
}
