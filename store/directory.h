/*
 * The steps that open a node on its directory, after node_files_open() and node_files_identity().
 * gossip_directory_open(), the server and the verbs all take them, so they give the same errors and
 * advice. A step that fails returns an enum gossip_error and fills explanation.
 */
#ifndef GOSSIP_STORE_DIRECTORY_H
#define GOSSIP_STORE_DIRECTORY_H

#include "gossip/retention.h"
#include "store/base/files.h"
#include "store/base/node_files.h"

/* Opens the SQLite store in the file name of the directory path. Errors of gossip_sqlite_open(). */
int directory_open_store(struct file_system *files, const char *path, const char *name,
                         enum gossip_sqlite_mode mode, struct explanation *explanation,
                         struct gossip_store **ret_store);

/* Checks what can be told of the store without a lock and without any write: that this version can
 * open it, that this process may use its files, that no other process has it open, and that it
 * belongs to identity. */
int directory_check_store(const char *path, const struct gossip_identity *identity,
                          struct explanation *explanation);

/* The system's clocks and randomness, for the files of store/, which may not call transport/. */
struct gossip_time *directory_time(void);

/* Whether the node has met another one. */
bool directory_has_met(struct gossip_store *store);

/* Whether a node without a --join joins its inviter, whose address is text. A name stays for ever,
 * since it follows a node that moves. An address in digits stays until the inviter has moved:
 * if it leaves, another machine may take its place. */
bool directory_needs_inviter(const char *text, struct gossip_store *store);

/* Calls gossip_create(), which counts a boot if there is a transport. Fills in the size of options,
 * and the time if it has none. With ret_saver, it also opens a saver for the directory, which the
 * caller closes, also after an error. */
int directory_start(const char *path, struct gossip_options options,
                    struct explanation *explanation, struct gossip_saver **ret_saver,
                    struct gossip **ret_gossip);

#endif
