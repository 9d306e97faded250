/*
 * The copy of the store that `gossip backup -` has made in the node's directory, until it prints
 * it.
 *
 * A command that is interrupted leaves its copy there, and the next one removes it. Each copy has a
 * random number in its name, and its command locks the byte of the directory that has this number.
 * Such a lock ends with its process, needs no file, and is no obstacle to `flock DIRECTORY`.
 */
#ifndef CMD_PIPE_COPY_H
#define CMD_PIPE_COPY_H

#include <dirent.h>
#include <limits.h>

#include "cmd/base/exit.h"

struct pipe_copy {
    char path[PATH_MAX];
    DIR *place; /* It holds the lock. NULL: the directory cannot be read. */
};

/* Removes the copies that nobody uses, and reserves a name for a new one. It never waits. Call the
 * second function in any case. */
enum exit_code pipe_copy_begin(const char *directory, struct pipe_copy *ret_copy);
void pipe_copy_end(struct pipe_copy *copy);

#endif
