/*
 * The identity of a file, which no copy of it has, and of this machine.
 */
#ifndef GOSSIP_STORE_FILE_IDENTITY_H
#define GOSSIP_STORE_FILE_IDENTITY_H

#include "gossip/base/explanation.h"

#include <stdint.h>

/* The device number is left out, because it may change with the next boot. */
struct file_identity {
    uint64_t inode;
    int64_t birth_ns;       /* Birth time since 1970; 0: unknown. */
    char machine[64];       /* The machine's id; empty if it has none, as in many containers. */
    char first_machine[64]; /* The id in the first version, which fell back to the host name. */
};

/* Identifies a real file without opening it, because the file may be SQLite's. NOT_FOUND,
 * PERMISSION, IO. */
int file_identity_read(const char *path, struct file_identity *ret_identity,
                       struct explanation *explanation);

/* Tells one file from all others, as long as it is open. */
struct file_number {
    uint64_t inode;
    uint64_t device;
    uint64_t size; /* When the number was read. It is no part of the number. */
};

/* Looks a name up in an open directory, and follows no link. Returns false with errno. Unlike
 * stat(), it does not make Linux write the file's inode at the next sync. */
bool file_number_read(int directory, const char *name, struct file_number *ret_number);

static inline bool file_number_is(struct file_number a, struct file_number b)
{
    return a.inode == b.inode && a.device == b.device;
}

#endif
