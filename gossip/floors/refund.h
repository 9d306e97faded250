/*
 * What one commit of pruning gives back to the authors' budgets.
 *
 * A pruned event leaves the store, unless it is kept as a value. If that value replaces a kept one,
 * the store has not grown either. So an author gets all its pruned events back, less its newly kept
 * values, as far as the kept values have grown in all. New keys thus earn nothing.
 */
#ifndef GOSSIP_REFUND_H
#define GOSSIP_REFUND_H

#include "gossip/state/state.h"

/* Events, and the bytes of their bodies, by author. */
struct tally {
    struct gossip_vclock events;
    struct gossip_vclock bytes;
};

/* All zero at first. */
struct refund {
    struct tally pruned;
    struct tally kept; /* The part of those that stays as values. */
};

void refund_clear(struct refund *refund);

/* Adds an event to one of the two. NOMEM. */
int refund_count(struct tally *tally, uint32_t author, size_t size);

/* Call this after the commit, with the growth of all kept values. Counts that growth too. */
void refund_pay(struct gossip_node *node, const struct refund *refund, int64_t more_events,
                int64_t more_bytes);

#endif
