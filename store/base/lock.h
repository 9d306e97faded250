/*
 * Lock files: one process at a time may use a store. The lock is flock() on a file of its own,
 * which holds only the pid of the last holder. The database file cannot serve as lock: when a
 * process opens and closes it outside SQLite, SQLite's locks on it vanish. The lock file is never
 * removed: another process may just have opened it, and would then hold a lock that nobody else
 * sees.
 */
#ifndef GOSSIP_STORE_LOCK_H
#define GOSSIP_STORE_LOCK_H

#include "store/base/explanation.h"
#include "store/base/owner.h"

/* Takes the lock, or fails at once. owner gets the lock file if it is new. *ret_descriptor holds
 * the lock until lock_release(). LOCKED (explanation names what is locked and who holds it),
 * NOT_FOUND (no such directory), PERMISSION, FULL, IO. */
int lock_acquire(const char *path, const char *what, struct owner owner, int *ret_descriptor,
                 struct explanation *explanation);

/* Releases the lock. */
void lock_release(int descriptor);

/* Finds the process that has the lock at path, without touching the lock. False if none is seen. */
bool lock_find_holder(const char *path, long *ret_pid);

#endif
