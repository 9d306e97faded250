#include "store/base/files.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "gossip/base/least.h"
#include "gossip/gossip.h"
#include "store/base/dirname.h"
#include "store/base/lock.h"
#include "store/base/owner.h"

constexpr int ALLOCATED_AT_ONCE = 1 << 20;

int file_error(int number)
{
    switch (number) {
    case ENOENT:
    case ENOTDIR:
        return GOSSIP_ERR_NOT_FOUND;
    case EEXIST:
        return GOSSIP_ERR_EXISTS;
    case EACCES:
    case EPERM:
    case EROFS:
        return GOSSIP_ERR_PERMISSION;
    case ENOSPC:
    case EDQUOT:
    case EMFILE: /* A lack of descriptors passes too, and nothing was changed. */
    case ENFILE:
        return GOSSIP_ERR_FULL;
    case ENOMEM:
        return GOSSIP_ERR_NOMEM;
    }
    return GOSSIP_ERR_IO;
}

int file_failed(struct explanation *explanation, const char *path, const char *doing)
{
    int number = errno;
    struct explanation advice;
    const char *next = "";

    if (number == EACCES || number == EPERM)
        next = owner_advice(path, &advice, "");
    if (number == EMFILE || number == ENFILE)
        next = FILE_NO_DESCRIPTOR;
    explanation_set(explanation, "%s: cannot %s: %s%s%s", path, doing, strerror(number),
                    *next == '\0' ? "" : "; ", next);
    return file_error(number);
}

/* The owner for a new file: the fixed one of a struct file_system_owned, else the owner of the
 * store beside the file. */
static struct owner owner_for(struct file_system *files, const char *path)
{
    return files == file_system_real() ? owner_beside(path)
                                       : ((struct file_system_owned *)files)->owner;
}

static int real_resolve(struct file_system *, const char *path, char **ret_path,
                        struct explanation *explanation)
{
    char *resolved = realpath(path, nullptr);
    int number = errno;

    if (resolved == nullptr) {
        explanation_set(explanation, "%s: cannot be opened: %s", path, strerror(number));
        return file_error(number);
    }
    *ret_path = resolved;
    return GOSSIP_OK;
}

static int real_examine(struct file_system *, const char *path, enum file_kind *ret_kind,
                        uint64_t *ret_size, struct explanation *explanation)
{
    struct stat status;

    if (stat(path, &status) < 0) {
        if (errno != ENOENT && errno != ENOTDIR)
            return file_failed(explanation, path, "look at it");
        *ret_kind = FILE_MISSING;
        *ret_size = 0;
        return GOSSIP_OK;
    }
    *ret_kind = S_ISREG(status.st_mode) ? FILE_REGULAR : FILE_OTHER;
    *ret_size = (uint64_t)status.st_size;
    return GOSSIP_OK;
}

static int real_make(struct file_system *files, const char *path, struct explanation *explanation)
{
    int descriptor = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600);

    if (descriptor < 0)
        return file_failed(explanation, path, "make it");
    owner_give(descriptor, owner_for(files, path));
    close(descriptor); /* Nothing was written, so close() can lose nothing. */
    return GOSSIP_OK;
}

static int real_remove(struct file_system *, const char *path, struct explanation *explanation)
{
    if (unlink(path) < 0 && errno != ENOENT)
        return file_failed(explanation, path, "remove it");
    return GOSSIP_OK;
}

static int real_rename(struct file_system *, const char *from, const char *to,
                       struct explanation *explanation)
{
    if (rename(from, to) < 0)
        return file_failed(explanation, from, "rename it");
    return GOSSIP_OK;
}

bool file_sync_names(int directory)
{
    return fsync(directory) == 0 || errno == EINVAL || errno == EOPNOTSUPP;
}

int file_sync_directory(const char *path, int *descriptor, struct explanation *explanation)
{
    char copy[PATH_MAX + 1];
    const char *directory;

    snprintf(copy, sizeof(copy), "%s", path);
    directory = dirname(copy);
    if (*descriptor < 0)
        *descriptor = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (*descriptor < 0 || !file_sync_names(*descriptor))
        return file_failed(explanation, directory, "make its names durable");
    return GOSSIP_OK;
}

[[nodiscard]] static int real_sync_directory(struct file_system *, const char *path,
                                             struct explanation *explanation)
{
    int descriptor = -1;
    int error = file_sync_directory(path, &descriptor, explanation);

    if (descriptor >= 0)
        close(descriptor);
    return error;
}

static int real_identify(struct file_system *, const char *path, struct file_identity *ret_identity,
                         struct explanation *explanation)
{
    return file_identity_read(path, ret_identity, explanation);
}

static int real_read(struct file_system *, const char *path, uint8_t *buffer, size_t capacity,
                     size_t *ret_size, struct explanation *explanation)
{
    int descriptor = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    size_t size = 0;
    ssize_t count = 0;

    if (descriptor < 0)
        return file_failed(explanation, path, "open it");
    do {
        count = read(descriptor, buffer + size, capacity - size);
        if (count > 0)
            size += (size_t)count;
    } while ((count > 0 && size < capacity) || (count < 0 && errno == EINTR));
    if (count < 0) {
        int error = file_failed(explanation, path, "read it");

        close(descriptor);
        return error;
    }
    close(descriptor);
    *ret_size = size;
    return GOSSIP_OK;
}

static bool write_whole(int descriptor, const uint8_t *bytes, size_t size)
{
    size_t done = 0;

    while (done < size) {
        ssize_t count = pwrite(descriptor, bytes + done, size - done, (off_t)done);

        if (count < 0 && errno == EINTR)
            continue;
        if (count < 0)
            return false;
        done += (size_t)count;
    }
    return true;
}

static int write_file(struct file_system *files, const char *path, int flags, const uint8_t *bytes,
                      size_t size, bool sync, struct explanation *explanation)
{
    int descriptor = owner_open(path, O_WRONLY | flags, owner_for(files, path));
    int error = GOSSIP_OK;

    if (descriptor < 0)
        return file_failed(explanation, path, "open it");
    if (!write_whole(descriptor, bytes, size))
        error = file_failed(explanation, path, "write to it");
    else if (sync && fsync(descriptor) < 0)
        error = file_failed(explanation, path, "make it durable");
    close(descriptor);
    return error;
}

static int real_write(struct file_system *files, const char *path, const uint8_t *bytes,
                      size_t size, struct explanation *explanation)
{
    return write_file(files, path, O_TRUNC, bytes, size, true, explanation);
}

static int real_replace(struct file_system *files, const char *path, const uint8_t *bytes,
                        size_t size, struct explanation *explanation)
{
    char *temporary = file_beside(path, ".new");
    struct explanation ignored;
    int error;

    if (temporary == nullptr)
        return GOSSIP_ERR_NOMEM;
    error = write_file(files, temporary, O_TRUNC, bytes, size, true, explanation);
    if (error == GOSSIP_OK)
        error = real_rename(files, temporary, path, explanation);
    if (error < 0)
        real_remove(files, temporary, &ignored); /* If it stays, the next attempt overwrites it. */
    if (error == GOSSIP_OK)
        error = real_sync_directory(files, path, explanation);
    free(temporary);
    return error;
}

static int real_overwrite(struct file_system *files, const char *path, const uint8_t *bytes,
                          size_t size, struct explanation *explanation)
{
    return write_file(files, path, 0, bytes, size, false, explanation);
}

static int write_zeroes(int descriptor, off_t from, off_t to)
{
    static const uint8_t zeroes[4096];

    while (from < to) {
        ssize_t written = pwrite(descriptor, zeroes, least(to - from, sizeof(zeroes)), from);

        if (written < 0 && errno != EINTR)
            return errno;
        from += written < 0 ? 0 : written;
    }
    return 0;
}

int file_allocate(int descriptor, off_t from, off_t to)
{
    int number = 0;

    /* A signal ends the call on some file systems, and takes all its work back. */
    while (number == 0 && from < to) {
        off_t step = (off_t)least(to - from, ALLOCATED_AT_ONCE);

        number = posix_fallocate(descriptor, from, step);
        from += number == 0 ? step : 0;
        number = number == EINTR ? 0 : number;
    }
    /* Some file systems, such as ext3, lack the call. glibc then writes by itself, but musl does
     * not. */
    return number == EOPNOTSUPP ? write_zeroes(descriptor, from, to) : number;
}

bool file_has_holes(const struct file_system *files, const char *path)
{
    struct stat status;

    return file_system_is_real(files) && stat(path, &status) == 0 &&
           status.st_blocks * 512 < status.st_size;
}

static int real_allocate(struct file_system *files, const char *path, uint64_t size,
                         struct explanation *explanation)
{
    int descriptor = owner_open(path, O_RDWR, owner_for(files, path));
    off_t before = descriptor < 0 ? -1 : lseek(descriptor, 0, SEEK_END);
    int number = before < 0 ? errno : file_allocate(descriptor, before, (off_t)size);

    if (before >= 0 && ftruncate(descriptor, number == 0 ? (off_t)size : before) < 0 && number == 0)
        number = errno;
    if (descriptor >= 0)
        close(descriptor);
    errno = number;
    return number == 0 ? GOSSIP_OK : file_failed(explanation, path, "hold room back in it");
}

static uint64_t real_available(struct file_system *, const char *path)
{
    struct statvfs volume;

    if (statvfs(path, &volume) < 0 || volume.f_blocks == 0)
        return UINT64_MAX;
    return (uint64_t)volume.f_bavail * volume.f_frsize;
}

static int real_lock(struct file_system *files, const char *path, const char *what, int *ret_lock,
                     struct explanation *explanation)
{
    return lock_acquire(path, what, owner_for(files, path), ret_lock, explanation);
}

static void real_unlock(struct file_system *, int lock)
{
    lock_release(lock);
}

static int real_pin(struct file_system *, const char *path, int *ret_lock,
                    struct explanation *explanation)
{
    return lock_pin(path, ret_lock, explanation);
}

static const struct file_system_ops real_ops = {
    .resolve = real_resolve,
    .examine = real_examine,
    .make = real_make,
    .remove = real_remove,
    .rename = real_rename,
    .sync_directory = real_sync_directory,
    .identify = real_identify,
    .read = real_read,
    .write = real_write,
    .replace = real_replace,
    .overwrite = real_overwrite,
    .allocate = real_allocate,
    .available = real_available,
    .lock = real_lock,
    .unlock = real_unlock,
    .pin = real_pin,
};

struct file_system *file_system_real(void)
{
    static struct file_system files = {.ops = &real_ops};

    return &files;
}

struct file_system *file_system_own(struct file_system_owned *files, struct owner owner)
{
    *files = (struct file_system_owned){.base = {.ops = &real_ops}, .owner = owner};
    return &files->base;
}

bool file_system_is_real(const struct file_system *files)
{
    return files->ops == &real_ops;
}

char *file_absolute(const char *path)
{
    char here[PATH_MAX];
    char *whole;

    if (*path == '/' || getcwd(here, sizeof(here)) == nullptr)
        return strdup(path);
    return asprintf(&whole, "%s/%s", here, path) < 0 ? nullptr : whole;
}

char *file_anchor(const struct file_system *files, const char *path)
{
    char *whole;

    if (!file_system_is_real(files))
        return strdup(path);
    whole = realpath(path, nullptr);
    return whole != nullptr ? whole : file_absolute(path);
}

char *file_beside(const char *path, const char *ending)
{
    size_t size = strlen(path) + strlen(ending) + 1;
    char *text = malloc(size);

    if (text != nullptr)
        snprintf(text, size, "%s%s", path, ending);
    return text;
}

int file_access(int directory, const char *name, int mode)
{
    int result = faccessat(directory, name, mode, AT_EACCESS);

    return result < 0 && errno == EPERM ? (int)syscall(SYS_faccessat, directory, name, mode)
                                        : result;
}
