#include "cmd/verbs/parts/pipe_copy.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "cmd/base/console/complain.h"

/* Nodes of all releases leave printing-*.db* out of their limit. */
#define PREFIX "printing-"
#define NAME   PREFIX "%015" PRIx64 ".db.for-a-pipe"

constexpr int NUMBER_BITS = 60;
constexpr int NAME_SIZE = 64;

static struct flock byte_of(uint64_t number, short type)
{
    return (struct flock){
        .l_type = type, .l_whence = SEEK_SET, .l_start = (off_t)number, .l_len = 1};
}

/* Whether its command still runs, or a node is still writing it. In doubt, it is in use. */
static bool is_in_use(int place, uint64_t number)
{
    struct flock byte = byte_of(number, F_WRLCK);
    char name[NAME_SIZE];
    bool is_written;
    int lock;

    if (fcntl(place, F_OFD_GETLK, &byte) < 0 || byte.l_type != F_UNLCK)
        return true;
    snprintf(name, sizeof(name), NAME ".copying.lock", number);
    lock = openat(place, name, O_RDONLY | O_NONBLOCK | O_NOFOLLOW | O_CLOEXEC);
    if (lock < 0)
        return errno != ENOENT;
    is_written = flock(lock, LOCK_SH | LOCK_NB) < 0;
    close(lock);
    return is_written;
}

/* An unfinished copy is several files, whose names add to its own. */
static bool is_ending_of_copy(const char *ending)
{
    return !*ending || fnmatch(".copying*", ending, 0) == 0 || fnmatch(".packing*", ending, 0) == 0;
}

static void remove_if_abandoned(int place, const char *directory, const char *file)
{
    char name[NAME_SIZE];
    uint64_t number;

    if (strncmp(file, PREFIX, strlen(PREFIX)) != 0)
        return;
    number = strtoull(file + strlen(PREFIX), nullptr, 16);
    snprintf(name, sizeof(name), NAME, number);
    if (strncmp(file, name, strlen(name)) != 0 || !is_ending_of_copy(file + strlen(name)) ||
        is_in_use(place, number))
        return;
    if (unlinkat(place, file, 0) < 0 && errno != ENOENT)
        complain("backup: cannot remove %s/%s, which an interrupted backup has left: %s; remove it",
                 directory, file, strerror(errno));
}

enum exit_code pipe_copy_begin(const char *directory, struct pipe_copy *ret_copy)
{
    struct gossip_time *time = gossip_system_time();
    const struct dirent *entry;
    uint64_t number;

    ret_copy->place = nullptr;
    if (time->ops->random(time, (uint8_t *)&number, sizeof(number)) < 0)
        return complain_of_system("cannot draw a name for a copy in", directory, "name a file");
    number >>= 64 - NUMBER_BITS;
    snprintf(ret_copy->path, sizeof(ret_copy->path), "%s/" NAME, directory, number);
    /* If this fails, so does the backup, with a better message. */
    ret_copy->place = opendir(directory);
    if (!ret_copy->place)
        return EXIT_OK;
    /* Without such locks, no command can tell that a copy is abandoned, so ours is safe too. */
    if (fcntl(dirfd(ret_copy->place), F_OFD_SETLK, (struct flock[]){byte_of(number, F_RDLCK)}) < 0)
        return EXIT_OK;
    while ((entry = readdir(ret_copy->place)) != nullptr)
        remove_if_abandoned(dirfd(ret_copy->place), directory, entry->d_name);
    return EXIT_OK;
}

void pipe_copy_end(struct pipe_copy *copy)
{
    if (copy->place)
        closedir(copy->place);
}
