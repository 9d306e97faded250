#include "cmd/client/directory.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cmd/base/kernel.h"
#include "gossip/format/identity.h"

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
    int file = openat(directory->descriptor, name,
                      O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600);

    if (file >= 0)
        owner_give(file, directory->owner);
    return file;
}

bool directory_rename(const struct directory *directory, const char *from, const char *to)
{
    int at = directory->descriptor;
    struct stat status;

    if (kernel_rename_new(at, from, to))
        return true;
    if (errno != EINVAL && errno != ENOSYS)
        return false;
    /* The file system lacks RENAME_NOREPLACE (NFS, many of FUSE, older ones). A link does not
     * replace a file either. If the process dies between the two calls, both names exist; the next
     * attempt removes the old one. */
    if (linkat(at, from, at, to, 0) == 0)
        return unlinkat(at, from, 0) == 0;
    if (errno == EEXIST || errno == ENOENT)
        return false;
    /* It has no links either, so check and rename in two steps. In between, only another `init` on
     * the same directory could make the file. */
    if (fstatat(at, to, &status, AT_SYMLINK_NOFOLLOW) == 0) {
        errno = EEXIST;
        return false;
    }
    return errno == ENOENT && renameat(at, from, at, to) == 0;
}

static bool write_all(int descriptor, const char *data, size_t size)
{
    while (size > 0) {
        ssize_t written = write(descriptor, data, size);

        if (written < 0 && errno == EINTR)
            continue;
        if (written < 0)
            return false;
        data += written;
        size -= (size_t)written;
    }
    return true;
}

/* Writes NAME.new and renames it. Returns what has failed, or NULL; see errno. */
static const char *write_file(const struct directory *directory, const char *name, const void *data,
                              size_t size, bool replaces)
{
    int at = directory->descriptor;
    char temporary[NAME_MAX + sizeof(".new")];
    bool written;
    int error;
    int file;

    snprintf(temporary, sizeof(temporary), "%s.new", name);
    if (unlinkat(at, temporary, 0) < 0 && errno != ENOENT)
        return "cannot replace the unfinished";
    file = directory_create(directory, temporary);
    if (file < 0)
        return "cannot create";
    /* The umask may have removed rights that the owner needs. */
    written = fchmod(file, 0600) == 0 && write_all(file, data, size) && fsync(file) == 0;
    if (close(file) == 0 && written &&
        (replaces ? renameat(at, temporary, at, name) == 0
                  : directory_rename(directory, temporary, name)) &&
        file_sync_names(at))
        return NULL;
    error = errno;
    unlinkat(at, temporary, 0);
    errno = error;
    return "cannot write";
}

int directory_write(const struct directory *directory, const char *name, const void *data,
                    size_t size)
{
    struct file_path path = directory_path(directory, name);
    const char *failure = write_file(directory, name, data, size, false);

    return failure ? complain_of_errno(failure, path.text,
                                       "check the disk and who may write there, and try again")
                   : GOSSIP_OK;
}

bool directory_replace(const struct directory *directory, const char *name, const void *data,
                       size_t size)
{
    return write_file(directory, name, data, size, true) == NULL;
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
    char *real = realpath(path, NULL);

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
    uint8_t seed[GOSSIP_SEED_SIZE] = {0};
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
    char *own = NULL;
    bool has_own = false;

    ret_text[0] = '\0';
    /* No token may use the cluster's key, so the key must not go to a port. */
    if (path && strstr(node_path, "://") && access(node_path, F_OK) != 0)
        path = NULL;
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
