/*
 * Stores: where the records of a node outlive the process.
 *
 * A store is a table of functions and the implementation behind it. Calls never overlap. Arguments
 * are lent for the call; what a visit shows is lent for that visit. The built-in stores are SQLite,
 * memory and file; tests/store/store_contract.c tests any other. docs/stores.md tells what each is
 * for, how to write your own, and what wraps them.
 */
#ifndef GOSSIP_STORE_H
#define GOSSIP_STORE_H

#include "gossip/limits.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/* A store: defined below. */
struct gossip_store;

/* An address and port. IPv4 as ::ffff:a.b.c.d. An address in fe80::/64 has the number of its
 * interface in ip[4] to ip[7], the highest byte first. */
struct gossip_address {
    uint8_t ip[16];
    uint16_t port; /* In host order; 0 is no address. */
};

/* What a store keeps. */
enum gossip_record_kind {
    GOSSIP_RECORD_META,    /* A named value. Key: name. */
    GOSSIP_RECORD_AUTHOR,  /* An author with its clock. Key: number. */
    GOSSIP_RECORD_MENTION, /* The author that another has named as its index-th. Key: (author,
                              index). */
    GOSSIP_RECORD_EVENT,   /* An event. Key: delivery; (author, seq) is unique too. */
    GOSSIP_RECORD_SIGNED,  /* A certificate, proof or eviction, as it was signed. Key: id. */
    GOSSIP_RECORD_PEER,    /* Where a node was last reached. Key: key. */
};

/* A named value. */
struct gossip_meta_record {
    const char *name;
    const uint8_t *bytes; /* NULL: the value is number. */
    size_t size;
    uint64_t number; /* At most 2^63 - 1. */
};

/* An author, with its entry in the clock. */
struct gossip_author_record {
    uint32_t number; /* Local; 0, 1, 2 ... in the order in which authors became known here. */
    uint8_t id[GOSSIP_ID_SIZE];
    uint8_t key[GOSSIP_KEY_SIZE];
    uint8_t epoch[GOSSIP_EPOCH_SIZE];
    uint64_t have;                           /* Clock entry: the last seq stored and delivered. */
    uint64_t floor;                          /* Events up to here are no longer held; 0: all are. */
    uint64_t cut;                            /* From this seq on nothing counts; 0: no cut. */
    uint8_t head_hash[GOSSIP_HASH_SIZE];     /* Of event have; zero for none. */
    uint64_t mentions;                       /* How many authors it has named. */
    uint8_t mentions_hash[GOSSIP_HASH_SIZE]; /* Running hash over these authors. */
    uint64_t unsealed_size;                  /* Bytes of bodies since its last required seal. */
};

/* An author has named another. */
struct gossip_mention_record {
    uint32_t author;
    uint64_t index; /* 1, 2, 3 ... */
    uint32_t mentioned;
};

/* An event. */
struct gossip_event_record {
    uint64_t delivery; /* 1, 2, 3 ... in the order in which this node delivered. */
    uint32_t author;
    uint64_t seq;
    uint8_t hash[GOSSIP_HASH_SIZE];
    const uint8_t *body; /* What was signed, byte for byte. */
    size_t body_size;
    const uint8_t *seal;    /* GOSSIP_SIGNATURE_SIZE bytes, or NULL if none is known. */
    const uint8_t *context; /* At checkpoints its full context, encoded; else NULL. Local. */
    size_t context_size;
    const uint8_t *once; /* GOSSIP_ONCE_HASH_SIZE bytes by which find_once() finds the event, or
                            NULL. Set in its first save; need not be shown. Local. */
    bool is_damaged; /* Only when shown: the store can tell that the event is not as it was saved.
                        The node neither shows nor sends it, and gossip_verify() names it. A store
                        that cannot tell says false. */
};

/* A record that proves itself. */
struct gossip_signed_record {
    uint8_t type;                 /* enum gossip_signed_type */
    uint8_t id[GOSSIP_HASH_SIZE]; /* The hash of its bytes. */
    const uint8_t *bytes; /* As signed, byte for byte. NULL in a save: the record is removed. */
    size_t size;
};

/* Where a node was last reached. */
struct gossip_peer_record {
    uint8_t key[GOSSIP_KEY_SIZE];
    struct gossip_address address;
};

/* A record. */
struct gossip_record {
    enum gossip_record_kind kind;
    union {
        struct gossip_meta_record meta;
        struct gossip_author_record author;
        struct gossip_mention_record mention;
        struct gossip_event_record event;
        struct gossip_signed_record signed_record;
        struct gossip_peer_record peer;
    } as;
};

/* What a node keeps beside its store, so that it notices when the store was set back. Never part of
 * a backup. The node writes it before it saves events past the mark or of a new epoch. */
struct gossip_side {
    uint8_t epoch[GOSSIP_EPOCH_SIZE]; /* Under which the node writes. */
    uint64_t mark;                    /* No own event past this seq is saved yet. */
    uint64_t boot;                    /* The start of the node that has written this. */
};

/* The event that the program is handling, so that an event which ends the process again and again
 * can be found. It survives a kill, and need not survive a power loss. */
struct gossip_marker {
    uint8_t hash[GOSSIP_HASH_SIZE]; /* Hash of the event; zero: none. */
    uint32_t crashes;               /* How often the process has ended over it. */
};

/* What a store can do. The functions of a missing ability are NULL. */
enum gossip_store_ability {
    GOSSIP_STORE_EVENTS = 1,  /* It keeps events: read, follow, has. Else it keeps only clocks, for
                                 observers, which hold, publish and serve no events. */
    GOSSIP_STORE_DURABLE = 2, /* What it has saved outlives the process and a power loss. */
    GOSSIP_STORE_SIDE = 4,    /* read_side and write_side. */
    GOSSIP_STORE_MARKER = 8,  /* read_marker and write_marker. */
    GOSSIP_STORE_IDENTITY = 16, /* fingerprint. */
    GOSSIP_STORE_BACKUP = 32,   /* backup_begin and what follows. */
    GOSSIP_STORE_ONCE = 64,     /* find_once. Else nothing can be published once. */
};

/* Called once for each record. A result other than 0 ends the call, which returns it. */
typedef int gossip_record_visit(void *context, const struct gossip_record *record);

/*
 * What every function here may return, beside what its comment names:
 *   GOSSIP_ERR_IO       a read or write failed; after a write the outcome is unknown
 *   GOSSIP_ERR_DAMAGED  what is stored contradicts itself; files are left untouched
 *   GOSSIP_ERR_NOMEM    nothing has changed
 *   GOSSIP_ERR_CHILD    another process has opened the store, and forked; nothing has changed
 * After IO or DAMAGED every later save fails. A visit calls no function of the store it visits.
 */
struct gossip_store_ops {
    unsigned abilities; /* Of enum gossip_store_ability. */

    /* Shows every meta, author (ascending by number), mention (ascending by author and index),
     * signed and peer record once, in this order of kinds; never events. */
    int (*load)(struct gossip_store *store, gossip_record_visit *visit, void *context);

    /* Makes all records durable before it returns, or none. A record replaces the one with the same
     * key. An event is never replaced: a stored event can only get its seal, or be saved again
     * unchanged. Saved again without its seal, it keeps the seal. Everything else is EXISTS, also
     * if the dot or the delivery number belongs to another event. INVALID: a new event whose
     * delivery number is not past the last one stored; a number past 2^63 - 1; a seq, delivery or
     * index of 0; a meta record without a name; any event, if the store keeps none. FULL: no room.
     * LOCKED: a store that others share is busy. After FULL and LOCKED nothing has changed and the
     * store is usable. */
    int (*save)(struct gossip_store *store, const struct gossip_record *records, size_t count);

    /* Shows the events of author from seq first to seq last, both included, ascending, as far as
     * they are held. */
    int (*read)(struct gossip_store *store, uint32_t author, uint64_t first, uint64_t last,
                gossip_record_visit *visit, void *context);

    /* Shows events in delivery order, from the first with a delivery number greater than after. */
    int (*follow)(struct gossip_store *store, uint64_t after, gossip_record_visit *visit,
                  void *context);

    /* Whether the event (author, seq) is held: 1 or 0. */
    int (*has)(struct gossip_store *store, uint32_t author, uint64_t seq);

    /* Shows the events that were first saved with this once, in delivery order. */
    int (*find_once)(struct gossip_store *store, const uint8_t once[GOSSIP_ONCE_HASH_SIZE],
                     gossip_record_visit *visit, void *context);

    /* Identifies the place where records are kept, and this machine: for a file, a hash of its
     * inode, its birth time and the machine's id. Any copy has another fingerprint. It stays the
     * same as long as nothing was copied, moved to another file system or restored. */
    int (*fingerprint)(struct gossip_store *store, uint8_t ret_fingerprint[GOSSIP_HASH_SIZE]);

    /* Reads the side file. NOT_FOUND: there is none. DAMAGED: it cannot be trusted; saves still
     * work, unlike after other damage. */
    int (*read_side)(struct gossip_store *store, struct gossip_side *ret_side);

    /* Replaces the side file durably. FULL. */
    int (*write_side)(struct gossip_store *store, const struct gossip_side *side);

    /* Reads the marker. A missing or damaged one counts as none. */
    int (*read_marker)(struct gossip_store *store, struct gossip_marker *ret_marker);

    /* Replaces the marker. Must be cheap: it is called for every event that a program gets.
     * FULL. */
    int (*write_marker)(struct gossip_store *store, const struct gossip_marker *marker);

    /* Begins to copy all that is stored to a new store in the file path, in small steps between
     * saves; at most one backup at a time. The copy has the meta record "backup", number 1, which
     * tells the node that opens it what it is. EXISTS, LOCKED (another backup is being written
     * there), NOT_FOUND (no such directory), PERMISSION, FULL. */
    int (*backup_begin)(struct gossip_store *store, const char *path);

    /* Copies some more. Returns 1 when the copy is whole, durable and closed, 0 while there is
     * more. An error ends the backup and removes its files; the store itself does not change. FULL,
     * EXISTS, DAMAGED (the store seems to be: a backup never copies damaged records as if they were
     * valid). */
    int (*backup_step)(struct gossip_store *store);

    /* Ends the backup early and removes its files. Without a backup it does nothing. */
    void (*backup_end)(struct gossip_store *store);

    /* Explains the last failure to a person: one line, never NULL, lent until the next call. */
    const char *(*explain)(struct gossip_store *store);

    /* Frees store. Saved records stay. NULL is not allowed. */
    void (*close)(struct gossip_store *store);
};

/* An implementation embeds this as its first member. */
struct gossip_store {
    const struct gossip_store_ops *ops;
};

/* Closes any store, after its gossip was destroyed. Saved records stay. NULL is allowed. */
void gossip_store_close(struct gossip_store *store);

/* A table: sorted entries beside the records of a store. A node keeps its index of keys there, so
 * only a node with a table can read and write values (values.h). Defined below. */
struct gossip_table;

/* An entry of a table. This struct never grows. */
struct gossip_entry {
    uint32_t space;     /* Each space has its own keys. */
    const uint8_t *key; /* 1 to 512 bytes. */
    size_t key_size;
    const uint8_t *value; /* Up to 64 KiB. NULL in a save: the entry is removed. */
    size_t value_size;
};

/* Called once for each entry. A result other than 0 ends the call, which returns it. */
typedef int gossip_entry_visit(void *context, const struct gossip_entry *entry);

/* Removes the events of an author up to a seq. This struct never grows. */
struct gossip_removal {
    uint32_t author;
    uint64_t last;
};

/* Changes of a store and its table that belong together. This struct never grows. */
struct gossip_commit {
    const struct gossip_record *records; /* Never events. */
    size_t record_count;
    const struct gossip_entry *entries;
    size_t entry_count;
    const struct gossip_removal *removals;
    size_t removal_count;
};

/* The room of a store, in bytes. This struct never grows. */
struct gossip_usage {
    uint64_t files;   /* All its files. */
    uint64_t used;    /* Of these, what records and entries take, */
    uint64_t free;    /* what later saves use before a file grows, */
    uint64_t reserve; /* and what is held back for the saves that make room. */
    /* With a limit: at this much used, saves of GOSSIP_NEED_WRITE are refused. Without one it is 0;
     * or equal to used while the last room on the disk is meant for the events of peers. */
    uint64_t usable;
    bool was_limited; /* The limit has caused the last FULL, not the disk. */
};

/* Which saves get the last room. Each gets more than the one before. */
enum gossip_need {
    GOSSIP_NEED_KEEP,   /* Pruning that keeps values. It is refused only if it takes more room. */
    GOSSIP_NEED_WRITE,  /* The rule. */
    GOSSIP_NEED_DELETE, /* Deletes, removals of members, and the start of a node. */
    GOSSIP_NEED_PRUNE,
};

/* Functions of a table. Errors and visits are as for its store, whose explain() tells more. Back up
 * and restore both together. Until the first commit(), a table may be older than the store's
 * records, or empty. */
struct gossip_table_ops {
    size_t size; /* sizeof(struct gossip_table_ops) */

    /* Saves all entries in this order, or none. Each replaces the one with its space and key. FULL:
     * no room; nothing has changed. */
    int (*save)(struct gossip_table *table, const struct gossip_entry *entries, size_t count);

    /* Shows the entries of a space whose keys are not less than from, ascending byte by byte. from
     * is never NULL, and may be empty. */
    int (*scan)(struct gossip_table *table, uint32_t space, const uint8_t *from, size_t from_size,
                gossip_entry_visit *visit, void *context);

    /* Saves the records as the store does, saves the entries, and removes the events with their
     * contexts and onces: all of it durably, or none. FULL. May be NULL: then no node of the
     * cluster prunes (retention.h). */
    int (*commit)(struct gossip_table *table, const struct gossip_commit *commit);

    /* The next four concern the whole store. All may be NULL; then gossip_options.store_max cannot
     * be set, and a node cannot prune on a full disk. */
    int (*measure)(struct gossip_table *table, struct gossip_usage *ret_usage);

    /* From now on the store holds back a reserve, and keeps its files within bytes; 0: any size. */
    void (*limit)(struct gossip_table *table, uint64_t bytes);

    /* Says what the following saves are for. */
    void (*need)(struct gossip_table *table, enum gossip_need need);

    /* Gives some free room back to the file system. Returns 1 if it can give more. FULL. */
    int (*shrink)(struct gossip_table *table);
};

/* An implementation embeds this, and passes it as gossip_options.table. */
struct gossip_table {
    const struct gossip_table_ops *ops;
};

/* The table of an SQLite or memory store, also through wrappers, which do not see its calls. Lent
 * until the store is closed. NULL for any other store. */
struct gossip_table *gossip_store_table(struct gossip_store *store);

/* Whether gossip_sqlite_open() makes a store. */
enum gossip_sqlite_mode {
    GOSSIP_SQLITE_CREATE, /* The file must not exist; it is made, mode 0600. EXISTS. */
    GOSSIP_SQLITE_OPEN,   /* The file must exist and be a gossip store. NOT_FOUND. */
};

/*
 * Opens the SQLite store in the file path. While the store is open, it holds a lock (flock) on path
 * + ".lock", which names the holder's pid. Other users of SQLite are refused too, even after this
 * process has opened and closed the file. An open store shows only what is durable, also after a
 * process was killed in the middle of a save. On failure ret_explanation (unless NULL; size bytes)
 * tells in one line what is wrong, where, and what to do next. NOT_FOUND, EXISTS, LOCKED (another
 * process holds it: at once, not after a wait), PERMISSION (also a read-only file), FOREIGN (not a
 * gossip store, or made by a newer version), INVALID (path + ".rescued" is a copy that must be put
 * in place first), DAMAGED, FULL, IO, NOMEM.
 */
int gossip_sqlite_open(const char *path, enum gossip_sqlite_mode mode, char *ret_explanation,
                       size_t size, struct gossip_store **ret_store);

/* Whether gossip_file_open() makes a store. */
enum gossip_file_mode {
    GOSSIP_FILE_CREATE, /* The file must not exist; it is made, mode 0600. EXISTS. */
    GOSSIP_FILE_OPEN,   /* The file must exist and be a gossip file store. NOT_FOUND. */
};

/*
 * Opens the file store in the file path. It is for observers, which follow the clock, and keep,
 * publish and serve no events. The file is the clock as one JSON object and a newline,
 * {"n1":42,"n2":15}, for anybody to read. Each save replaces the whole file. Authors have the names
 * that gossip_author_name() gives them: n1, n1#EPOCH for a later epoch or a shared name, ?ID while
 * there is no certificate. Everything else is in path + ".state", with a check of both files. path
 * + ".lock" is the lock, as for the SQLite store. Each save writes all that the store holds.
 * NOT_FOUND (nothing there), EXISTS, LOCKED, PERMISSION, FOREIGN (not a gossip file store, or made
 * by a newer version), DAMAGED (also if one of the files is missing, or they come from different
 * saves), FULL, IO, NOMEM; then ret_explanation as for gossip_sqlite_open().
 */
int gossip_file_open(const char *path, enum gossip_file_mode mode, char *ret_explanation,
                     size_t size, struct gossip_store **ret_store);

/*
 * Removes the SQLite or file store in the file path with everything that belongs to it: log, side
 * file, marker, state. The lock file stays. The file itself goes first, so that an interrupted
 * removal leaves nothing that could be opened; the next call removes the rest. Nothing is removed
 * after LOCKED (a process has it open), NOT_FOUND, FOREIGN (not a gossip store) and DAMAGED (an
 * empty file). PERMISSION, IO, NOMEM.
 */
int gossip_store_remove(const char *path, char *ret_explanation, size_t size);

/* Shows one fault, in a line that is lent for the call. */
typedef void gossip_sqlite_report(void *context, const char *line);

/* Lets SQLite check the database of an open SQLite store: pages, tables, indexes. Shows one line
 * for each fault. SQLite does not see a flipped bit in a value: gossip_verify() does. OK, DAMAGED,
 * IO, NOMEM. */
int gossip_sqlite_check(struct gossip_store *store, gossip_sqlite_report *report, void *context);

/* What gossip_sqlite_salvage() has found. */
struct gossip_salvaged {
    uint64_t records;    /* Rows that could be read, events included. */
    uint64_t events;     /* Of those, events. */
    uint64_t unreadable; /* Places where rows could not be read and were skipped. */
};

/*
 * Shows what can be read of the database of an SQLite store, however damaged it is: meta records,
 * authors (number, key and epoch), signed records, peers, and events in order of delivery. Nothing
 * is verified. Of a pruned store it also shows each author's floor, and before the events the
 * values below the floor, as meta records named "entry": pass these on unchanged. SQLite may write
 * to the file and to its log, so give it a copy. FULL or IO (such a write has failed), NOMEM, and
 * what visit returns if that is negative. */
int gossip_sqlite_salvage(const char *path, gossip_record_visit *visit, void *context,
                          struct gossip_salvaged *ret_salvaged);

/* Opens a store in memory, which ends with the process. *ret_store is the caller's to close.
 * NOMEM. */
int gossip_memory_open(struct gossip_store **ret_store);

/*
 * ---- Wrappers: stores over a store. ----
 *
 * A wrapper can do what the store below it can, and may stand over another wrapper. An open wrapper
 * owns the store below: closing the wrapper closes both. If opening fails, the store below stays as
 * it was. Functions for one kind of store, such as gossip_sqlite_check(), take that store itself,
 * not a wrapper.
 */

/* The calls of a store. */
enum gossip_store_call {
    GOSSIP_STORE_LOAD,
    GOSSIP_STORE_SAVE,
    GOSSIP_STORE_READ,
    GOSSIP_STORE_FOLLOW,
    GOSSIP_STORE_HAS,
    GOSSIP_STORE_FIND_ONCE,
    GOSSIP_STORE_FINGERPRINT,
    GOSSIP_STORE_READ_SIDE,
    GOSSIP_STORE_WRITE_SIDE,
    GOSSIP_STORE_READ_MARKER,
    GOSSIP_STORE_WRITE_MARKER,
    GOSSIP_STORE_BACKUP_BEGIN,
    GOSSIP_STORE_BACKUP_STEP,
    GOSSIP_STORE_CALLS,
};

/* "load", "save" ...; never NULL. */
const char *gossip_store_call_name(enum gossip_store_call call);

/* Options of gossip_retry_open(). */
struct gossip_retry_options {
    size_t size;         /* sizeof(struct gossip_retry_options) */
    uint32_t attempts;   /* Attempts in all, the first included: 1 to 100. */
    uint32_t backoff_ms; /* Wait before the second attempt; before the n-th, n - 1 times as long. At
                            most 60000. */
    void (*wait)(void *context, uint32_t ms); /* Needed: waits for ms milliseconds. */
    void *context;
};

/*
 * Tries a call again if it has failed without any change: after FULL, LOCKED and NOMEM. Calls that
 * show records are tried again only if they have shown none. Never tries again after IO or DAMAGED:
 * such a save may have been stored, and the next start finds out. All attempts are made inside the
 * one call, with the same arguments, and the caller waits that long. After the last attempt its
 * error is returned, and nothing is tried later: so an older state never overwrites a newer one.
 * INVALID (options), NOMEM.
 */
int gossip_retry_open(struct gossip_store *inner, const struct gossip_retry_options *options,
                      struct gossip_store **ret_store);

/* Number of buckets for durations. Each is twice as wide as the one before. */
enum { GOSSIP_STORE_BUCKETS = 32 };

/* Counts for one kind of call. */
struct gossip_store_figures {
    uint64_t calls;
    uint64_t failed;   /* Calls that the store has failed, not a visit. */
    uint64_t records;  /* Saved, or shown. */
    uint64_t bytes;    /* Size of their fields. */
    uint64_t duration; /* Time of all calls in the clock's unit, visits included. */
    uint64_t longest;  /* Time of the longest call. */
    uint64_t durations[GOSSIP_STORE_BUCKETS]; /* How many calls took 0, 1, 2 to 3, 4 to 7 ... units;
                                                 the last bucket has all that took longer. */
};

/* The counts of all calls, by enum gossip_store_call. */
struct gossip_store_metrics {
    struct gossip_store_figures calls[GOSSIP_STORE_CALLS];
};

/* Returns the time, in any unit and from any start. */
typedef uint64_t gossip_store_clock(void *context);

/* Counts and times every call. NOMEM. */
int gossip_metrics_open(struct gossip_store *inner, gossip_store_clock *clock, void *context,
                        struct gossip_store **ret_store);

/* Tells the counts so far of a store that gossip_metrics_open() has made. */
void gossip_metrics_read(const struct gossip_store *store,
                         struct gossip_store_metrics *ret_metrics);

/* What gossip_logging_open() reports of one call. */
struct gossip_store_line {
    enum gossip_store_call call;
    int result;       /* What was returned. */
    bool is_failure;  /* An error of the store, not of the visit. */
    uint64_t records; /* Saved, or shown. */
    uint64_t bytes;   /* Size of their fields. */
    const char *text; /* All this in one line, and after a failure the store's explanation; lent. */
};

/* Called after each call that the store below has handled. Must not call any function of the
 * store. */
typedef void gossip_store_log(void *context, const struct gossip_store_line *line);

/* Reports every call to log. NOMEM. */
int gossip_logging_open(struct gossip_store *inner, gossip_store_log *log, void *context,
                        struct gossip_store **ret_store);

#ifdef __cplusplus
}
#endif

#endif
