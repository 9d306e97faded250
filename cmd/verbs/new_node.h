/*
 * Makes the directory of a new node, for `init` and `join`. Functions that return an enum exit_code
 * print an error unless it is EXIT_OK.
 */
#ifndef CMD_NEW_NODE_H
#define CMD_NEW_NODE_H

#include "cmd/args/command.h"
#include "cmd/client/directory.h"

struct new_node {
    const char *verb;
    struct gossip_identity *identity;     /* The caller's. Set it before new_node_finish(). */
    const struct gossip_cluster *cluster; /* To be written too, if the cluster is new; or NULL. */
    const char *inviter;                  /* The address to join at the first start; or NULL. */
    struct directory directory;
    bool has_made_directory;
};

/* Whether --name was given and is valid. If not, sets line->ended. */
bool new_node_check_name(struct command_line *line, const char *name);

/* Makes the directory, or checks that it has no node. One of the next two must follow. */
enum exit_code new_node_begin(struct new_node *node, const char *path);

/* Writes the files, and tells of the node. If writing fails, removes what it has made. */
enum exit_code new_node_finish(struct new_node *node, bool json);
void new_node_give_up(struct new_node *node);

#endif
