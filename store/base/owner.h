/*
 * Owners of new files. When root makes a file beside a store, perhaps with a single command, the
 * store's own user must be able to open that file later. So the file gets the owner of the store.
 * SQLite does the same with its log.
 */
#ifndef GOSSIP_STORE_OWNER_H
#define GOSSIP_STORE_OWNER_H

#include "gossip/base/explanation.h"

#include <sys/types.h>

struct owner {
    bool is_known; /* False: new files belong to the user who makes them. */
    uid_t user;
    gid_t group;
};

/* The owner of path. Known only if this process runs as root: only root can give files away. */
struct owner owner_of(const char *path);

/* The same for the store beside which path is: for store.db.side, the owner of store.db. */
struct owner owner_beside(const char *path);

/* Opens a file with the flags of open(). Makes it with mode 0600 for owner if it is missing.
 * Returns what open() returns. */
int owner_open(const char *path, int flags, struct owner owner);

/* Gives a file to owner. This process must have just made the file: any other could be a link that
 * somebody has made to get the file behind it. */
void owner_give(int descriptor, struct owner owner);

/* The same for a socket that this process has just made in directory. A socket can only be found by
 * its name. */
void owner_give_socket(int directory, const char *name, struct owner owner);

/* Says how to repair a refused access to path. If path, or the directory that will hold it, belongs
 * to another user, writes to buffer who that is and what to do, and returns that text. Else returns
 * otherwise. */
const char *owner_advice(const char *path, struct explanation *buffer, const char *otherwise);

#endif
