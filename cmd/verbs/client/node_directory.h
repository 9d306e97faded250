/*
 * A node's directory, keys and stores for a verb. These functions complain of each error.
 */
#ifndef CMD_NODE_DIRECTORY_H
#define CMD_NODE_DIRECTORY_H

#include "cmd/base/console/complain.h"
#include "cmd/base/directory.h"

/* Returns missing if there is no directory at path. */
enum exit_code directory_open(const char *path, enum exit_code missing,
                              struct directory *ret_directory);

/* Whether there is a file of any type called name. */
enum exit_code directory_has(const struct directory *directory, const char *name, bool *ret_has);

/* Returns the path of a file; the caller frees it. Never NULL: without
 * memory, the process exits. */
char *directory_file(const struct directory *directory, const char *name);

/* Creates a file with data[size], mode 0600, durably: after a crash the file is complete or
 * missing. It must not exist yet. */
int directory_write(const struct directory *directory, const char *name, const void *data,
                    size_t size);

/* Reads the node's key, also if the store is missing. */
enum exit_code directory_key(const struct directory *directory,
                             struct gossip_identity **ret_identity);

/* Reads a cluster's key from a file or pipe that the user names. The first function also warns if a
 * renewal of that file was interrupted. */
enum exit_code directory_cluster(const char *path, struct gossip_cluster **ret_cluster);
enum exit_code directory_cluster_quietly(const char *path, struct gossip_cluster **ret_cluster);

/* Opens the store in the file name. */
enum exit_code directory_store(const struct directory *directory, const char *name,
                               enum gossip_sqlite_mode mode, struct gossip_store **ret_store);

/* Reads the cluster's key from path, or else from cluster.key in the node's directory. If neither
 * is there, ret_text is empty: the node itself may have the right. The caller wipes ret_text. */
enum exit_code directory_cluster_text(const char *node_path, const char *path,
                                      char ret_text[GOSSIP_IDENTITY_TEXT_MAX]);

#endif
