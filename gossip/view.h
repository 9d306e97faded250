/*
 * Views. A view keeps your copy of the values under a prefix right, whatever changes them: an
 * event, an eviction, a fork, a floor, a value found at a peer, expiry.
 *
 *     RESET  KEY KEY KEY  CURRENT    KEY  CURRENT    CURRENT    KEY KEY  CURRENT    RESET  KEY ...
 *
 * A view has no queue: it reads the store when you ask. So a slow reader costs no memory, and skips
 * values that were replaced meanwhile. Pruning waits for a view that is read at least once a
 * minute. The rules of gossip.h about memory and threads hold here too.
 */
#ifndef GOSSIP_VIEW_H
#define GOSSIP_VIEW_H

#include "gossip/values.h"

#ifdef __cplusplus
extern "C" {
#endif

/* The values under a prefix, and their changes. */
struct gossip_view;

/* Ignore kinds that you do not know. */
enum gossip_change_kind {
    GOSSIP_CHANGE_RESET,   /* Empty your copy, and forget your cursor. All keys follow. */
    GOSSIP_CHANGE_KEY,     /* Set or remove this key. It comes at most once before each CURRENT. */
    GOSSIP_CHANGE_CURRENT, /* Your copy is what this node held at one moment. */
    GOSSIP_CHANGE_BUSY,    /* Nothing yet, after a few milliseconds of searching. */
};

/* Set size before the call. Pointers are lent until the next call on the view, or gossip_run(). */
struct gossip_change {
    size_t size; /* sizeof(struct gossip_change) */
    enum gossip_change_kind kind;
    const char *key;     /* KEY has this field and the next four. */
    const uint8_t *data; /* The newest value. NULL: the key has none. */
    size_t data_size;
    size_t count;                 /* More than 1: a conflict. */
    struct gossip_values *values; /* All of them, and their context. Do not close it. */
    /* CURRENT: to go on later from your copy as it is now. Save both together; or forget the cursor
     * before you apply the next KEY, which a restore of the node could take back. */
    const char *cursor;
    /* CURRENT: the node had its values, so you can serve the copy. Else it is catching
     * up, and keys may be missing or old. Another CURRENT comes when this changes. */
    bool is_complete;
};

/* Opens a view of the keys that begin with prefix; "" begins them all. Without a cursor it starts
 * with RESET. So it does if the cursor is too old, or of another store or prefix: that is no error.
 * *ret_view is the caller's to close. INVALID (prefix; not a view's cursor; the store has no
 * table), OBSERVER, IO, DAMAGED, NOMEM. */
int gossip_view_open(struct gossip *gossip, const char *prefix, const char *cursor,
                     struct gossip_view **ret_view);

/* From now on leaves out a key that was written again with the same values and ttl. The dots, times
 * and context in your copy then get old: read the key again before you write it. */
void gossip_view_skip_renewals(struct gossip_view *view);

/* Leaves out the values whose writer's node is down, as far as this node knows. A KEY comes when
 * such a node dies, stops or leaves, and when it is back. Nothing is written or sent for that. Call
 * it before the first gossip_view_next(), which then shows nothing until the node has heard all
 * members, for at most ten periods after its start. docs/how-to/registry.md has the rules. INVALID:
 * the view has begun, or the node has no transport. */
int gossip_view_only_alive(struct gossip_view *view);

/* Lets the view show what the node has at once, also if it lacks values or is out. */
void gossip_view_partial(struct gossip_view *view);

/* Shows the next change. Returns 1, or 0 if there is none until the next gossip_run(); also while
 * the node cannot read values yet, and before the first change, until gossip_values_ready() allows
 * reading. If you read until 0 without running the node in between, the last change is CURRENT, so
 * you never serve half a copy. If you stop earlier, collect changes aside until CURRENT. INVALID
 * (size), LEFT, EVICTED, IO, DAMAGED, NOMEM; then the next call tries again. */
int gossip_view_next(struct gossip_view *view, struct gossip_change *ret_change);

/* Whether your copy has the effect of a write, such as the dot of your own result: that value, or
 * whatever has replaced it. Ask after a CURRENT, because between two of them the answer is false.
 * A write of a key outside the prefix counts too, and so does any other event. */
bool gossip_view_has(const struct gossip_view *view, struct gossip_dot dot);

/* Lets the keys after a RESET come in any order, which is faster for many. Call it before the first
 * gossip_view_next(). The node then prunes nothing while the view lists them. */
void gossip_view_unsorted(struct gossip_view *view);

/* Closes it. This is the only call that is allowed after gossip_destroy(). NULL is allowed. */
void gossip_view_close(struct gossip_view *view);

#ifdef __cplusplus
}
#endif

#endif
