#include "cmd/base/directory.h"

#include <assert.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "gossip/format/identity.h"
#include "store/base/new_file.h"

int directory_find(const char *path, struct directory *ret_directory,
                   struct explanation *explanation)
{
    int descriptor = node_files_open(path, "name the directory of a node with --dir", explanation);

    if (descriptor < 0)
        return descriptor;
    *ret_directory =
        (struct directory){.path = path, .descriptor = descriptor, .owner = node_files_owner(path)};
    return GOSSIP_OK;
}

void directory_close(struct directory *directory)
{
    close(directory->descriptor);
    directory->descriptor = -1;
}

struct file_path directory_path(const struct directory *directory, const char *name)
{
    struct file_path path;

    snprintf(path.text, sizeof(path.text), "%s/%s", directory->path, name);
    return path;
}

bool directory_holds(const char *path, const char *name)
{
    return access(directory_path(&(struct directory){.path = path}, name).text, F_OK) == 0;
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

bool directory_replace(const struct directory *directory, const char *name, const void *data,
                       size_t size)
{
    return new_file_replace(directory->descriptor, directory->owner, name, data, size);
}

int directory_identity(const struct directory *directory, struct gossip_identity **ret_identity,
                       struct explanation *explanation)
{
    int error = node_files_check(directory->descriptor, directory->path, explanation);

    if (error == GOSSIP_OK)
        error =
            node_files_identity(directory->descriptor, directory->path, explanation, ret_identity);
    return error;
}

void directory_tell_of_next_cluster(const char *path, warner *warn, struct explanation *explanation)
{
    char next[PATH_MAX];
    char *real = realpath(path, nullptr);

    if (real && snprintf(next, sizeof(next), "%s.next", real) < PATH_MAX && access(next, F_OK) == 0)
        warning_give(
            warn, explanation,
            "a renewal of %s was interrupted; repeat `gossip renew cluster`, which completes it",
            path);
    free(real);
}

void directory_tell_of_renewals(const struct directory *directory,
                                const struct gossip_identity *identity, warner *warn,
                                struct explanation *explanation)
{
    struct file_path cluster = directory_path(directory, DIRECTORY_CLUSTER);
    uint8_t seed[GOSSIP_SEED_SIZE] = {};
    int file = openat(directory->descriptor, DIRECTORY_NEXT_KEY,
                      O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);

    if (file >= 0 && read(file, seed, sizeof(seed)) >= 0 &&
        memcmp(seed, identity->seed, sizeof(seed)) != 0)
        warning_give(
            warn, explanation,
            "a renewal of the key in %s was interrupted, and the old key may be evicted; stop "
            "the node and repeat `gossip renew node`, which completes it",
            directory->path);
    if (file >= 0)
        close(file);
    gossip_wipe(seed, sizeof(seed));
    directory_tell_of_next_cluster(cluster.text, warn, explanation);
}
