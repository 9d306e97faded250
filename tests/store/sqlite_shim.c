#include "tests/store/sqlite_shim.h"

#include <errno.h>
#include <setjmp.h>
#include <signal.h>
#include <sqlite3.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <unistd.h>
#include <cmocka.h>

struct shim_disk disk;
struct shim_memory memory;

struct shim_file {
    sqlite3_file base;
    sqlite3_file *real;
    bool is_database;
};

void arm(unsigned operations, unsigned fail_at, int code)
{
    disk.operations = operations;
    disk.count = 0;
    disk.fail_at = fail_at;
    disk.failures = 0;
    disk.code = code;
    disk.system_error = 0;
    disk.sticky = false;
    disk.kill = false;
    disk.torn = false;
}

void disarm(void)
{
    arm(0, 0, SQLITE_OK);
}

static bool strikes(enum operation operation)
{
    if ((disk.operations & operation) == 0)
        return false;
    disk.count++;
    if (disk.fail_at == 0 || disk.count < disk.fail_at ||
        (disk.count > disk.fail_at && !disk.sticky))
        return false;
    disk.failures++;
    if (disk.system_error != 0)
        errno = disk.system_error;
    return true;
}

static int strike(enum operation operation)
{
    if (!strikes(operation))
        return SQLITE_OK;
    if (disk.kill)
        kill(getpid(), SIGKILL);
    return disk.code;
}

static sqlite3_file *real_of(sqlite3_file *file)
{
    return ((struct shim_file *)file)->real;
}

static int shim_close(sqlite3_file *file)
{
    return real_of(file)->pMethods->xClose(real_of(file));
}

static int shim_read(sqlite3_file *file, void *data, int size, sqlite3_int64 offset)
{
    int code = strike(READ);

    return code != SQLITE_OK ? code
                             : real_of(file)->pMethods->xRead(real_of(file), data, size, offset);
}

static int shim_write(sqlite3_file *file, const void *data, int size, sqlite3_int64 offset)
{
    if (strikes(((struct shim_file *)file)->is_database ? DATABASE_WRITE : WRITE)) {
        if (!disk.kill)
            return disk.code;
        if (disk.torn)
            real_of(file)->pMethods->xWrite(real_of(file), data, size / 2, offset);
        kill(getpid(), SIGKILL);
    }
    return real_of(file)->pMethods->xWrite(real_of(file), data, size, offset);
}

static int shim_truncate(sqlite3_file *file, sqlite3_int64 size)
{
    int code = strike(TRUNCATE);

    return code != SQLITE_OK ? code : real_of(file)->pMethods->xTruncate(real_of(file), size);
}

static int shim_sync(sqlite3_file *file, int flags)
{
    int code = strike(((struct shim_file *)file)->is_database ? DATABASE_SYNC : SYNC);

    return code != SQLITE_OK ? code : real_of(file)->pMethods->xSync(real_of(file), flags);
}

static int shim_size(sqlite3_file *file, sqlite3_int64 *ret_size)
{
    return real_of(file)->pMethods->xFileSize(real_of(file), ret_size);
}

static int shim_lock(sqlite3_file *file, int level)
{
    return real_of(file)->pMethods->xLock(real_of(file), level);
}

static int shim_unlock(sqlite3_file *file, int level)
{
    return real_of(file)->pMethods->xUnlock(real_of(file), level);
}

static int shim_check_lock(sqlite3_file *file, int *ret_reserved)
{
    return real_of(file)->pMethods->xCheckReservedLock(real_of(file), ret_reserved);
}

static int shim_control(sqlite3_file *file, int operation, void *argument)
{
    if (operation == SQLITE_FCNTL_LAST_ERRNO && disk.failures > 0) {
        *(int *)argument = disk.system_error != 0 ? disk.system_error : EIO;
        return SQLITE_OK;
    }
    return real_of(file)->pMethods->xFileControl(real_of(file), operation, argument);
}

static int shim_sector(sqlite3_file *file)
{
    return real_of(file)->pMethods->xSectorSize(real_of(file));
}

static int shim_characteristics(sqlite3_file *file)
{
    return real_of(file)->pMethods->xDeviceCharacteristics(real_of(file));
}

/* Version 1: no shared memory. So it shows, too, that the store is exclusive before it has a WAL.
 */
static const sqlite3_io_methods shim_methods = {
    .iVersion = 1,
    .xClose = shim_close,
    .xRead = shim_read,
    .xWrite = shim_write,
    .xTruncate = shim_truncate,
    .xSync = shim_sync,
    .xFileSize = shim_size,
    .xLock = shim_lock,
    .xUnlock = shim_unlock,
    .xCheckReservedLock = shim_check_lock,
    .xFileControl = shim_control,
    .xSectorSize = shim_sector,
    .xDeviceCharacteristics = shim_characteristics,
};

static int shim_open(sqlite3_vfs *, sqlite3_filename name, sqlite3_file *file, int flags,
                     int *ret_flags)
{
    struct shim_file *shim = (struct shim_file *)file;
    int code;

    shim->base.pMethods = nullptr;
    shim->real = (sqlite3_file *)(shim + 1);
    shim->is_database = (flags & SQLITE_OPEN_MAIN_DB) != 0;
    code = disk.real->xOpen(disk.real, name, shim->real, flags, ret_flags);
    if (code == SQLITE_OK)
        shim->base.pMethods = &shim_methods;
    return code;
}

static int shim_delete(sqlite3_vfs *, const char *name, int sync)
{
    int code = strike(REMOVE);

    return code != SQLITE_OK ? code : disk.real->xDelete(disk.real, name, sync);
}

static bool memory_fails(int size)
{
    if (memory.size != 0 && size != memory.size)
        return false;
    memory.count++;
    if (memory.fail_at == 0 || memory.count < memory.fail_at ||
        (memory.count > memory.fail_at && !memory.sticky))
        return false;
    memory.failures++;
    return true;
}

static void *shim_malloc(int size)
{
    return memory_fails(size) ? nullptr : memory.real.xMalloc(size);
}

static void *shim_realloc(void *old, int size)
{
    return memory_fails(size) ? nullptr : memory.real.xRealloc(old, size);
}

void limit_memory(unsigned fail_at, bool sticky)
{
    memory.count = 0;
    memory.fail_at = fail_at;
    memory.sticky = sticky;
    memory.size = 0;
    memory.failures = 0;
}

void install_faults(void)
{
    static sqlite3_vfs shim;
    static sqlite3_mem_methods methods;

    assert_int_equal(sqlite3_config(SQLITE_CONFIG_GETMALLOC, &memory.real), SQLITE_OK);
    methods = memory.real;
    methods.xMalloc = shim_malloc;
    methods.xRealloc = shim_realloc;
    assert_int_equal(sqlite3_config(SQLITE_CONFIG_MALLOC, &methods), SQLITE_OK);
    assert_int_equal(sqlite3_config(SQLITE_CONFIG_LOOKASIDE, 0, 0), SQLITE_OK);
    assert_int_equal(sqlite3_initialize(), SQLITE_OK);
    disk.real = sqlite3_vfs_find(nullptr);
    shim = *disk.real;
    shim.zName = "shim";
    shim.szOsFile = (int)sizeof(struct shim_file) + disk.real->szOsFile;
    shim.xOpen = shim_open;
    shim.xDelete = shim_delete;
    assert_int_equal(sqlite3_vfs_register(&shim, 1), SQLITE_OK);
}
