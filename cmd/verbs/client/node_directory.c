#include "cmd/verbs/client/node_directory.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cmd/base/console/complain.h"
#include "cmd/base/secrets.h"
#include "store/base/new_file.h"

enum exit_code directory_open(const char *path, enum exit_code missing,
                              struct directory *ret_directory)
{
    struct explanation explanation;
    int error = complain_of(directory_find(path, ret_directory, &explanation), &explanation);

    return error == GOSSIP_ERR_NOT_FOUND ? missing : exit_for(error);
}

enum exit_code directory_has(const struct directory *directory, const char *name, bool *ret_has)
{
    struct explanation explanation;
    int has = node_files_has(directory->descriptor, directory->path, name, &explanation);

    if (has >= 0)
        *ret_has = has == 1;
    return exit_explained(has, &explanation);
}

char *directory_file(const struct directory *directory, const char *name)
{
    char *path;

    if (asprintf(&path, "%s/%s", directory->path, name) < 0)
        exit(complain_of_memory("no memory for a path"));
    return path;
}

int directory_write(const struct directory *directory, const char *name, const void *data,
                    size_t size)
{
    struct explanation explanation;

    return complain_of(new_file_write(directory->descriptor, directory->path, directory->owner,
                                      name, data, size, &explanation),
                       &explanation);
}

enum exit_code directory_key(const struct directory *directory,
                             struct gossip_identity **ret_identity)
{
    struct explanation explanation;
    int error =
        node_files_identity(directory->descriptor, directory->path, &explanation, ret_identity);

    return exit_explained(error, &explanation);
}

enum exit_code directory_cluster_quietly(const char *path, struct gossip_cluster **ret_cluster)
{
    struct explanation explanation;

    keep_secrets_from_dumps();
    if (secrets_may_be_given_as(path)) {
        complain("cannot find the file of the cluster's key; name that file, as in --cluster "
                 "cluster.key, and not the key itself");
        return EXIT_CONFIGURATION;
    }
    return exit_explained(node_files_cluster(path, true, &explanation, ret_cluster), &explanation);
}

enum exit_code directory_cluster(const char *path, struct gossip_cluster **ret_cluster)
{
    directory_tell_of_next_cluster(path, complain, nullptr);
    return directory_cluster_quietly(path, ret_cluster);
}

enum exit_code directory_store(const struct directory *directory, const char *name,
                               enum gossip_sqlite_mode mode, struct gossip_store **ret_store)
{
    struct explanation explanation;

    return exit_explained(directory_open_store(directory_files(directory), directory->path, name,
                                               mode, &explanation, ret_store),
                          &explanation);
}

enum exit_code directory_cluster_text(const char *node_path, const char *path,
                                      char ret_text[GOSSIP_IDENTITY_TEXT_MAX])
{
    struct gossip_cluster *cluster;
    struct directory directory;
    enum exit_code code;
    struct file_path own;
    bool has_own = false;

    ret_text[0] = '\0';
    /* No token may use the cluster's key, so the key must not go to a port. */
    if (path && strstr(node_path, "://") && access(node_path, F_OK) != 0)
        path = nullptr;
    if (!path) {
        code = directory_open(node_path, EXIT_NO_NODE, &directory);
        if (code != EXIT_OK)
            return code;
        code = directory_has(&directory, DIRECTORY_CLUSTER, &has_own);
        own = directory_path(&directory, DIRECTORY_CLUSTER);
        path = own.text;
        directory_close(&directory);
        if (code != EXIT_OK || !has_own)
            return code;
    }
    code = directory_cluster(path, &cluster);
    if (code != EXIT_OK)
        return code;
    gossip_cluster_to_text(cluster, ret_text);
    gossip_cluster_destroy(cluster);
    return EXIT_OK;
}
