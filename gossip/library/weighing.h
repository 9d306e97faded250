/*
 * Finds the room that no pruning frees: what the present values take once they are below the floor,
 * and what forks have left.
 */
#ifndef GOSSIP_WEIGHING_H
#define GOSSIP_WEIGHING_H

#include "gossip/values/kept.h"

struct weight {
    uint64_t reads; /* Of keys and events. */
    uint64_t bytes;
    uint64_t
        growth; /* Of bytes, what pruning has yet to add: a kept value is larger than its event. */
    uint64_t forks; /* Bytes of contested events that wait for their author, and of kept copies. */
};

/* All zero: the first pass is due. */
struct weighing {
    struct weight last; /* Of the last whole pass. */
    struct weight so_far;
    enum { WEIGH_VALUES, WEIGH_KEPT, WEIGH_CONTESTED, WEIGH_DONE } stage;
    /* Where each stage goes on. */
    char after[GOSSIP_VALUE_KEY_MAX + 1];
    struct place place;
    struct gossip_dot dot;
    uint64_t version; /* Of the store, when the pass began. */
    bool has_fork;    /* Whether some author had forked when the pass began. */
    uint64_t due_ms;  /* No pass begins before then; 0: one is under way. */
};

/* Looks at a few keys or events, if a pass is due. Returns 1 if more are left. It leaves damage
 * to readers. IO, NOMEM. */
int weighing_work(struct gossip_node *node, struct weighing *weighing);

#endif
