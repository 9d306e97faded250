/*
 * The Unix socket in a node's directory, on which the node listens for requests.
 */
#ifndef CMD_LISTENER_H
#define CMD_LISTENER_H

#include "cmd/client/directory.h"

/* INVALID, with a complaint, if something else has the socket's name. */
int listener_check(const struct directory *directory);

/* Makes the socket with mode 0600, or 0660 if is_shared, and replaces one from an earlier node. The
 * caller makes sure that no other node listens there. */
int listener_open(const struct directory *directory, bool is_shared, int *ret_socket);

/* Closes and removes the socket. */
void listener_close(const struct directory *directory, int socket);

#endif
