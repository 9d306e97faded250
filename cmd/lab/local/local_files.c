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

#include "cmd/lab/base/allocate.h"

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

/* Does something with the entry name of the directory from; to is another directory. */
typedef bool entry_action(int from, int to, const char *name);

/* Acts on each entry of from, until that fails. The paths count from from_in and to_in. */
static bool each_entry(int from_in, const char *from, int to_in, const char *to, entry_action *act)
{
    int source = openat(from_in, from, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int target = openat(to_in, to, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *listing = source >= 0 ? fdopendir(source) : nullptr;
    const struct dirent *entry;
    bool is_good = listing && target >= 0;

    while (is_good && (entry = readdir(listing)) != nullptr)
        if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0)
            is_good = act(source, target, entry->d_name);
    if (target >= 0)
        close(target);
    if (listing)
        closedir(listing);
    else if (source >= 0)
        close(source);
    return is_good;
}

static bool copy_link(int from, int to, const char *name)
{
    char target[PATH_MAX + 1] = "";

    return readlinkat(from, name, target, PATH_MAX) >= 0 && symlinkat(target, to, name) == 0;
}

/* Copies a regular file, a link or a directory, and leaves out all else. */
static bool copy_entry(int from, int to, const char *name)
{
    struct stat status;
    bool is_good;
    int source;
    int copy;

    if (fstatat(from, name, &status, AT_SYMLINK_NOFOLLOW) < 0)
        return true;
    if (S_ISDIR(status.st_mode))
        return mkdirat(to, name, 0700) == 0 && each_entry(from, name, to, name, copy_entry);
    if (!S_ISREG(status.st_mode))
        return !S_ISLNK(status.st_mode) || copy_link(from, to, name);
    source = openat(from, name, O_RDONLY | O_CLOEXEC);
    copy = openat(to, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, status.st_mode & 0777);
    is_good = source >= 0 && copy >= 0 && copy_file(source, copy);
    if (source >= 0)
        close(source);
    return copy >= 0 && close(copy) == 0 && is_good;
}

static bool move_entry(int from, int to, const char *name)
{
    return renameat(from, name, to, name) == 0;
}

static bool remove_entry(int from, int to, const char *name)
{
    return unlinkat(from, name, 0) == 0 ||
           (errno == EISDIR && each_entry(from, name, to, name, remove_entry) &&
            unlinkat(from, name, AT_REMOVEDIR) == 0);
}

bool local_remove_files(const char *path)
{
    return each_entry(AT_FDCWD, path, AT_FDCWD, path, remove_entry);
}

static bool make_directory(const char *path)
{
    return mkdir(path, 0700) == 0 || errno == EEXIST;
}

bool local_put_files(struct local *local, const char *from, const char *to)
{
    char *fresh = room_print("%s.new", to);
    bool is_copied;
    bool is_done;
    int error;

    /* The directory itself must stay: it is open here. */
    is_copied = make_directory(fresh) && local_remove_files(fresh) &&
                each_entry(AT_FDCWD, from, AT_FDCWD, fresh, copy_entry) && make_directory(to);
    is_done = is_copied && local_remove_files(to) &&
              each_entry(AT_FDCWD, fresh, AT_FDCWD, to, move_entry);
    error = errno;
    if (!is_done)
        local_remove_files(fresh);
    rmdir(fresh);
    free(fresh);
    return is_done || stage_explain(&local->base, !is_copied, "cannot copy %s to %s: %s", from, to,
                                    strerror(error));
}
