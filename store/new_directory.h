/*
 * Makes the directory of a new node. gossip_directory_init(), `gossip init` and `gossip join` all
 * take these steps. A step that fails returns an enum gossip_error and fills explanation.
 */
#ifndef GOSSIP_STORE_NEW_DIRECTORY_H
#define GOSSIP_STORE_NEW_DIRECTORY_H

#include "gossip/directory.h"
#include "store/directory.h"

/* Set the first four fields, and the rest to zero. */
struct new_directory {
    const char *verb; /* Begins the explanations. */
    const char *path;
    bool is_invited;
    bool has_small_pages;

    int descriptor;
    struct owner owner;
    bool is_made;   /* The directory was not there before. */
    bool has_store; /* This process has created it. */
    struct file_system_owned files;
    struct explanation explanation;
};

/* Whether path has the key and the store of a node. */
bool new_directory_has_node(const char *path);

/* Copies what a program has passed. Returns what is wrong with it, or NULL. */
const char *new_directory_read_wish(const struct gossip_new_node *given,
                                    struct gossip_new_node *ret_wish);

/* Makes a node's key, and has cluster admit it. If that is NULL, makes *ret_cluster for it. The
 * caller destroys both, also after an error. Fills no explanation. */
int new_directory_make_keys(const char *name, unsigned rights, const struct gossip_cluster *cluster,
                            struct gossip_cluster **ret_cluster,
                            struct gossip_identity **ret_identity);

/* Makes the directory, or checks that it has no node. founds: the node gets a new cluster. Call
 * new_directory_end() in either case. */
[[nodiscard]] int new_directory_begin(struct new_directory *directory, bool founds);

[[nodiscard]] int new_directory_make_store(struct new_directory *directory,
                                           const struct gossip_identity *identity, bool founds);

/* This comes last: a directory with a key is a complete node. new_cluster may be NULL. */
[[nodiscard]] int new_directory_write_keys(struct new_directory *directory,
                                           const struct gossip_identity *identity,
                                           const struct gossip_cluster *new_cluster);

/* Removes what the last two steps have made before they failed with error, so that the user can try
 * again. Adds to explanation what it cannot remove. */
void new_directory_undo(struct new_directory *directory, int error);

void new_directory_end(struct new_directory *directory);

#endif
