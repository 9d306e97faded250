/*
 * Roughly when events arrived here, for pruning by age. The stamps of events are not enough: if an
 * author's clock is far behind, or ours jumps ahead, fresh events would look old and be pruned at
 * once.
 */
#ifndef GOSSIP_ARRIVALS_H
#define GOSSIP_ARRIVALS_H

#include "gossip/state/state.h"

constexpr int ARRIVALS_MAX = 40;

/* All zero: not loaded yet. */
struct arrivals {
    struct {
        uint64_t delivery;   /* The number of the last delivery at wall_ms. */
        uint64_t wall_ms;    /* When the sample was taken. */
    } samples[ARRIVALS_MAX]; /* The oldest first. */
    size_t count;
    /* When arrivals_look() last ran, by the monotonic clock and by the wall clock. */
    uint64_t looked_ms;
    uint64_t looked_wall_ms;
    uint64_t halt_ms; /* After the wall clock has jumped, no event counts as old until this time. */
    uint64_t jumped_ms; /* How far the clock has jumped. The caller tells of it, and sets 0. */
};

/* Notes what has arrived, and saves that now and then. Finds the last delivery that has been here
 * for keep_ms. Events up to started_at came before this run. DAMAGED, IO, NOMEM. */
int arrivals_look(struct gossip_node *node, struct arrivals *arrivals, uint64_t keep_ms,
                  uint64_t wall_ms, uint64_t started_at, uint64_t *ret_delivery);

#endif
