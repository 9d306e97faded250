/*
 * Plans the writes that give each key the value that it would have without a range of events. It
 * writes nothing itself. docs/how-to/undo.md shows the rules as users see them.
 *
 * Each key is read twice: "now" with the node's clock, and "old" with the same clock, in which the
 * author of the range is lowered to just before the range.
 *
 * A later write may have put the same bytes as the range, as the undo of a later mistake does. Then
 * the mistake is still in force, and "old" also leaves out all writes that the range had not seen.
 */
#ifndef GOSSIP_UNDO_H
#define GOSSIP_UNDO_H

#include "gossip/values.h"

/* The events first to last of one author. */
struct undo_range {
    uint32_t author;
    uint64_t first;
    uint64_t last;
};

/* Why a whole range cannot be undone at this node. */
enum undo_obstacle {
    UNDO_POSSIBLE,
    UNDO_MISSING,   /* Its last event is not here. */
    UNDO_CONTESTED, /* Its last event no longer counts. */
    UNDO_PRUNED,    /* Its first event is below the floor. */
    UNDO_FORKED,    /* Its writer had seen a branch of a fork that we may lack: undo_forks.h. */
};

enum undo_verdict {
    UNDO_PUT, /* Several old values are put side by side, as a conflict. */
    UNDO_DELETE,

    /* There is nothing to do. */
    UNDO_REPLACED, /* A later write with other bytes has replaced those of the range. */
    UNDO_SAME,

    /* A person must decide. */
    UNDO_CHANGED,  /* A write from outside the range stands beside them, or is concurrent. */
    UNDO_HIDDEN,   /* A fork may hide the old value. */
    UNDO_CONFLICT, /* There were more old values than one node can write side by side. */
    UNDO_EXPIRING, /* The old value has a ttl, which may be over by now. */
    UNDO_UNKNOWN,  /* No old value is here, but our floor may lack it. */
    UNDO_COUNTER,  /* The key is the author's total of a counter, which only additions may write. */
    UNDO_VERDICTS,
};

/* The plan for one key. All is lent until the next step. */
struct undo_step {
    const char *key; /* NULL: this step has found no key. */
    enum undo_verdict verdict;
    struct gossip_values *now; /* With deletes. Its context is the condition for the write. */
    struct gossip_values *old; /* NULL if the verdict was reached without it. */
    struct gossip_dot same;    /* Another write that has done the same as the range; seq 0: none. */
    bool is_absent;            /* The key has no value now. */
};

struct undo;

/* Returns an enum undo_obstacle. With UNDO_POSSIBLE, *ret_undo plans the keys that begin with
 * prefix, and is the caller's to close. Errors as of gossip_values_open(). */
int undo_open(struct gossip *gossip, struct undo_range range, const char *prefix,
              struct undo **ret_undo);

/* Takes a small step. Returns 1, or 0 at the end. INDEXING (call again later), PRUNED (a floor or a
 * cut has outdated the plan), IO, DAMAGED, NOMEM. */
int undo_next(struct undo *undo, struct undo_step *ret_step);

/* Whether the floor may lack values, so that an old value may be only one of a conflict. */
bool undo_may_lack(const struct undo *undo);

void undo_close(struct undo *undo); /* NULL is allowed. */

#endif
