/*
 * What a member lacks, for every output that shows it. A member has an event if it has confirmed
 * that, or if its own newest event has seen it. Pruning and receipts count only confirmations.
 */
#ifndef GOSSIP_MEMBER_LAG_H
#define GOSSIP_MEMBER_LAG_H

#include "gossip/gossip.h"

/* The clocks of the newest events that were read, by author. All zero: none. */
struct newest_clocks {
    struct gossip_vclock *items;
    size_t count;
    uint32_t next;    /* The author at which reading goes on. */
    uint64_t read_at; /* Changes with the node's time and its deliveries. */
};

struct member_lag {
    bool is_known; /* Whether it has told anything of what it has. */
    bool lacks_pruned;
    uint64_t lacks;
    uint64_t since_ms; /* When the oldest of them that is not pruned was written; or UINT64_MAX. */
};

/* An exact age takes one read for each author of which the member lacks events. In a large
 * cluster, a rough one looks only at the author of which it lacks the most. */
enum lag_age { AGE_NONE, AGE_ROUGH, AGE_EXACT };

/* index is that of a peer. It asks nobody. DAMAGED, IO, NOMEM. */
int member_lag(struct gossip *gossip, size_t index, enum lag_age age, struct member_lag *ret_lag);

void newest_clocks_clear(struct newest_clocks *newest);

#endif
