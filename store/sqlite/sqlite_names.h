/*
 * Notices that the files of an open store have lost their names, or that its path leads to another
 * store of the same node, and rescues what they hold.
 *
 * A process can go on writing to a file that somebody has deleted or replaced, but the next start
 * reads what has the name. docs/explanation/durability.md, "Files that are deleted or replaced".
 */
#ifndef GOSSIP_STORE_SQLITE_NAMES_H
#define GOSSIP_STORE_SQLITE_NAMES_H

#include "gossip/base/builtin_store.h"
#include "store/sqlite/sqlite_room.h"

/* A name in an open directory, which still serves after chroot() or setuid(). */
struct watched_name {
    int directory;
    const char *name;
    struct file_number file; /* To which it has led. Inode 0: to none so far. */
    uint64_t size;           /* Of that file at the last look. */
};

/* All zero: nothing is watched, as for virtual files. */
struct sqlite_names {
    bool is_watching;
    char *given;   /* The store's path as the next start will use it. It may end in a link. */
    char *written; /* The same path with all its links, which may come to lead elsewhere. */
    char *log_path;
    char *from_parent; /* "../" and the name of the directory of that path. */
    struct watched_name database, log, link, home, parent;
    struct file_number stranger; /* Another node's store, to which the path led at the last look. */
    bool is_given_up;            /* Another node's store has the name now. */
    uint64_t acknowledged; /* The last delivery of a save that has succeeded. The caller sets it. */
    enum store_files state;
};

/* Call this when the database is open, and sqlite_names_clear() also after an error. FULL (no
 * descriptor), PERMISSION, NOMEM, IO. */
int sqlite_names_start(struct sqlite_names *names, struct sqlite_database *database,
                       const char *given);
void sqlite_names_clear(struct sqlite_names *names);

/* Call this after each commit, also one that has failed. Looks at both names and lengths, and
 * returns the new state. If one is lost, waits up to two seconds for it to return or for the
 * directory to be removed, and then rescues. After a rescue, database->failure is set. */
enum store_files sqlite_names_check(struct sqlite_names *names, struct sqlite_room *room);

/* Also looks whether the directory still has its name, and where the path leads. That costs too
 * much for each commit. */
enum store_files sqlite_names_look(struct sqlite_names *names, struct sqlite_room *room);

/* Whether the database or the log has lost its name. Neither waits nor rescues. */
bool sqlite_names_are_lost(struct sqlite_names *names);

/* Whether the files have gone with their directory, so that no rescue follows. */
bool sqlite_names_are_removed(struct sqlite_names *names);

#endif
