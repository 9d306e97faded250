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

/* index is that of a peer. It asks nobody. The age takes a read for each author, so in a large
 * cluster it is only that of the author of which the member lacks the most. DAMAGED, IO, NOMEM. */
int member_lag(struct gossip *gossip, size_t index, bool wants_age, struct member_lag *ret_lag);

void newest_clocks_clear(struct newest_clocks *newest);

#endif
