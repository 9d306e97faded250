/*
 * Makes the directory of a new node.
 */
#ifndef CMD_NEW_NODE_H
#define CMD_NEW_NODE_H

#include "cmd/server/invite/guest.h"

/* Set verb; and guest, or else call new_node_make_keys(). */
struct new_node {
    const char *verb;
    warner *warn;
    struct guest *guest; /* Lent. */
    struct gossip_identity *identity;
    struct gossip_cluster *cluster; /* To be written too, if the cluster is new; or NULL. */
    struct directory directory;
    bool has_small_pages;
};

/* Makes the node's key, and has cluster admit it. If that is NULL, makes a cluster too. */
int new_node_make_keys(struct new_node *node, const char *name, unsigned rights,
                       const struct gossip_cluster *cluster, struct explanation *explanation);

/* Writes the files, after it has asked the inviter. If that fails, removes what it has made. */
int new_node_make(struct new_node *node, const char *path, struct explanation *explanation);

void new_node_clear(struct new_node *node);

#endif
