/*
 * New private files in a node's directory, such as its keys. at is the directory's descriptor, and
 * path is its name for people. The files get mode 0600, and belong to owner.
 */
#ifndef GOSSIP_STORE_NEW_FILE_H
#define GOSSIP_STORE_NEW_FILE_H

#include "store/base/node_files.h"

/* Creates a file that must not exist. Returns what open() returns. */
int new_file_create(int at, struct owner owner, const char *name);

/* Writes all of data[size] to an open file. On failure returns false, see errno. */
[[nodiscard]] bool new_file_fill(int descriptor, const char *data, size_t size);

/* Renames a file, but never replaces another one. On failure returns false, see errno. */
[[nodiscard]] bool new_file_rename(int at, const char *from, const char *to);

/* Creates a file with data[size], durably: after a crash it is complete or missing. It must not
 * exist yet. Returns an enum gossip_error, and fills explanation. */
[[nodiscard]] int new_file_write(int at, const char *path, struct owner owner, const char *name,
                                 const void *data, size_t size, struct explanation *explanation);

/* The same, but it replaces a file of this name. On failure returns false, see errno. */
[[nodiscard]] bool new_file_replace(int at, struct owner owner, const char *name, const void *data,
                                    size_t size);

#endif
