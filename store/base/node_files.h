/*
 * The files in a node's directory: whether they are there, whose they are, and the keys in them.
 * The command and gossip_directory_open() share this, so that they accept and refuse the same.
 *
 * directory is a descriptor, and path is its name for people. A function that fails returns an enum
 * gossip_error and fills explanation.
 */
#ifndef GOSSIP_STORE_NODE_FILES_H
#define GOSSIP_STORE_NODE_FILES_H

#include "gossip/base/explanation.h"
#include "gossip/gossip.h"
#include "store/base/owner.h"

#include <limits.h>

#define DIRECTORY_KEY     "node.key"    /* The node's identity, as text. */
#define DIRECTORY_CLUSTER "cluster.key" /* Only where a new cluster was made. */
/* Is there during a join or a renewal. It may have the seed of a key that an inviter has admitted.
 */
#define DIRECTORY_NEXT_KEY    "node.key.next"
#define DIRECTORY_STORE       "store.db"
#define DIRECTORY_CLOCK       "clock.json" /* The store of an observer. */
#define DIRECTORY_SOCKET      "api.sock"
#define DIRECTORY_SHARED      "api.shared"  /* Marks a directory of --readers or --writers. */
#define DIRECTORY_INVITATIONS "invitations" /* Those that the node has given out. */
#define DIRECTORY_INVITER     "inviter"     /* The addresses of the node that has admitted it. */
#define DIRECTORY_INVITER_ID  "inviter.id"  /* The public key of that node. */
#define DIRECTORY_INVITER_URL "inviter.url" /* Its WebSocket, if it has one. */

/* Beside a store: the copy that a process has made when the store's files lost their names. */
#define RESCUED_ENDING ".rescued"
/* Such a copy, once a new store has its place. */
#define EARLIER_ENDING RESCUED_ENDING ".earlier"
#define RESCUED_REFUSAL                                                                            \
    "%s: its files were deleted or replaced while in use; %s; or, to go on without those writes, " \
    "move that copy away"

/* Explains the error in errno: "what path: reason; next". Returns its enum gossip_error. */
int explain_errno(struct explanation *explanation, const char *what, const char *path,
                  const char *next);

/* The same for a path that the caller has given, so a missing one is INVALID. Never EXISTS. */
int explain_given(struct explanation *explanation, const char *what, const char *path,
                  const char *next);

/* Explains an error of making a key, and returns it. verb begins the text. */
int explain_making_key(struct explanation *explanation, const char *verb, int error);

/* Opens the directory, and returns its descriptor. NOT_FOUND only if nothing is at path. next
 * says what the user can do after another error. */
int node_files_open(const char *path, const char *next, struct explanation *explanation);

/* The user who gets new files in the directory. */
struct owner node_files_owner(const char *path);

/* Whether there is a file of any type called name: 1 or 0. */
int node_files_has(int directory, const char *path, const char *name,
                   struct explanation *explanation);

/* Whether a node has used the directory for --readers or --writers, and it is no node's own. */
bool node_files_are_shared(int directory);

/* Says that a rescued copy stands beside the store at this path, and how to put it in place. */
void node_files_tell_rescued(const char *store, struct explanation *ret_explanation);

/* INVALID while there is such a copy: the store's files lack writes that were acknowledged. */
int node_files_check_rescued(int directory, const char *path, struct explanation *explanation);

/* NOT_FOUND unless both the key and the SQLite store are there; and the check above. */
int node_files_check(int directory, const char *path, struct explanation *explanation);

/* Reads the node's key. PERMISSION (also if others may use it), INVALID (not a key), FORGED,
 * NOT_FOUND, IO, NOMEM (also if no descriptor is left). */
int node_files_identity(int directory, const char *path, struct explanation *explanation,
                        struct gossip_identity **ret_identity);

/* Reads a cluster's key from the file path, with the same checks. If is_given, a user has
 * named it: then it may also be "-", a pipe, or a file of mode 0440. */
int node_files_cluster(const char *path, bool is_given, struct explanation *explanation,
                       struct gossip_cluster **ret_cluster);

/* Whether directory has a socket, but none of the files of a node; and what to say then. */
bool node_files_have_only_socket(int directory);
#define ONLY_SOCKET                                                                                \
    "%s has only the socket of a node that has ended; a node makes a new socket at each start, "   \
    "so mount its directory, and not the file"

#endif
