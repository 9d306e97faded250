/*
 * The room of a store: its reserve, its limit, and giving free pages back. docs/stores.md, "Room".
 *
 * A commit goes to the log, and the database grows only at the next checkpoint. Without room for
 * that, the log could never be emptied. So the file PATH.reserve always holds that room, and some
 * more for the saves that make room.
 */
#ifndef GOSSIP_STORE_SQLITE_ROOM_H
#define GOSSIP_STORE_SQLITE_ROOM_H

#include "store/sqlite/sqlite_database.h"

/* Set database and reserve_path, and leave the rest zero. */
struct sqlite_room {
    struct sqlite_database *database;
    char *reserve_path;
    bool is_held; /* sqlite_room_limit() was called. */
    uint64_t limit;
    enum gossip_need need;
    bool was_limited;
    uint64_t headroom;    /* Writes leave so much in the log, in free pages or in the reserve, */
    bool is_lent;         /* except after sqlite_room_lend(), until that room is back. */
    uint64_t reserve;     /* The size of its file. */
    uint64_t used_before; /* Of the save that has begun, unless its need is WRITE. */
    uint64_t log_after;   /* The least size of the log after that save. */
    struct sqlite3_stmt *counts[2];
};

/* Call this before the connection is closed. */
void sqlite_room_clear(struct sqlite_room *room);

/* As in struct gossip_table_ops. */
int sqlite_room_measure(struct sqlite_room *room, struct gossip_usage *ret_usage);
void sqlite_room_limit(struct sqlite_room *room, uint64_t bytes);
int sqlite_room_shrink(struct sqlite_room *room);

/* Call the first before the transaction of a save, and the second right before it is committed.
 * FULL: roll back. DAMAGED, IO, NOMEM. */
int sqlite_room_begin(struct sqlite_room *room, const struct gossip_commit *commit);
int sqlite_room_admit(struct sqlite_room *room);

/* Call this after the commit. As sqlite_database_checkpoint(). */
int sqlite_room_end(struct sqlite_room *room, bool is_scattered);

/* After FULL: gives the reserve up and empties the log, for another try. If that fails too,
 * sqlite_room_regain() takes back as much as it can, before others take it. */
int sqlite_room_release(struct sqlite_room *room);
void sqlite_room_regain(struct sqlite_room *room);

/* After that try has failed too, without a limit: gives the log's room to the events of peers. Two
 * full nodes can prune only when each has taken some of the other's. Returns 1 if the save may
 * be tried again, and FULL if the node has yet to stop its own writes. */
int sqlite_room_lend(struct sqlite_room *room);

/* Writes the whole database anew, in one transaction, so that it can shrink from then on. Needs
 * room for its contents twice. */
int sqlite_room_compact(struct sqlite_room *room);

/* Frees the reserve, and leaves the log as it is. IO. */
int sqlite_room_free_reserve(struct sqlite_room *room);

#endif
