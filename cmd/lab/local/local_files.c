/* Copies the files of stopped nodes. */
#include "cmd/lab/local/local_state.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cmd/base/allocate.h"

static bool copy_file(int from, int to)
{
    char block[16384];
    ssize_t size;

    while ((size = read(from, block, sizeof(block))) > 0)
        for (ssize_t done = 0; done < size;) {
            ssize_t count = write(to, block + done, (size_t)(size - done));

            if (count < 0)
                return false;
            done += count;
        }
    return size == 0;
}

static bool copy_files(const char *from, const char *to);
static bool remove_files(const char *path);

static char *join(const char *directory, const char *name)
{
    return room_print("%s/%s", directory, name);
}

static bool is_entry(const struct dirent *entry)
{
    return strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0;
}

static bool copy_directory(const char *from, const char *to, const char *name)
{
    char *source = join(from, name);
    char *copy = join(to, name);
    bool is_good = mkdir(copy, 0700) == 0 && copy_files(source, copy);

    free(source);
    free(copy);
    return is_good;
}

static bool copy_link(int from, int to, const char *name)
{
    char target[PATH_MAX + 1] = "";

    return readlinkat(from, name, target, PATH_MAX) >= 0 && symlinkat(target, to, name) == 0;
}

static bool remove_directory(const char *in, const char *name)
{
    char *path = join(in, name);
    bool is_good = remove_files(path) && rmdir(path) == 0;

    free(path);
    return is_good;
}

/* Copies all regular files, links and directories of one directory to another, which is empty. */
static bool copy_files(const char *from, const char *to)
{
    DIR *listing = opendir(from);
    int target = open(to, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    const struct dirent *entry;
    bool is_good = listing && target >= 0;

    while (is_good && (entry = readdir(listing)) != NULL) {
        struct stat status;
        int source;
        int copy;

        if (!is_entry(entry) ||
            fstatat(dirfd(listing), entry->d_name, &status, AT_SYMLINK_NOFOLLOW) < 0)
            continue;
        if (S_ISDIR(status.st_mode))
            is_good = copy_directory(from, to, entry->d_name);
        if (S_ISLNK(status.st_mode))
            is_good = copy_link(dirfd(listing), target, entry->d_name);
        if (!S_ISREG(status.st_mode))
            continue;
        source = openat(dirfd(listing), entry->d_name, O_RDONLY | O_CLOEXEC);
        copy = openat(target, entry->d_name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC,
                      status.st_mode & 0777);
        is_good = source >= 0 && copy >= 0 && copy_file(source, copy);
        if (source >= 0)
            close(source);
        if (copy >= 0)
            is_good = close(copy) == 0 && is_good;
    }
    if (target >= 0)
        close(target);
    if (listing)
        closedir(listing);
    return is_good;
}

static bool remove_files(const char *path)
{
    DIR *listing = opendir(path);
    const struct dirent *entry;
    bool is_good = listing != NULL;

    while (is_good && (entry = readdir(listing)) != NULL)
        if (is_entry(entry))
            is_good = unlinkat(dirfd(listing), entry->d_name, 0) == 0 ||
                      (errno == EISDIR && remove_directory(path, entry->d_name));
    if (listing)
        closedir(listing);
    return is_good;
}

/* Moves all files of one directory to another, which is empty. */
static bool move_files(const char *from, const char *to)
{
    DIR *listing = opendir(from);
    int target = open(to, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    const struct dirent *entry;
    bool is_good = listing && target >= 0;

    while (is_good && (entry = readdir(listing)) != NULL)
        if (is_entry(entry))
            is_good = renameat(dirfd(listing), entry->d_name, target, entry->d_name) == 0;
    if (target >= 0)
        close(target);
    if (listing)
        closedir(listing);
    return is_good;
}

static bool make_directory(const char *path)
{
    return mkdir(path, 0700) == 0 || errno == EEXIST;
}

bool local_put_files(struct local *local, const char *from, const char *to)
{
    char *fresh;
    bool is_copied;
    bool is_done;
    int error;

    fresh = room_print("%s.new", to);
    /* The directory itself must stay: it is open here. */
    is_copied = make_directory(fresh) && remove_files(fresh) && copy_files(from, fresh) &&
                make_directory(to);
    is_done = is_copied && remove_files(to) && move_files(fresh, to);
    error = errno;
    if (!is_done)
        remove_files(fresh);
    rmdir(fresh);
    free(fresh);
    if (is_done)
        return true;
    return is_copied ? local_fail(local, "cannot copy %s to %s: %s", from, to, strerror(error))
                     : local_refuse(local, "cannot copy %s to %s: %s", from, to, strerror(error));
}
