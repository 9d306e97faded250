#include "cmd/base/directory.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cmd/base/secrets.h"
#include "gossip/format/identity.h"
#include "store/base/new_file.h"

static enum exit_code report(int result, const struct complaint *complaint)
{
    return result < 0 ? exit_for(complain_of(result, complaint)) : EXIT_OK;
}

int directory_find(const char *path, struct directory *ret_directory)
{
    struct complaint complaint;
    int descriptor = node_files_open(path, "name the directory of a node with --dir", &complaint);

    if (descriptor < 0)
        return complain_of(descriptor, &complaint);
    *ret_directory =
        (struct directory){.path = path, .descriptor = descriptor, .owner = node_files_owner(path)};
    return GOSSIP_OK;
}

enum exit_code directory_open(const char *path, enum exit_code missing,
                              struct directory *ret_directory)
{
    int error = directory_find(path, ret_directory);

    return error == GOSSIP_ERR_NOT_FOUND ? missing : exit_for(error);
}

void directory_close(struct directory *directory)
{
    close(directory->descriptor);
    directory->descriptor = -1;
}

enum exit_code directory_has(const struct directory *directory, const char *name, bool *ret_has)
{
    struct complaint complaint;
    int has = node_files_has(directory->descriptor, directory->path, name, &complaint);

    if (has >= 0)
        *ret_has = has == 1;
    return report(has, &complaint);
}

struct file_path directory_path(const struct directory *directory, const char *name)
{
    struct file_path path;

    snprintf(path.text, sizeof(path.text), "%s/%s", directory->path, name);
    return path;
}

char *directory_file(const struct directory *directory, const char *name)
{
    size_t size = strlen(directory->path) + 1 + strlen(name) + 1;
    char *path = malloc(size);

    if (!path) {
        complain("no memory for a path; free some and try again");
        exit(EXIT_MEMORY);
    }
    snprintf(path, size, "%s/%s", directory->path, name);
    return path;
}

void directory_address(const struct directory *directory, const char *name,
                       struct sockaddr_un *ret_address, socklen_t *ret_size)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int length =
        snprintf(address.sun_path, sizeof(address.sun_path), "%s/%s", directory->path, name);

    if (length < 0 || (size_t)length >= sizeof(address.sun_path)) {
        length = snprintf(address.sun_path, sizeof(address.sun_path), "/proc/self/fd/%d/%s",
                          directory->descriptor, name);
        assert(length > 0 && (size_t)length < sizeof(address.sun_path));
    }
    *ret_address = address;
    *ret_size = (socklen_t)(offsetof(struct sockaddr_un, sun_path) + (size_t)length + 1);
}

struct file_system *directory_files(const struct directory *directory)
{
    static struct file_system_owned files;
    struct file_system *owned =
        file_system_own(directory->files ? directory->files : &files, directory->owner);

    owned->page_size = directory->has_small_pages ? SMALL_PAGE_SIZE : 0;
    return owned;
}

int directory_create(const struct directory *directory, const char *name)
{
    return new_file_create(directory->descriptor, directory->owner, name);
}

bool directory_rename(const struct directory *directory, const char *from, const char *to)
{
    return new_file_rename(directory->descriptor, from, to);
}

int directory_write(const struct directory *directory, const char *name, const void *data,
                    size_t size)
{
    struct complaint complaint;

    return complain_of(new_file_write(directory->descriptor, directory->path, directory->owner,
                                      name, data, size, &complaint),
                       &complaint);
}

bool directory_replace(const struct directory *directory, const char *name, const void *data,
                       size_t size)
{
    return new_file_replace(directory->descriptor, directory->owner, name, data, size);
}

enum exit_code directory_key(const struct directory *directory,
                             struct gossip_identity **ret_identity)
{
    struct complaint complaint;
    int error =
        node_files_identity(directory->descriptor, directory->path, &complaint, ret_identity);

    return report(error, &complaint);
}

int directory_identity(const struct directory *directory, struct gossip_identity **ret_identity)
{
    struct complaint complaint;
    int error = node_files_check(directory->descriptor, directory->path, &complaint);

    if (error == GOSSIP_OK)
        error =
            node_files_identity(directory->descriptor, directory->path, &complaint, ret_identity);
    return complain_of(error, &complaint);
}

static void tell_of_next_cluster(const char *path)
{
    char next[PATH_MAX];
    char *real = realpath(path, nullptr);

    if (real && snprintf(next, sizeof(next), "%s.next", real) < PATH_MAX && access(next, F_OK) == 0)
        complain(
            "a renewal of %s was interrupted; repeat `gossip renew cluster`, which completes it",
            path);
    free(real);
}

void directory_tell_of_renewals(const struct directory *directory,
                                const struct gossip_identity *identity)
{
    struct file_path cluster = directory_path(directory, DIRECTORY_CLUSTER);
    uint8_t seed[GOSSIP_SEED_SIZE] = {};
    int file = openat(directory->descriptor, DIRECTORY_NEXT_KEY,
                      O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);

    if (file >= 0 && read(file, seed, sizeof(seed)) >= 0 &&
        memcmp(seed, identity->seed, sizeof(seed)) != 0)
        complain("a renewal of the key in %s was interrupted, and the old key may be evicted; stop "
                 "the node and repeat `gossip renew node`, which completes it",
                 directory->path);
    if (file >= 0)
        close(file);
    gossip_wipe(seed, sizeof(seed));
    tell_of_next_cluster(cluster.text);
}

enum exit_code directory_cluster_quietly(const char *path, struct gossip_cluster **ret_cluster)
{
    struct complaint complaint;

    keep_secrets_from_dumps();
    if (secrets_may_be_given_as(path)) {
        complain("cannot find the file of the cluster's key; name that file, as in --cluster "
                 "cluster.key, and not the key itself");
        return EXIT_CONFIGURATION;
    }
    return report(node_files_cluster(path, true, &complaint, ret_cluster), &complaint);
}

enum exit_code directory_cluster(const char *path, struct gossip_cluster **ret_cluster)
{
    tell_of_next_cluster(path);
    return directory_cluster_quietly(path, ret_cluster);
}

int directory_try_store(const struct directory *directory, struct complaint *complaint,
                        struct gossip_store **ret_store)
{
    int error = directory_open_store(directory_files(directory), directory->path, DIRECTORY_STORE,
                                     GOSSIP_SQLITE_OPEN, complaint, ret_store);

    return error == GOSSIP_ERR_LOCKED ? error : complain_of(error, complaint);
}

enum exit_code directory_store(const struct directory *directory, const char *name,
                               enum gossip_sqlite_mode mode, struct gossip_store **ret_store)
{
    struct complaint complaint;

    return report(directory_open_store(directory_files(directory), directory->path, name, mode,
                                       &complaint, ret_store),
                  &complaint);
}

enum exit_code directory_cluster_text(const char *node_path, const char *path,
                                      char ret_text[GOSSIP_IDENTITY_TEXT_MAX])
{
    struct gossip_cluster *cluster;
    struct directory directory;
    enum exit_code code;
    char *own = nullptr;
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
