/*
 * The file store, for observers: nodes that keep, publish and serve no events. It has two files,
 * both of mode 0600:
 *
 *     clock.json          the clock: {"n1":42,"n2":15} (file_clock.h)
 *     clock.json.state    all records, the clock's authors included, and a check (file_state.h)
 *
 * and a lock, clock.json.lock. A save writes and syncs both files under temporary names. Then it
 * renames the state, which is the commit, and then the clock. The state holds the hash of its clock
 * and of the clock before. So after a crash between the two renames, the next open writes the
 * missing clock. Any other pair of files is DAMAGED.
 *
 * A save costs up to two syncs of a file and two of the directory, and writes all that the store
 * holds.
 */
#ifndef GOSSIP_STORE_FILE_H
#define GOSSIP_STORE_FILE_H

#include "gossip/store.h"
#include "store/base/files.h"

/* Like gossip_file_open(), for a path in files. files must outlive the store. */
int file_store_open(struct file_system *files, const char *path, enum gossip_file_mode mode,
                    char *ret_explanation, size_t size, struct gossip_store **ret_store);

/* Whether a file store, or what is left of one, is at path: its state file exists. PERMISSION, IO,
 * NOMEM. */
int file_store_is_at(struct file_system *files, const char *path, bool *ret_is,
                     struct explanation *explanation);

/* Like gossip_store_remove(), for a path in files where file_store_is_at() finds a store. */
int file_store_remove(struct file_system *files, const char *path, char *ret_explanation,
                      size_t size);

#endif
