/* Helpers for the tests that work on a store in a temporary directory. */
#ifndef TESTS_FILES_FIXTURE_H
#define TESTS_FILES_FIXTURE_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <signal.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "gossip/directory.h"
#include "gossip/library/service.h"
#include "store/base/files.h"
#include "store/base/lock.h"
#include "store/base/node_files.h"
#include "store/virtual/virtual_disk.h"
#include "tests/support/scratch.h"

constexpr int KIB = 1024;
constexpr int LIMIT = 4096 * KIB;
constexpr int BODY = 16 * KIB;
constexpr int USER = 54025;

static char place[64];
static struct virtual_disk *disk;
static struct gossip_store *store;
static uint64_t saved;   /* Events. */
static int failing_sync; /* Which of the next calls of fsync() fails; 0: none. */

/* NOLINTBEGIN(bugprone-reserved-identifier): the linker chooses these names. */
int __real_fsync(int descriptor);
int __wrap_fsync(int descriptor);
/* NOLINTEND(bugprone-reserved-identifier) */

int __wrap_fsync(int descriptor)
{
    if (failing_sync == 0 || --failing_sync > 0)
        return __real_fsync(descriptor);
    errno = EIO;
    return -1;
}

static inline int remove_one(const char *path, const struct stat *, int, struct FTW *)
{
    return remove(path);
}

static inline int enter(void **)
{
    disk = virtual_disk_create(1);
    store = nullptr;
    saved = 0;
    return !scratch_directory("guards", place, sizeof(place)) || chdir(place) < 0;
}

static inline int leave(void **)
{
    gossip_store_close(store);
    virtual_disk_destroy(disk);
    return chdir("/") < 0 || nftw(place, remove_one, 8, FTW_DEPTH | FTW_PHYS) < 0;
}

static inline int save_event(size_t size)
{
    static const uint8_t body[32 * BODY];
    struct gossip_record record = {
        .kind = GOSSIP_RECORD_EVENT,
        .as.event = {.delivery = saved + 1, .seq = saved + 1, .body = body, .body_size = size}};
    int error = store->ops->save(store, &record, 1);

    saved += error == GOSSIP_OK;
    return error;
}

static inline int count_entry(void *context, const struct gossip_entry *)
{
    ++*(unsigned *)context;
    return 0;
}

static inline uint64_t size_of(const char *path)
{
    struct stat status;

    assert_int_equal(stat(path, &status), 0);
    return (uint64_t)status.st_size;
}

/* Returns the limit before. cmocka cannot print to a file while the limit is low. */
static inline rlim_t limit_files(rlim_t bytes)
{
    struct rlimit limit;
    rlim_t before;

    signal(SIGXFSZ, SIG_IGN);
    getrlimit(RLIMIT_FSIZE, &limit);
    before = limit.rlim_cur;
    limit.rlim_cur = bytes;
    setrlimit(RLIMIT_FSIZE, &limit);
    return before;
}

#endif
