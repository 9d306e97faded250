/*
 * A node's directory and its files.
 */
#ifndef CMD_DIRECTORY_H
#define CMD_DIRECTORY_H

#include "cmd/base/warning.h"
#include "gossip/gossip.h"
#include "store/directory.h"

#include <limits.h>
#include <stddef.h>
#include <sys/socket.h>
#include <sys/un.h>

struct directory {
    const char *path; /* As the user wrote it, lent. */
    int descriptor;
    struct owner owner;              /* The node's owner. New files get this owner. */
    struct file_system_owned *files; /* For directory_files(); NULL: that of the process. */
    bool has_small_pages;            /* For a store that is made here. */
};

/* NOT_FOUND if there is no directory at path. */
int directory_find(const char *path, struct directory *ret_directory,
                   struct explanation *explanation);
void directory_close(struct directory *directory);

/* The path of a file. There is room, since the directory could be opened. */
struct file_path {
    char text[PATH_MAX + NAME_MAX + 1];
};
struct file_path directory_path(const struct directory *directory, const char *name);

/* Whether the directory at path, which need not be open, has a file called name. */
bool directory_holds(const char *path, const char *name);

/* The address of a Unix socket in the directory. Such addresses have room for 107 bytes of path; if
 * the path is longer, the address uses /proc/self/fd. */
void directory_address(const struct directory *directory, const char *name,
                       struct sockaddr_un *ret_address, socklen_t *ret_size);

/* The file system for opening the directory's stores and their locks. It gives new files to the
 * node's owner. Verbs share one, since each opens only one node's stores. */
struct file_system *directory_files(const struct directory *directory);

/* Creates the file name with mode 0600; it must not exist. Returns what open() returns. */
int directory_create(const struct directory *directory, const char *name);

/* Writes a file with data[size], mode 0600, durably, in the place of any of this name. On failure
 * returns false, see errno. */
bool directory_replace(const struct directory *directory, const char *name, const void *data,
                       size_t size);

/* Reads the node's key. Fails if the key or the store is missing, or if the key is damaged or
 * can be used by others. */
int directory_identity(const struct directory *directory, struct gossip_identity **ret_identity,
                       struct explanation *explanation);

/* Warns if a renewal of the node's key, or of the cluster's key in the directory, was interrupted.
 */
void directory_tell_of_renewals(const struct directory *directory,
                                const struct gossip_identity *identity, warner *warn,
                                struct explanation *explanation);

/* The same for the cluster's key in the file path. */
void directory_tell_of_next_cluster(const char *path, warner *warn,
                                    struct explanation *explanation);

#endif
