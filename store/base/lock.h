/*
 * Lock files: one process at a time may use a store. The lock is flock() on a file of its own,
 * which holds only the pid of the last holder. The lock file is never removed: another process may
 * just have opened it, and would then hold a lock that nobody else sees.
 *
 * Other programs that use SQLite do not know that file. lock_pin() keeps them out.
 */
#ifndef GOSSIP_STORE_LOCK_H
#define GOSSIP_STORE_LOCK_H

#include "gossip/base/explanation.h"
#include "store/base/owner.h"

/* Takes the lock, or fails at once. owner gets the lock file if it is new. *ret_descriptor holds
 * the lock until lock_release(). LOCKED (explanation names what is locked and who holds it),
 * NOT_FOUND (no such directory), PERMISSION, FULL, IO. */
int lock_acquire(const char *path, const char *what, struct owner owner, int *ret_descriptor,
                 struct explanation *explanation);

/* Keeps other users of SQLite out of the database at path, whatever this process does to the file.
 * SQLite's own locks vanish when the process closes any descriptor of the file, as a program does
 * that copies its data directory. This process must hold SQLite's exclusive lock. Call
 * lock_release() only after the connection is closed. LOCKED, NOT_FOUND, PERMISSION, IO. */
int lock_pin(const char *path, int *ret_descriptor, struct explanation *explanation);

/* Releases a lock of either kind. */
void lock_release(int descriptor);

/* Finds the process that has the lock at path, without touching the lock. False if none is seen. */
bool lock_find_holder(const char *path, long *ret_pid);

#endif
