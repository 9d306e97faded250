/*
 * Conditional writes and deletes that wait in the queue until the node has its values.
 * sync/progress/readiness.h says when they may be carried out. This module lets the writes of
 * other clients pass, and ends a wait that takes too long.
 */
#ifndef GOSSIP_CONDITIONS_H
#define GOSSIP_CONDITIONS_H

#include "gossip/gossip.h"

struct publication;

struct conditions {
    uint64_t ticket;    /* The last one that conditions_sort() has seen. */
    size_t waiting;     /* How many publications it has left in the queue. */
    bool may_publish;   /* What it has seen of the node then: gossip_node_may_publish(), */
    uint64_t judged_ms; /* and readiness_judges_from_ms(). */
    bool has_waiting;
    uint64_t due_ms;    /* When a wait may end by time. */
    bool is_paused;     /* The node has just started and has no peer, so timeouts do not run. */
    uint64_t paused_ms; /* When that was last so. */
};

/* Whether publication must wait for the node's values. */
bool conditions_hold_back(const struct gossip *gossip, const struct publication *publication);

/* Call this before each batch. It moves the writes that must wait to the end of the queue, with the
 * later writes of their clients and keys. */
void conditions_sort(struct gossip *gossip);

/* When to call that at the latest; UINT64_MAX: there is no need. */
uint64_t conditions_deadline_ms(const struct gossip *gossip);

/* Like gossip_withdraw(), for count publications from ticket on. */
bool conditions_withdraw(struct gossip *gossip, uint64_t ticket, size_t count);

#endif
