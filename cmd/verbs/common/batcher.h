/*
 * Sends many puts and deletes to a running node, in batches that share commits. A row gets a
 * request of its own if it is too large for a batch.
 *
 * The calls report each error as ask() does. After one, only batcher_clear() may follow.
 */
#ifndef CMD_BATCHER_H
#define CMD_BATCHER_H

#include "cmd/server/api/batch.h"
#include "cmd/verbs/common/ask.h"

/* Of one request. More rows gain little, and keep other clients waiting. */
constexpr int BATCHER_ROWS_MAX = 1024;

/* What some keys begin with. All zero: there was no key yet. */
struct shared_prefix {
    bool has_key;
    char text[GOSSIP_VALUE_KEY_MAX + 1];
};

/* Returns whether key is the first, or shortens the prefix. The first key that a limited node may
 * not write is always such a one. */
bool shared_prefix_note(struct shared_prefix *prefix, const char *key);

/* The put of one of the values; or, if there is none, the delete of their key. */
struct json_values;
struct batch_row batcher_row_of(const struct json_values *values, size_t index);

struct batcher_item {
    struct batch_row row;
    uint64_t tag;
    bool is_beside; /* Another row has its key and its context. */
};

/* The result of a row that has not failed. */
struct batcher_result {
    const char *key;
    uint64_t tag;
    const char *dot;  /* NULL: its condition does not hold. */
    const char *json; /* The node's answer, without a newline. NULL if it is an error that was
 printed: the event is written, but too few members have it. */
};

/* Set the first four fields, and leave the rest zero. */
struct batcher {
    const char *directory;
    struct ask question; /* What each request has, such as retry_ms and unsure. */
    enum exit_code (*take)(void *taker, const struct batcher_result *result);
    void *taker;
    const char *seen;      /* A cursor for the plain puts; or NULL. */
    bool has_seen_deletes; /* It is for the deletes instead, which spare all later writes. */

    bool is_unbatched; /* Each row goes alone. The caller may set this. */
    uint64_t written;
    uint64_t failed_tag; /* After an error: the tag of the row that it concerns, */
    int status;          /* the HTTP status, or 0 if there was no answer, */
    bool has_gone_on;    /* and whether later rows are written all the same. */

    /* The rest belongs to batcher.c. */
    struct shared_prefix prefix;
    struct batcher_item *items; /* Those that wait. */
    size_t count;
    size_t capacity;
    size_t bytes;
};

/* Adds a row, and may send it. What it points to must live until the next batcher_flush(). A row
 * with a context and no condition may be written after later rows. */
enum exit_code batcher_add(struct batcher *batcher, const struct batch_row *row, uint64_t tag);

/* The same for several values of a key, the newest first. They replace what context names, and
 * stay side by side. Each has a result of its own, unless the condition fails for them all. */
enum exit_code batcher_add_conflict(struct batcher *batcher, const struct json_values *values,
                                    const char *context, enum gossip_condition condition,
                                    uint64_t tag);

/* Sends the rows that wait. */
[[nodiscard]] enum exit_code batcher_flush(struct batcher *batcher);

/* Sends them, and then this row alone, which waits for so many other members. */
enum exit_code batcher_send(struct batcher *batcher, const struct batch_row *row, uint64_t tag,
                            uint64_t received_by);

void batcher_clear(struct batcher *batcher);

/* After many writes: warns if the node has outrun its peers. All is written by then, so a node that
 * cannot say is no failure. */
void batcher_warn_of_budget(const char *verb, const char *directory);

#endif
