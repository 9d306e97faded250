#include "store/base/file_identity.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "gossip/gossip.h"
#include "store/base/files.h"

#ifndef STATX_BTIME /* musl has statx() only from 1.2.5 on. The layout is that of statx(2). */
#include <sys/syscall.h>

constexpr int STATX_INO = 0x100;
constexpr int STATX_SIZE = 0x200;
constexpr int STATX_BTIME = 0x800;

struct statx {
    uint32_t stx_mask;
    uint32_t before_ino[7];
    uint64_t stx_ino;
    uint64_t stx_size;
    uint64_t before_btime[4];
    struct {
        int64_t tv_sec;
        uint32_t tv_nsec;
    } stx_btime;
    uint64_t before_device[5];
    uint32_t stx_dev_major;
    uint32_t stx_dev_minor;
    uint64_t rest[14];
};

static int statx(int at, const char *path, int flags, unsigned mask, struct statx *ret_status)
{
    return (int)syscall(SYS_statx, at, path, flags, mask, ret_status);
}
#endif

/* A host name is no id: it changes when a container is made again on the same files. */
static bool identify_machine(struct file_identity *identity)
{
    char id[sizeof(identity->machine)];
    int descriptor = open("/etc/machine-id", O_RDONLY | O_CLOEXEC);
    ssize_t count = descriptor < 0 ? -1 : read(descriptor, id, sizeof(id) - 1);

    if (descriptor >= 0)
        close(descriptor);
    else if (errno == EMFILE || errno == ENFILE) /* The machine must not seem to have changed. */
        return false;
    if (count <= 0) {
        if (gethostname(identity->first_machine, sizeof(identity->first_machine)) < 0)
            identity->first_machine[0] = '\0';
        identity->first_machine[sizeof(identity->first_machine) - 1] = '\0';
        return true;
    }
    id[count] = '\0';
    id[strcspn(id, "\n")] = '\0';
    memcpy(identity->first_machine, id, sizeof(id));
    /* An image that gets its id at the first start has this text instead: machine-id(5). */
    if (strcmp(id, "uninitialized") != 0)
        memcpy(identity->machine, id, sizeof(id));
    return true;
}

int file_identity_read(const char *path, struct file_identity *ret_identity,
                       struct explanation *explanation)
{
    struct file_identity identity = {};
    struct statx status;
    struct stat old_status;

    if (statx(AT_FDCWD, path, 0, STATX_INO | STATX_BTIME, &status) == 0) {
        identity.inode = status.stx_ino;
        if (status.stx_mask & STATX_BTIME)
            identity.birth_ns = status.stx_btime.tv_sec * 1000000000 + status.stx_btime.tv_nsec;
    } else if ((errno == EPERM || errno == ENOSYS) && stat(path, &old_status) == 0) {
        /* Container runtimes older than statx() refuse it but allow stat(). */
        identity.inode = old_status.st_ino;
    } else {
        return file_failed(explanation, path, "look at it");
    }
    if (!identify_machine(&identity))
        return file_failed(explanation, "/etc/machine-id", "open it");
    *ret_identity = identity;
    return GOSSIP_OK;
}

bool file_number_read(int directory, const char *name, struct file_number *ret_number)
{
    struct statx status;
    struct stat old_status;

    if (statx(directory, name, AT_SYMLINK_NOFOLLOW, STATX_INO | STATX_SIZE, &status) == 0)
        *ret_number = (struct file_number){
            status.stx_ino, makedev(status.stx_dev_major, status.stx_dev_minor), status.stx_size};
    else if ((errno == EPERM || errno == ENOSYS) &&
             fstatat(directory, name, &old_status, AT_SYMLINK_NOFOLLOW) == 0)
        *ret_number = (struct file_number){old_status.st_ino, old_status.st_dev,
                                           (uint64_t)old_status.st_size};
    else
        return false;
    return true;
}
