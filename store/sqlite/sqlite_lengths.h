/*
 * Notices that somebody has emptied or shortened the files of an open database.
 *
 * SQLite keeps the index of its log in memory. After a truncation it writes on behind a hole, which
 * the next start takes for the end of the log, and a checkpoint would copy that hole into the
 * database. The checks read single bytes: after an fstat(), the next sync of the log takes longer.
 */
#ifndef GOSSIP_STORE_SQLITE_LENGTHS_H
#define GOSSIP_STORE_SQLITE_LENGTHS_H

#include <stdint.h>

struct sqlite3;

/* All zero: nothing is watched. */
struct sqlite_lengths {
    struct sqlite3 *db;
    uint64_t database; /* The least size that each file must have. */
    uint64_t log;
    bool has_header;     /* This connection has committed to the log, so that has a header. */
    bool is_copied;      /* The database has all that the log has. */
    uint64_t last_frame; /* Where the last frame of the last commit begins, */
    uint64_t seam; /* and that of the commit before it; 0: the log's header is in that place. */
    enum { LENGTHS_WHOLE, LENGTHS_SHORT_LOG, LENGTHS_SHORT_DATABASE } state; /* A loss is final. */
};

/* has_log: the database had a log when it was opened. Otherwise SQLite may hand out its rollback
 * journal in that place. */
void sqlite_lengths_start(struct sqlite_lengths *lengths, struct sqlite3 *db, bool has_log);

/* After each commit, with the frames that the log has now. */
void sqlite_lengths_note_commit(struct sqlite_lengths *lengths, uint64_t frames,
                                uint64_t page_size);

/* After each checkpoint, also one that has failed: it may have shortened both files. */
void sqlite_lengths_note_checkpoint(struct sqlite_lengths *lengths, bool is_copied);

enum lengths_check {
    CHECK_LOG = 1,  /* Its header and its size. */
    CHECK_SEAM = 2, /* That the last commit was not written behind a hole. */
    CHECK_DATABASE = 4,
    CHECK_ALL = 7,
};

/* Returns whether the state is still WHOLE. A read that fails says nothing about a length. */
bool sqlite_lengths_check(struct sqlite_lengths *lengths, enum lengths_check check);

#endif
