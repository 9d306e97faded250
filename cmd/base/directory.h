/*
 * A node's directory and its files. Functions that return an enum exit_code, or an int with an
 * enum gossip_error, complain of each error. The libraries call only the second kind.
 */
#ifndef CMD_DIRECTORY_H
#define CMD_DIRECTORY_H

#include "cmd/base/exit.h"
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

/* If there is no directory at path, the first returns NOT_FOUND, and the second missing. */
int directory_find(const char *path, struct directory *ret_directory);
enum exit_code directory_open(const char *path, enum exit_code missing,
                              struct directory *ret_directory);
void directory_close(struct directory *directory);

/* Whether there is a file of any type called name. */
enum exit_code directory_has(const struct directory *directory, const char *name, bool *ret_has);

/* The path of a file. There is room, since the directory could be opened. */
struct file_path {
    char text[PATH_MAX + NAME_MAX + 1];
};
struct file_path directory_path(const struct directory *directory, const char *name);

/* Returns the path of a file; the caller frees it. Never NULL: without
 * memory, the process exits. */
char *directory_file(const struct directory *directory, const char *name);

/* The address of a Unix socket in the directory. Such addresses have room for 107 bytes of path; if
 * the path is longer, the address uses /proc/self/fd. */
void directory_address(const struct directory *directory, const char *name,
                       struct sockaddr_un *ret_address, socklen_t *ret_size);

/* The file system for opening the directory's stores and their locks. It gives new files to the
 * node's owner. Verbs share one, since each opens only one node's stores. */
struct file_system *directory_files(const struct directory *directory);

/* Creates the file name with mode 0600; it must not exist. Returns what open() returns. */
int directory_create(const struct directory *directory, const char *name);

/* Renames a file, but never replaces another one. On failure returns false, see errno. */
bool directory_rename(const struct directory *directory, const char *from, const char *to);

/* Creates a file with data[size], mode 0600, durably: after a crash the file is complete or
 * missing. It must not exist yet. */
int directory_write(const struct directory *directory, const char *name, const void *data,
                    size_t size);

/* The same, but it replaces a file of this name, and prints nothing. On failure returns false, see
 * errno. */
bool directory_replace(const struct directory *directory, const char *name, const void *data,
                       size_t size);

/* Reads the node's key. Fails if the key or the store is missing, or if the key is damaged or
 * can be used by others. */
int directory_identity(const struct directory *directory, struct gossip_identity **ret_identity);

/* The same, but the store may be missing. */
enum exit_code directory_key(const struct directory *directory,
                             struct gossip_identity **ret_identity);

/* Warns if a renewal of the node's key, or of the cluster's key in the directory, was interrupted.
 */
void directory_tell_of_renewals(const struct directory *directory,
                                const struct gossip_identity *identity);

/* Reads a cluster's key from a file or pipe that the user names. The first function also warns if a
 * renewal of that file was interrupted. */
enum exit_code directory_cluster(const char *path, struct gossip_cluster **ret_cluster);
enum exit_code directory_cluster_quietly(const char *path, struct gossip_cluster **ret_cluster);

/* Opens the store in the file name. */
enum exit_code directory_store(const struct directory *directory, const char *name,
                               enum gossip_sqlite_mode mode, struct gossip_store **ret_store);

/* Opens the node's store. If another process uses it, does not complain: returns LOCKED and fills
 * complaint. */
int directory_try_store(const struct directory *directory, struct complaint *complaint,
                        struct gossip_store **ret_store);

/* Reads the cluster's key from path, or else from cluster.key in the node's directory. If neither
 * is there, ret_text is empty: the node itself may have the right. The caller wipes ret_text. */
enum exit_code directory_cluster_text(const char *node_path, const char *path,
                                      char ret_text[GOSSIP_IDENTITY_TEXT_MAX]);

#endif
