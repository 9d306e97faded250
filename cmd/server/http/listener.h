/*
 * The Unix socket in a node's directory, on which the node listens for requests.
 */
#ifndef CMD_LISTENER_H
#define CMD_LISTENER_H

#include "cmd/base/directory.h"
#include "gossip/base/explanation.h"

/* INVALID if something else has the socket's name. */
int listener_check(const struct directory *directory, struct explanation *explanation);

/* Makes the socket with mode 0600, or if is_shared 0660 and the directory's group, and replaces one
 * from an earlier node. The caller makes sure that no other node listens there. */
int listener_open(const struct directory *directory, bool is_shared, int *ret_socket,
                  struct explanation *explanation);

/* Whether the directory's group can reach the socket. */
bool listener_admits_group(const struct directory *directory);

/* Whether the socket's name is missing from a directory that is still there. */
bool listener_is_gone(const struct directory *directory);

/* Like listener_open(), but the new socket gets the number of the old one, which is closed. */
int listener_replace(const struct directory *directory, bool is_shared, int socket,
                     struct explanation *explanation);

/* Closes and removes the socket. */
void listener_close(const struct directory *directory, int socket);

#endif
