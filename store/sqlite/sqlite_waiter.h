/* How a program does other work while its store waits for the disk. */
#ifndef GOSSIP_STORE_SQLITE_WAITER_H
#define GOSSIP_STORE_SQLITE_WAITER_H

/* Calls sync(file), perhaps in another thread, and returns its result. Meanwhile the store's own
 * thread may read the store, which already shows the commit. It may not write. */
typedef int sqlite_waiter(void *context, int (*sync)(void *file), void *file);

#endif
