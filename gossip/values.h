/*
 * Values by key, and events that say what their writer had seen.
 *
 * A put or a delete is an event with a key. It replaces the values of the key that its writer had
 * been shown. Values that were written without knowing of each other all stay: they are a conflict
 * (siblings), until somebody reads them and writes one value in their place. Nodes that hold the
 * same events show the same values. docs/explanation/values.md explains it with examples.
 *
 * Every struct here begins with its size, also those that the library fills: set it to sizeof
 * before the call. The rules of gossip.h about memory and threads hold here too.
 */
#ifndef GOSSIP_VALUES_H
#define GOSSIP_VALUES_H

#include "gossip/gossip.h"

#ifdef __cplusplus
extern "C" {
#endif

/* ---- Cursors: what a reader has been shown. ---- */

/*
 * Writes a cursor: a short text that names all events up to the one that gossip_event_pop() has
 * shown last. It is the token that `gossip watch` and `gossip clock --token` print. Unlike a
 * delivery number, it stays valid after a restore, and at every node of the cluster. Events that
 * were shown stay valid. Free *ret_cursor with free(). OBSERVER, IO, DAMAGED, NOMEM.
 */
int gossip_cursor(struct gossip *gossip, char **ret_cursor);

/*
 * Makes gossip_event_pop() show exactly the events that cursor does not cover. Call it after
 * gossip_create(), instead of setting options.after. With "now" it shows only what comes later.
 * reader.h is easier to get right. Returns 0 if the cursor fits. Returns 1 if it
 * covers events that this node does not have; events then come again only as for
 * gossip_reader_open(). Also returns 1, with GOSSIP_NOTICE_PRUNED, if
 * events that it does not cover are pruned. INVALID (not a cursor), FOREIGN (of another cluster or
 * a newer version), OBSERVER, IO, DAMAGED, NOMEM.
 */
int gossip_resume(struct gossip *gossip, const char *cursor);

/* ---- Writing. ---- */

/* The greatest ttl_ms: ten years. */
#define GOSSIP_TTL_MAX_MS (UINT64_C(3650) * 86400000)

/* When a put or delete is to be written. The node judges that by the events that it holds, so a
 * condition is no lock: two nodes can both succeed, and the key then has a conflict.
 *
 * A new or restarted node may lack values that its peers have. A conditional write then waits for
 * them, and so does a delete without context and seen. Later publications of their client, and
 * those of their key, wait behind them. The result is NOT_FOUND when timeout_ms is over, or,
 * without one, when nothing has arrived for a minute. While a restarted node waits for its first
 * peer, timeout_ms runs only with complete or GOSSIP_NEVER. If no peer has answered it for
 * options.alone_after_ms, it goes by what it has.
 */
enum gossip_condition {
    GOSSIP_ALWAYS,
    GOSSIP_IF_UNCHANGED, /* The key still has the context of the publication. */
    GOSSIP_IF_ABSENT,    /* The key has no value. Only for a put without a context. */
    /* A condition that never holds, for a delete without a context. It asks without writing: the
     * result STALE comes when the node judges conditions. With once, the result is that of a repeat
     * if a put or delete of this key has used the once key, and EXISTS if another event has. */
    GOSSIP_NEVER,
};

/* An event to be written. Leave at zero what you do not need. Everything is copied. */
struct gossip_publication {
    size_t size;      /* sizeof(struct gossip_publication) */
    const void *data; /* The payload, or the new value of key. */
    size_t data_size;
    const void *once; /* As for gossip_publish_once(). */
    size_t once_size;
    /* A cursor: what the writer had been shown. The event comes after those events, those of
     * context, and this node's earlier ones with their past. It is concurrent with all others.
     * NULL: the writer has seen all that this node holds. */
    const char *seen;
    const char *key;     /* UTF-8, 1 to GOSSIP_VALUE_KEY_MAX bytes. NULL: an event without a key. */
    bool deletes;        /* Deletes the value of key. There is no data. */
    const char *context; /* From gossip_values_context(): the event replaces the values that were
                            shown with it, and no others. NULL: it replaces those that seen covers;
                            without seen, all that this node holds when it is asked. */
    /* For a put; 0: it does not expire. A node deletes this one value once it has held it for so
     * long, in its own running time. Other values of the key stay, and so does a later put. This is
     * no lease: the value lives longer while no node that holds it runs and can write. */
    uint64_t ttl_ms;
    /* Write even if seen or context names events that are not here. The values among them are not
     * replaced: they conflict with this one when they arrive. */
    bool fails_over;
    /* Unless 0: the result comes only when so many other members have confirmed that they saved the
     * event, as gossip_received_by() counts them. Results of later publications may overtake it. */
    uint64_t received_by;
    /* How long it waits for them after the commit; 0: 10 s. It also limits a wait for the node's
     * values. At most a day. */
    uint64_t timeout_ms;
    /* An enum gossip_condition. If it does not hold, nothing is written, and the result is STALE.
     * It goes with neither seen nor fails_over. A repeated once succeeds whatever the condition. */
    uint64_t condition;
    /* Unless 0, the condition is never judged while the node lacks its values. A restarted
     * node that hears no peer counts as having them after alone_after_ms. It needs a condition, or
     * such a delete. */
    uint64_t complete;
    /* Any number for the thread or request that asks. While a condition waits for the node's
     * values, the publications of other clients pass it, unless they have its key. So do their
     * results. */
    uint64_t client;
    /* Unless 0, it adds amount to the counter key, as gossip_add() does. It then has no data,
     * seen, context, ttl or condition. */
    uint64_t adds;
    int64_t amount;
};

/*
 * Like gossip_publish(). To change a value, read it, and hand its context back: if somebody else
 * has written the key meanwhile, both values are kept. With GOSSIP_IF_UNCHANGED you get STALE
 * instead, and can read again. INVALID (publication, its key, times, condition, seen
 * or context; or a key, and the store has no table), FOREIGN (seen or context is of another cluster
 * or a newer version), and the errors of gossip_publish_once().
 *
 * The result can have four more errors, after which there is no event. NOT_FOUND: seen or context
 * names an event that is not here yet, or the node lacks the values for a condition or a delete;
 * try again later. INDEXING: try again later. STALE: the condition does not hold, or more than
 * GOSSIP_BESIDE_MAX writes of the key are unknown to the writer; read again. INVALID: the context
 * belongs to another key.
 *
 * The result UNCONFIRMED is no failure to write: the event is durable here under its dot, and still
 * spreads, but timeout_ms is over. gossip_received_by() tells how many have it. To wait again,
 * repeat a publication that has once. If 16,384 of yours wait for members already, the call returns
 * LIMIT.
 */
int gossip_publish_with(struct gossip *gossip, const struct gossip_publication *publication,
                        uint64_t *ret_ticket);

/* Takes a condition or a delete back if it still waits while the node lacks its values. Its
 * result is then NOT_FOUND, and is there at once. Returns whether it did that. Cannot fail. */
bool gossip_withdraw(struct gossip *gossip, uint64_t ticket);

/* ---- Reading. ---- */

/* What a program is about to do with values. */
enum gossip_use {
    GOSSIP_USE_READ = 1,
    GOSSIP_USE_ACT, /* It writes, or does something else, that depends on what it reads. */
};

/* Whether the node has the values for that, by the table in docs/explanation/values.md. INDEXING:
 * not yet, so call gossip_run() and ask again. NOT_FOUND: not yet, and you have waited for a minute
 * in which nothing has arrived. LEFT, EVICTED: never again. INVALID (use). */
int gossip_values_ready(struct gossip *gossip, enum gossip_use use, uint64_t waited_ms);

/* Tells a node that has never had its cluster's values that there is nobody to wait for: what it
 * has is all. Returns 1, or 0 if it has had them. EXISTS (a peer that has more answers), FULL, IO.
 */
int gossip_bootstrap(struct gossip *gossip);

/* Which keys to show. */
enum gossip_match {
    GOSSIP_MATCH_KEY,    /* This one. */
    GOSSIP_MATCH_PREFIX, /* All that begin with it; "" begins them all. */
};

/* Which values to show. Leave at zero what you do not need. Everything is copied. */
struct gossip_query {
    size_t size; /* sizeof(struct gossip_query) */
    const char *key;
    enum gossip_match match;
    bool with_deletes; /* Also show the deletes that nothing replaces. */
    const char *after; /* With a prefix: only keys after this one, for the next page. */
    /* Unless 0: show what the node has, also if it has never had its values, or is out. */
    uint64_t partial;
};

/* One value of a key. Its pointers are lent until the next gossip_values_next(). */
struct gossip_value {
    size_t size; /* sizeof(struct gossip_value) */
    const char *key;
    struct gossip_dot dot; /* The event that wrote it; gossip_event_get() has its clock. */
    uint64_t hlc;          /* When it was written, as in struct gossip_event. */
    uint64_t time_ms;
    const uint8_t *data; /* NULL: a delete. */
    size_t data_size;
    size_t index;    /* 0 for the first that is shown of this key, then 1, 2 ... */
    size_t count;    /* How many values the key has, without deletes. More than 1: a conflict. */
    uint64_t ttl_ms; /* As it was put; 0: it does not expire. */
};

/* The values of a key or of several, by the events that were held when it was opened. */
struct gossip_values;

/* Opens the values that query asks for. *ret_values is the caller's to close, before
 * gossip_destroy(). INVALID (query; or the store has no table), INDEXING (the node indexes its
 * keys, or has never had its cluster's values: call gossip_run() and try again), LEFT, EVICTED,
 * OBSERVER, IO, DAMAGED, NOMEM. */
int gossip_values_open(struct gossip *gossip, const struct gossip_query *query,
                       struct gossip_values **ret_values);

/* Shows the next value. Returns 1, or 0 at the end. Keys ascend byte by byte; of one key the newest
 * value comes first, in the same order at every node. INVALID (the size in *ret_value), INDEXING,
 * IO, DAMAGED, NOMEM; then the next call tries the same value again. PRUNED: values as of the
 * opening may be pruned by now; open the values again. */
int gossip_values_next(struct gossip_values *values, struct gossip_value *ret_value);

/* The context of a key: a short text that names all its values and deletes. A key without any has
 * one too. With GOSSIP_MATCH_KEY it is lent until the close. With a prefix it belongs to the key
 * that gossip_values_next() has just shown, is lent until the next call, and is NULL before the
 * first. */
const char *gossip_values_context(const struct gossip_values *values);

/* Closes them. NULL is allowed. */
void gossip_values_close(struct gossip_values *values);

/* The puts and deletes of one key that the node held at the opening, and that count. */
struct gossip_history;

/* Opens the history of key. *ret_history is the caller's to close, before gossip_destroy(). Errors
 * as of gossip_values_open(). */
int gossip_history_open(struct gossip *gossip, const char *key,
                        struct gossip_history **ret_history);

/* The same for the key of query, and with its field partial. */
int gossip_history_open_with(struct gossip *gossip, const struct gossip_query *query,
                             struct gossip_history **ret_history);

/* Shows the next write, which is lent until the next call. Returns 1, or 0 at the end. The write
 * that was delivered last comes first. Of pruned writes only the values as of the floor are left,
 * and they come last. *ret_is_present says that nothing has replaced the write. PRUNED (the floor
 * has risen; open it again), and the errors of gossip_values_next(). */
int gossip_history_next(struct gossip_history *history, struct gossip_value *ret_value,
                        bool *ret_is_present);

/* Closes it. NULL is allowed. */
void gossip_history_close(struct gossip_history *history);

/* ---- Listing keys. ---- */

/* The kinds of conflict. Only the first two have several values. */
enum gossip_conflict {
    GOSSIP_CONFLICT_NONE = 0,
    GOSSIP_CONFLICT_DIFFERENT = 1,
    GOSSIP_CONFLICT_EQUAL = 2, /* That can still be a loss: two nodes add 1 to 5, and both put 6. */
    GOSSIP_CONFLICT_DELETE = 4, /* One value, whose writer did not know of a delete. */
    GOSSIP_CONFLICT_ANY = 7,
};

/* Which keys to list. Leave at zero what you do not need. Everything is copied. */
struct gossip_listing_query {
    size_t size; /* sizeof(struct gossip_listing_query) */
    const char *prefix;
    const char *after; /* The last key or folder of the page before. */
    /* Keys that have this text after the prefix are left out. In their place comes one folder,
     * which ends with the text. */
    const char *delimiter;
    const char *match; /* Only keys that fit this pattern of a shell; `*` also fits `/`. */
    uint64_t
        conflicts; /* Unless 0: only keys with these kinds, as a sum of enum gossip_conflict. */
    uint64_t with_values; /* Unless 0, each key comes with its values. */
    uint64_t partial;     /* As in struct gossip_query. */
};

/* A key that has a value, or a folder of such keys. It is lent until the next call. */
struct gossip_listed {
    size_t size; /* sizeof(struct gossip_listed) */
    const char *key;
    bool is_folder; /* Then the rest is zero. */
    enum gossip_conflict conflict;
    size_t count;                 /* Of its values. */
    struct gossip_values *values; /* If they were asked for. They show only this key. */
};

/* The keys as of its opening, in ascending order. */
struct gossip_listing;

/* *ret_listing is the caller's to close, before gossip_destroy(). Errors as of
 * gossip_values_open(). */
int gossip_listing_open(struct gossip *gossip, const struct gossip_listing_query *query,
                        struct gossip_listing **ret_listing);

/* Shows the next key or folder. Returns 1, or 0 at the end. INDEXING: it has worked for some
 * milliseconds and found none yet, so call gossip_run() and then this again. Other errors as of
 * gossip_values_next(). */
int gossip_listing_next(struct gossip_listing *listing, struct gossip_listed *ret_listed);

/* Closes it. NULL is allowed. */
void gossip_listing_close(struct gossip_listing *listing);

/* ---- Counters. ---- */

/* The longest key of a counter, in bytes. */
enum { GOSSIP_COUNTER_KEY_MAX = GOSSIP_VALUE_KEY_MAX - 1 - 2 * GOSSIP_ID_SIZE };

/*
 * Adds to a counter, which is exact across partitions. The node puts its author's new total under
 * key, a slash, and the author's id in hex; so key has at most GOSSIP_COUNTER_KEY_MAX bytes. For
 * once or received_by, use gossip_publish_with(), whose errors this has too.
 *
 * The result can have three more errors, after which there is no event. LIMIT: the total would not
 * fit into 64 bits. STALE: a fork has given the total several values. INVALID: somebody has put
 * something there that is no whole number.
 */
int gossip_add(struct gossip *gossip, const char *key, int64_t amount, uint64_t *ret_ticket);

/* The sum of the counter query->key, which is 0 before the first addition. Keys at deeper levels
 * do not count. LIMIT (the sum does not fit into 64 bits), STALE (a total has several values),
 * FOREIGN (a key at that level is no author's total), and the errors of gossip_values_open(). After
 * STALE and FOREIGN, ret_key has the key at fault; it is NULL, or has room for GOSSIP_VALUE_KEY_MAX
 * + 1 bytes. */
int gossip_sum(struct gossip *gossip, const struct gossip_query *query, int64_t *ret_sum,
               char *ret_key);

/* ---- The key of an event. ---- */

/* Writes the key of an event, with a final NUL. Returns 1, or 0 if the event has none. An event
 * with a key and without data is a delete. Events that were shown stay valid. NOT_FOUND, PRUNED,
 * IO, DAMAGED, NOMEM. */
int gossip_event_key(struct gossip *gossip, struct gossip_dot dot,
                     char ret_key[GOSSIP_VALUE_KEY_MAX + 1]);

#ifdef __cplusplus
}
#endif

#endif
