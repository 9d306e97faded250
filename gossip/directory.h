/*
 * Directories: one call makes the directory of a node, as `gossip init` does, and one starts it.
 *
 * A program gets a cluster key from gossip_cluster_create(), or founds a cluster. It then calls
 * gossip_directory_init(), gossip_directory_open() and gossip_directory_node(), works with that
 * node, and ends with gossip_directory_close().
 *
 * The start reads the key, opens the store and a UDP transport, and creates the gossip. For another
 * store or transport, call gossip_create() yourself. The rules of gossip.h about memory and threads
 * hold here too.
 */
#ifndef GOSSIP_DIRECTORY_H
#define GOSSIP_DIRECTORY_H

#include "gossip/gossip.h"

#ifdef __cplusplus
extern "C" {
#endif

/* Set exactly one of founds, cluster and invitation, so that a missing invitation founds nothing.
 */
struct gossip_new_node {
    size_t size; /* sizeof(struct gossip_new_node) */
    const char *name;
    bool founds;                          /* Makes a new cluster, and writes cluster.key. */
    const struct gossip_cluster *cluster; /* Admits the node with this key; lent for the call. */
    const char *invitation;               /* The line that `gossip invite` has printed. */
    unsigned rights;                      /* Of enum gossip_right. An invitation brings its own. */
    uint32_t timeout_ms;                  /* For the inviter's answer; default 10000. */
};

/*
 * Makes the directory path with the key and the store of a new node. Its parent must exist. Returns
 * 1; or 0 if a node is there already, whatever node says. So a program calls it at each start.
 * Nodes of one cluster need one cluster key: pass each the same result of gossip_cluster_create(),
 * or read the founder's file cluster.key with gossip_cluster_from_text(). An invitation needs
 * gossip_directory_create() of server.h.
 *
 * On failure ret_explanation (unless NULL; size bytes) tells in one line what is wrong, and what to
 * do next. INVALID, EXISTS (parts of a node are there), PERMISSION, LOCKED, FULL, IO, NOMEM.
 */
int gossip_directory_init(const char *path, const struct gossip_new_node *node,
                          char *ret_explanation, size_t size);

/* A node with the identity, store and transport that were opened for it. */
struct gossip_directory;

/* Options of gossip_directory_open(). Leave at zero what you do not need. Lent for the call. */
struct gossip_directory_options {
    size_t size;              /* sizeof(struct gossip_directory_options) */
    const char *listen;       /* As for gossip_udp_open(). NULL: a node without a network. */
    const char *const *joins; /* As for gossip_udp_resolve(). Names are looked up once. */
    size_t join_count;        /* 0: an invited node joins its inviter. */
    bool is_observer; /* Keep only the clock, in the file store clock.json, which is made if it is
                         missing. store.db is not needed. */
    const struct gossip_options *node; /* Further options for gossip_create(). Leave store, table,
                                          transport, identity and joins at zero. time is filled in;
                                          so is saver, for this directory. */
};

/*
 * Starts the node of the directory path; NULL for options: all defaults. An invited node tries
 * all addresses of its invitation while it does not hear its inviter. The call waits for the
 * system's resolver if one of those, or an address to join, is a name. For the names in an
 * invitation, each name server gets a second, and a single one two, unless the node depends on that
 * name, or has musl. *ret_directory is the caller's to close; until then no other process can use
 * the directory. On failure ret_explanation (unless NULL; size bytes) tells in one line what is
 * wrong, where, and what to do next. NOT_FOUND (no directory, key or store; a name without an
 * address), PERMISSION (also if others may use node.key), INVALID (options; node.key is not a key;
 * store.db.rescued is there), FORGED (node.key), LOCKED (the node runs already), and the errors of
 * opening the store, of gossip_udp_open() and of gossip_create().
 */
int gossip_directory_open(const char *path, const struct gossip_directory_options *options,
                          char *ret_explanation, size_t size,
                          struct gossip_directory **ret_directory);

/* Destroys the node as gossip_destroy() does, and closes all that was opened. NULL is allowed. */
void gossip_directory_close(struct gossip_directory *directory);

/* The node, for all calls except gossip_destroy(); lent until the close. */
struct gossip *gossip_directory_node(const struct gossip_directory *directory);

/* Its identity; lent until the close. */
const struct gossip_identity *gossip_directory_identity(const struct gossip_directory *directory);

/* Its store, for explain() and backups; lent until the close. */
struct gossip_store *gossip_directory_store(const struct gossip_directory *directory);

/* Its transport; lent until the close. NULL without a network. If the node listens on port 0,
 * transport->ops->address() tells which port it has got (transport.h). */
struct gossip_transport *gossip_directory_transport(const struct gossip_directory *directory);

#ifdef __cplusplus
}
#endif

#endif
