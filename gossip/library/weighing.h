/*
 * Finds the room that no pruning frees: what the present values take once they are below the floor,
 * and what forks have left.
 */
#ifndef GOSSIP_WEIGHING_H
#define GOSSIP_WEIGHING_H

#include "gossip/values/kept.h"

struct weight {
    uint64_t reads; /* How many keys and events the pass has read. */
    uint64_t bytes;
    /* The part of bytes that pruning has yet to add, since a kept value is larger than its
     * event. */
    uint64_t growth;
    uint64_t forks; /* Bytes of contested events that wait for their author, and of kept copies. */
};

/* All zero: the first pass is due. */
struct weighing {
    struct weight last; /* The result of the last complete pass. */
    struct weight so_far;
    enum { WEIGH_VALUES, WEIGH_KEPT, WEIGH_CONTESTED, WEIGH_DONE } stage;
    /* Where each stage goes on. */
    char after[GOSSIP_VALUE_KEY_MAX + 1];
    struct place place;
    struct gossip_dot dot;
    uint64_t version; /* Tells whether the store has changed since the pass began. */
    bool has_fork;    /* Whether some author had forked when the pass began. */
    uint64_t due_ms;  /* No pass begins before then; 0: one is under way. */
};

/* Looks at a few keys or events, if a pass is due. Returns 1 if more are left. Damaged data is
 * skipped without an error. IO, NOMEM. */
int weighing_work(struct gossip_node *node, struct weighing *weighing);

#endif
