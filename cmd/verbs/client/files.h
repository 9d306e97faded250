/*
 * Opens the files of a stopped node without a network, for verbs such as `log`, `clock`, `relation`
 * and `verify`. This does not count as a start of the node.
 */
#ifndef CMD_FILES_H
#define CMD_FILES_H

#include "cmd/base/directory.h"
#include "cmd/base/exit.h"
#include "cmd/base/text.h"
#include "gossip/gossip.h"

#include <stddef.h>

struct files {
    struct gossip_identity *identity;
    struct gossip_store *store;
    struct gossip_saver *saver;
    struct gossip *gossip;
};

/* Prints errors. */
enum exit_code files_open(const struct directory *directory, struct files *ret_files);

/* The same, but it prints nothing, and returns an enum gossip_error. */
int files_try(const struct directory *directory, struct explanation *explanation,
              struct files *ret_files);

/* Copies the file backup to a new file in a directory, and opens that copy for reading, without the
 * node's key. The identity then has no secrets. Prints errors. */
enum exit_code files_open_copy(const struct directory *directory, const char *file,
                               const char *backup, struct files *ret_files);

/* Opens such a copy in a temporary directory, since opening a store may change it. Calls use, and
 * removes the copy. */
enum exit_code files_use_backup(const char *backup,
                                enum exit_code (*use)(void *context, struct files *files),
                                void *context);

void files_close(struct files *files);

/* Reads the number of a meta record; 0 if there is none. Returns an error of the store. */
int files_read_meta(struct gossip_store *store, const char *name, uint64_t *ret_number);

/* Whether the node has stopped because another process used its key. Such a node does not
 * go on until `gossip recover` has told it whether it is the original or the copy. Returns
 * an error of the store. */
int files_has_double(struct gossip_store *store, bool *ret_has_double);

/* Whether the node has run, but its store does not say that it has ever had all values. Only the
 * opened node knows whether it lacks some. False also if the store cannot be read. */
bool files_may_lack_values(struct gossip_store *store);

#endif
