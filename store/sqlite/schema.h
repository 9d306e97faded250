/*
 * The tables of a store's database, as SQL that people can read with the sqlite3 shell.
 */
#ifndef GOSSIP_STORE_SCHEMA_H
#define GOSSIP_STORE_SCHEMA_H

#include <stddef.h>

constexpr int SCHEMA_APPLICATION_ID = 0x67737031; /* "gsp1", in the header of each of our files. */
constexpr int SCHEMA_VERSION = 6;                 /* user_version: the version of the tables. */

/* A commit writes whole pages, usually three. 8192 takes as much disk space for an event. */
constexpr int SCHEMA_PAGE_SIZE = 4096;

struct schema_object {
    const char *type; /* As in sqlite_schema. */
    const char *name;
    const char *sql; /* SQLite keeps it byte for byte, so a file can be compared with it. */
};

extern const struct schema_object schema_objects[];
extern const size_t schema_object_count;

#endif
