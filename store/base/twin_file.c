#include "store/base/twin_file.h"

#include <dirent.h>
#include <fcntl.h>
#include <inttypes.h>
#include <linux/magic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <time.h>
#include <unistd.h>

#include "gossip/base/bytes.h"

constexpr int PATH_SIZE = 80;
constexpr int RANGE_SIZE = 16;
/* Deleted nodes leave their twins behind. A user's twins above this many are removed, if their
 * nodes have been stopped for a while. */
constexpr int TWINS_KEPT = 256;
constexpr int STOPPED_SECONDS = 600;

struct twin_file {
    struct twin base;
    struct owner owner;
    uid_t user;
    char path[PATH_SIZE]; /* Of the twin that is open. */
    /* It stays open, so that chroot(), setuid() or a lack of descriptors do no harm; or -1. */
    int descriptor;
};

/* Writes the path up to the key, up to the epoch, or whole. */
static const char *path_of(uid_t user, const uint8_t *key, const uint8_t *epoch,
                           char ret_path[PATH_SIZE])
{
    int size = snprintf(ret_path, PATH_SIZE, TWIN_FOLDER "/gossip-%u-", (unsigned)user);

    if (key != nullptr)
        size += snprintf(ret_path + size, (size_t)(PATH_SIZE - size), "%016" PRIx64 "-",
                         get_fixed(key, 8));
    if (epoch != nullptr)
        snprintf(ret_path + size, (size_t)(PATH_SIZE - size), "%016" PRIx64, get_fixed(epoch, 8));
    return ret_path;
}

/* Takes over a descriptor. Keeps it only if it is of a file in memory that no other user can have
 * made or changed: a file on a disk would be restored with the store. */
static int keep_if_own(int file, uid_t user, struct stat *ret_status)
{
    struct statfs system;

    if (file < 0 ||
        (fstat(file, ret_status) == 0 && S_ISREG(ret_status->st_mode) &&
         ret_status->st_uid == user && (ret_status->st_mode & 077) == 0 &&
         ret_status->st_nlink == 1 && fstatfs(file, &system) == 0 && system.f_type == TMPFS_MAGIC))
        return file;
    close(file);
    return -1;
}

static int open_own(int folder, const char *path, uid_t user, struct stat *ret_status)
{
    return keep_if_own(openat(folder, path, O_RDWR | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK), user,
                       ret_status);
}

/* Removes the twins whose paths begin with start, apart from the first so many and from those that
 * are in use or were written in the last seconds. */
static void sweep(uid_t user, const char *start, size_t kept, time_t seconds)
{
    const char *name = start + strlen(TWIN_FOLDER "/");
    DIR *folder = opendir(TWIN_FOLDER);
    size_t count = 0;

    if (folder == nullptr)
        return;
    for (struct dirent *entry; (entry = readdir(folder)) != nullptr;) {
        struct stat status;
        int file;

        if (strncmp(entry->d_name, name, strlen(name)) != 0 || ++count <= kept)
            continue;
        file = open_own(dirfd(folder), entry->d_name, user, &status);
        if (file < 0)
            continue;
        if ((seconds == 0 || status.st_mtime + seconds < time(nullptr)) &&
            flock(file, LOCK_EX | LOCK_NB) == 0)
            unlinkat(dirfd(folder), entry->d_name, 0);
        close(file);
    }
    closedir(folder);
}

static bool read_twin(struct twin *base, const struct gossip_author_record *author,
                      struct twin_range *ret_range)
{
    const struct twin_file *twin = (struct twin_file *)base;
    uint8_t bytes[RANGE_SIZE];
    char path[PATH_SIZE];
    struct stat status;
    int file = open_own(AT_FDCWD, path_of(twin->user, author->key, author->epoch, path), twin->user,
                        &status);
    bool is_whole;

    if (file < 0)
        return false;
    is_whole = pread(file, bytes, sizeof(bytes), 0) == sizeof(bytes);
    close(file);
    if (is_whole)
        *ret_range = (struct twin_range){get_fixed(bytes, 8), get_fixed(bytes + 8, 8)};
    return is_whole;
}

static void remove_open(struct twin_file *twin)
{
    if (twin->descriptor < 0)
        return;
    /* If it stays, as after chroot(), it still fits no store that has more events than it says. */
    unlink(twin->path);
    close(twin->descriptor);
    twin->descriptor = -1;
}

static void open_or_make(struct twin_file *twin)
{
    int file = open(twin->path, O_RDWR | O_CLOEXEC | O_CREAT | O_EXCL, 0600);
    char start[PATH_SIZE];
    struct stat status;

    if (file >= 0) {
        owner_give(file, twin->owner);
        twin->descriptor = keep_if_own(file, twin->user, &status);
        sweep(twin->user, path_of(twin->user, nullptr, nullptr, start), TWINS_KEPT,
              STOPPED_SECONDS);
    } else {
        twin->descriptor = open_own(AT_FDCWD, twin->path, twin->user, &status);
    }
    /* Without the lock a sweep may remove the twin, which costs an epoch at most. */
    if (twin->descriptor >= 0)
        (void)flock(twin->descriptor, LOCK_SH | LOCK_NB);
    else
        unlink(twin->path);
}

static bool write_twin(struct twin *base, const struct gossip_author_record *author,
                       struct twin_range range)
{
    struct twin_file *twin = (struct twin_file *)base;
    uint8_t bytes[RANGE_SIZE];
    char path[PATH_SIZE];
    struct stat status;

    if (strcmp(path_of(twin->user, author->key, author->epoch, path), twin->path) != 0) {
        remove_open(twin);
        memcpy(twin->path, path, sizeof(path));
    }
    /* Somebody may have removed it, as logind does at a logout. */
    if (twin->descriptor >= 0 && range.least == range.most &&
        fstat(twin->descriptor, &status) == 0 && status.st_nlink == 0)
        remove_open(twin);
    if (twin->descriptor < 0)
        open_or_make(twin);
    put_fixed(bytes, range.least, 8);
    put_fixed(bytes + 8, range.most, 8);
    if (twin->descriptor >= 0 && pwrite(twin->descriptor, bytes, sizeof(bytes), 0) != sizeof(bytes))
        remove_open(twin);
    return twin->descriptor >= 0;
}

static void remove_other_twins(struct twin *base, const struct gossip_author_record *author)
{
    const struct twin_file *twin = (struct twin_file *)base;
    char start[PATH_SIZE];

    sweep(twin->user, path_of(twin->user, author->key, nullptr, start), 0, 0);
}

static void close_twin(struct twin *base)
{
    struct twin_file *twin = (struct twin_file *)base;

    if (twin->descriptor >= 0)
        close(twin->descriptor);
    free(twin);
}

struct twin *twin_file_create(struct owner owner)
{
    static const struct twin_ops ops = {read_twin, write_twin, remove_other_twins, close_twin};
    struct twin_file *twin = malloc(sizeof(*twin));

    if (twin == nullptr)
        return nullptr;
    *twin = (struct twin_file){.base.ops = &ops,
                               .owner = owner,
                               .user = owner.is_known ? owner.user : geteuid(),
                               .descriptor = -1};
    return &twin->base;
}

void twin_file_remove(const uint8_t key[GOSSIP_KEY_SIZE])
{
    char start[PATH_SIZE];

    sweep(geteuid(), path_of(geteuid(), key, nullptr, start), 0, 0);
}
