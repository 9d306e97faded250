#include "store/base/new_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "store/base/files.h"

constexpr int NO_REPLACE = 1; /* RENAME_NOREPLACE. musl has neither this name nor renameat2(). */

int new_file_create(int at, struct owner owner, const char *name)
{
    int file = openat(at, name, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600);

    if (file >= 0)
        owner_give(file, owner);
    return file;
}

bool new_file_rename(int at, const char *from, const char *to)
{
    struct stat status;

    if (syscall(SYS_renameat2, at, from, at, to, NO_REPLACE) == 0)
        return true;
    if (errno != EINVAL && errno != ENOSYS)
        return false;
    /* The file system lacks RENAME_NOREPLACE (NFS, many of FUSE, older ones). A link does not
     * replace a file either. If the process dies between the two calls, both names exist; the next
     * attempt removes the old one. */
    if (linkat(at, from, at, to, 0) == 0)
        return unlinkat(at, from, 0) == 0;
    if (errno == EEXIST || errno == ENOENT)
        return false;
    /* It has no links either, so check and rename in two steps. In between, only another `init` on
     * the same directory could make the file. */
    if (fstatat(at, to, &status, AT_SYMLINK_NOFOLLOW) == 0) {
        errno = EEXIST;
        return false;
    }
    return errno == ENOENT && renameat(at, from, at, to) == 0;
}

bool new_file_fill(int descriptor, const char *data, size_t size)
{
    while (size > 0) {
        ssize_t written = write(descriptor, data, size);

        if (written < 0 && errno == EINTR)
            continue;
        if (written < 0)
            return false;
        data += written;
        size -= (size_t)written;
    }
    return true;
}

/* Writes NAME.new and renames it. Returns what has failed, or NULL; see errno. */
static const char *write_file(int at, struct owner owner, const char *name, const void *data,
                              size_t size, bool replaces)
{
    char temporary[NAME_MAX + sizeof(".new")];
    bool written;
    int error;
    int file;

    snprintf(temporary, sizeof(temporary), "%s.new", name);
    if (unlinkat(at, temporary, 0) < 0 && errno != ENOENT)
        return "cannot replace the unfinished";
    file = new_file_create(at, owner, temporary);
    if (file < 0)
        return "cannot create";
    /* The umask may have removed rights that the owner needs. */
    written = fchmod(file, 0600) == 0 && new_file_fill(file, data, size) && fsync(file) == 0;
    if (close(file) == 0 && written &&
        (replaces ? renameat(at, temporary, at, name) == 0
                  : new_file_rename(at, temporary, name)) &&
        file_sync_names(at))
        return nullptr;
    error = errno;
    unlinkat(at, temporary, 0);
    errno = error;
    return "cannot write";
}

int new_file_write(int at, const char *path, struct owner owner, const char *name, const void *data,
                   size_t size, struct explanation *explanation)
{
    char file[PATH_MAX + 1 + NAME_MAX];
    const char *failure;

    snprintf(file, sizeof(file), "%s/%s", path, name);
    failure = write_file(at, owner, name, data, size, false);
    return failure ? explain_given(explanation, failure, file,
                                   "check the disk and who may write there, and try again")
                   : GOSSIP_OK;
}

bool new_file_replace(int at, struct owner owner, const char *name, const void *data, size_t size)
{
    return write_file(at, owner, name, data, size, true) == nullptr;
}
