/*
 * The temporary directory of a run. Its run holds a lock in it. If nobody holds the lock, the run
 * was killed, and the next run removes the directory.
 */
#include "cmd/lab/local/local_state.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cmd/base/console/child.h"
#include "cmd/lab/base/allocate.h"
#include "store/base/node_files.h"

#define PREFIX "gossip-lab"
#define LOCK   ".lock" /* No node can have this name. */

bool local_explain(struct local *local, const char *what, const char *path, const char *next)
{
    explain_given(&local->failure, what, path, next);
    return false;
}

/* The lock gets its name only once it is held. So a lock that is free belongs to a run that was
 * killed, never to one that is just starting. */
static bool lock_place(struct local *local)
{
    char *name = room_print("%s/" LOCK, local->place);
    char *made = room_print("%s.new", name);
    int lock = local->place_lock = open(made, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    bool is_locked =
        (lock >= 0 && flock(lock, LOCK_EX | LOCK_NB) == 0 && rename(made, name) == 0) ||
        local_explain(local, "cannot make", name, "name another place in TMPDIR");

    free(name);
    free(made);
    return is_locked;
}

bool local_make_place(struct local *local)
{
    stage_clear_killed(local->warn);
    return child_make_place(&local->failure, "lab", PREFIX, &local->place) == EXIT_OK &&
           lock_place(local);
}

static void remove_place(char *path, int lock, warner *warn)
{
    struct explanation explanation;

    if (child_remove_place(&explanation, path) != EXIT_OK)
        warn("%s", explanation.text);
    if (lock >= 0)
        close(lock);
}

void local_remove_place(struct local *local)
{
    remove_place(local->place, local->place_lock, local->warn);
}

/* Whether the directory is this user's and its run was killed. If so, *ret_lock is held. */
static bool was_killed(const char *path, int *ret_lock)
{
    struct stat status;
    char *name;

    *ret_lock = -1;
    if (lstat(path, &status) < 0 || !S_ISDIR(status.st_mode) || status.st_uid != geteuid())
        return false;
    name = room_print("%s/" LOCK, path);
    *ret_lock = open(name, O_RDWR | O_NOFOLLOW | O_CLOEXEC);
    free(name);
    if (*ret_lock >= 0 && flock(*ret_lock, LOCK_EX | LOCK_NB) == 0)
        return true;
    if (*ret_lock >= 0)
        close(*ret_lock);
    return false;
}

void stage_clear_killed(warner *warn)
{
    const char *place = getenv("TMPDIR");
    const struct dirent *entry;
    DIR *listing = opendir(place && *place ? place : "/tmp");

    if (!listing)
        return; /* Making a directory there will fail too, and say why. */
    while ((entry = readdir(listing)) != nullptr) {
        char *path;
        int lock;

        if (strncmp(entry->d_name, PREFIX "-", sizeof(PREFIX)) != 0)
            continue;
        path = room_print("%s/%s", place && *place ? place : "/tmp", entry->d_name);
        if (was_killed(path, &lock)) {
            warn("lab: %s is removed: a run that was killed has left it", path);
            remove_place(path, lock, warn);
        } else {
            free(path);
        }
    }
    closedir(listing);
}
