/*
 * SQLite's own file system and memory, with a layer between that fails when a test says so.
 */
#ifndef TESTS_SQLITE_SHIM_H
#define TESTS_SQLITE_SHIM_H

#include <sqlite3.h>

enum operation {
    WRITE = 1,
    SYNC = 2,
    TRUNCATE = 4,
    REMOVE = 8,
    READ = 16,
    DATABASE_WRITE = 32, /* Of the database itself, as in a checkpoint; WRITE is of any other. */
    DATABASE_SYNC = 64,
    CHANGES = WRITE | SYNC | TRUNCATE | REMOVE | DATABASE_WRITE | DATABASE_SYNC,
};

extern struct shim_disk {
    sqlite3_vfs *real;
    unsigned operations; /* Which are counted. */
    unsigned count;
    unsigned fail_at; /* The first that fails; 0: none does. */
    unsigned failures;
    int code;
    int system_error; /* What errno says then; 0: as it is. */
    bool sticky;      /* All that follow fail, too. */
    bool kill;        /* It does not fail, the process dies ... */
    bool torn;        /* ... and a write has been done by half. */
} disk;

extern struct shim_memory {
    sqlite3_mem_methods real;
    unsigned count;
    unsigned fail_at; /* 0: none. */
    bool sticky;
    int size; /* Only allocations of this size; 0: any. */
    unsigned failures;
} memory;

void arm(unsigned operations, unsigned fail_at, int code);
void disarm(void);
void limit_memory(unsigned fail_at, bool sticky);

/* Must come before the first use of SQLite. */
void install_faults(void);

#endif
