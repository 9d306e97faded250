#include "store/base/lock.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "gossip/gossip.h"
#include "store/base/files.h"

/* Size of "%10ld\n". It is fixed, so that a pid overwrites the last one and needs no new space
 * on a full disk. */
constexpr int PID_TEXT_SIZE = 11;

/* Somebody may remove the lock file between our open() and flock(), although nobody should. */
constexpr int ATTEMPTS = 10;

/* The bytes that SQLite locks (https://sqlite.org/fileformat2.html#the_lock_byte_page). Every
 * reader locks the first for a moment, and then the others while it reads. */
constexpr int PENDING_BYTE = 0x40000000;
constexpr int LOCK_BYTES = 512;

/* Says what to change, because the user cannot know about lock files. */
static int failed_to_open(struct explanation *explanation, const char *path)
{
    int number = errno;
    struct explanation advice;
    const char *next = nullptr;

    if (number == EROFS)
        next = "mount its file system for writing, and try again";
    else if (number == EACCES || number == EPERM)
        next = owner_advice(path, &advice, "its directory must be one that this user may write to");
    explanation_set(explanation, "%s: cannot open the lock file: %s%s%s", path, strerror(number),
                    next == nullptr ? "" : "; ", next == nullptr ? "" : next);
    return file_error(number);
}

/* Finds the pid of the process that holds the lock. False if this process cannot see the holder, or
 * if the system does not show locks. written is the pid in the lock file. In another container the
 * holder has another pid there than here. */
static bool find_holder(int descriptor, long written, long *ret_pid)
{
    FILE *locks = fopen("/proc/locks", "re");
    struct stat status;
    char line[256];
    bool is_found = false;

    if (locks == nullptr)
        return false;
    /* A line is, see proc(5): "1: FLOCK ADVISORY WRITE 4711 fe:00:1234 0 EOF". With some file
     * systems its device differs from that of stat(). */
    while (!is_found && fstat(descriptor, &status) == 0 &&
           fgets(line, sizeof(line), locks) != nullptr) {
        unsigned long long inode;
        unsigned major_number;
        unsigned minor_number;
        long pid;

        is_found = sscanf(line, "%*d: FLOCK %*s %*s %ld %x:%x:%llu", &pid, &major_number,
                          &minor_number, &inode) == 4 &&
                   inode == status.st_ino && pid > 0 &&
                   (pid == written || makedev(major_number, minor_number) == status.st_dev);
        if (is_found)
            *ret_pid = pid;
    }
    fclose(locks);
    return is_found;
}

static long read_pid(int descriptor)
{
    char text[PID_TEXT_SIZE + 1] = "";

    return pread(descriptor, text, PID_TEXT_SIZE, 0) > 0 ? strtol(text, nullptr, 10) : 0;
}

bool lock_find_holder(const char *path, long *ret_pid)
{
    int descriptor = open(path, O_RDONLY | O_NONBLOCK | O_NOFOLLOW | O_CLOEXEC);
    bool is_found = descriptor >= 0 && find_holder(descriptor, read_pid(descriptor), ret_pid);

    if (descriptor >= 0)
        close(descriptor);
    return is_found;
}

static int held_by_another(int descriptor, const char *what, struct explanation *explanation)
{
    long written = read_pid(descriptor);
    long pid;

    if (find_holder(descriptor, written, &pid))
        explanation_set(explanation, "%s is in use by process %ld: end that one first", what, pid);
    else if (written > 0)
        explanation_set(
            explanation,
            "%s is in use by another process, perhaps in another container or on another "
            "machine that has the same files (process %ld there): end that one first",
            what, written);
    else
        explanation_set(explanation, "%s is in use by another process: end that one first", what);
    return GOSSIP_ERR_LOCKED;
}

/* Writes our pid into the lock file, for people. A full disk is no error here: the node can still
 * answer others. */
static int write_pid(int descriptor, const char *path, struct explanation *explanation)
{
    char text[32];
    ssize_t size;

    snprintf(text, sizeof(text), "%10ld\n", (long)getpid());
    size = pwrite(descriptor, text, PID_TEXT_SIZE, 0);
    if (size < 0 && file_error(errno) != GOSSIP_ERR_FULL)
        return file_failed(explanation, path, "write to it");
    return GOSSIP_OK;
}

/* Whether path still names the open file. */
static bool is_still(int descriptor, const char *path)
{
    struct stat opened;
    struct stat named;

    return fstat(descriptor, &opened) == 0 && stat(path, &named) == 0 &&
           opened.st_dev == named.st_dev && opened.st_ino == named.st_ino;
}

int lock_acquire(const char *path, const char *what, struct owner owner, int *ret_descriptor,
                 struct explanation *explanation)
{
    int error;

    for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
        int descriptor = owner_open(path, O_RDWR | O_NONBLOCK, owner);

        if (descriptor < 0)
            return failed_to_open(explanation, path);
        if (flock(descriptor, LOCK_EX | LOCK_NB) < 0) {
            if (errno == EWOULDBLOCK)
                error = held_by_another(descriptor, what, explanation);
            else
                error = file_failed(explanation, path, "lock it");
            close(descriptor);
            return error;
        }
        if (is_still(descriptor, path)) {
            error = write_pid(descriptor, path, explanation);
            if (error < 0) {
                close(descriptor);
                return error;
            }
            *ret_descriptor = descriptor;
            return GOSSIP_OK;
        }
        close(descriptor);
    }
    explanation_set(explanation, "%s: somebody keeps removing the lock file: end them first", path);
    return GOSSIP_ERR_LOCKED;
}

/* Exchanges the process's lock on the pending byte for one of the descriptor (an OFD lock). The two
 * kinds exclude each other even in one process. Meanwhile the other bytes keep readers out. */
static int exchange_pending(int descriptor)
{
    struct flock pending = {.l_type = F_UNLCK, .l_start = PENDING_BYTE, .l_len = 1};
    struct flock asked = {.l_type = F_WRLCK, .l_start = PENDING_BYTE, .l_len = 1};
    int result;

    /* Some systems have no OFD locks. SQLite's locks then stay as they are. */
    if (fcntl(descriptor, F_OFD_GETLK, &asked) < 0)
        return errno == EINVAL ? 0 : -1;
    if (fcntl(descriptor, F_SETLK, &pending) < 0)
        return -1;
    pending.l_type = F_WRLCK;
    /* A reader that is being refused holds the byte for a moment. */
    for (int attempt = 0; (result = fcntl(descriptor, F_OFD_SETLK, &pending)) < 0 &&
                          errno == EAGAIN && attempt < ATTEMPTS;
         attempt++)
        poll(nullptr, 0, 10);
    return result;
}

int lock_pin(const char *path, int *ret_descriptor, struct explanation *explanation)
{
    struct flock other = {.l_type = F_WRLCK, .l_start = PENDING_BYTE + 1, .l_len = LOCK_BYTES - 1};
    int descriptor = open(path, O_RDWR | O_CLOEXEC | O_NONBLOCK);
    int error = GOSSIP_OK;

    if (descriptor < 0)
        return file_failed(explanation, path, "open it");
    /* Another thread may have closed the file just now, and let a reader in. */
    if (exchange_pending(descriptor) < 0 || fcntl(descriptor, F_GETLK, &other) < 0)
        error = errno == EAGAIN ? GOSSIP_ERR_LOCKED : file_failed(explanation, path, "lock it");
    else if (other.l_type != F_UNLCK)
        error = GOSSIP_ERR_LOCKED;
    if (error == GOSSIP_ERR_LOCKED)
        explanation_set(explanation, "%s: another process has it open; end that one first", path);
    if (error < 0)
        close(descriptor);
    else
        *ret_descriptor = descriptor;
    return error;
}

void lock_release(int descriptor)
{
    close(descriptor);
}
