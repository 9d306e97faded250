/*
 * When events have arrived, roughly. An author's clock may be far behind, and our own may jump
 * ahead. By stamps alone, either would have fresh events pruned at once.
 */
#ifndef GOSSIP_ARRIVALS_H
#define GOSSIP_ARRIVALS_H

#include "gossip/state/state.h"

enum { ARRIVALS_MAX = 40 };

/* All zero: not loaded yet. */
struct arrivals {
    struct {
        uint64_t delivery;   /* The events up to this one */
        uint64_t wall_ms;    /* had arrived by then. */
    } samples[ARRIVALS_MAX]; /* The oldest first. */
    size_t count;
    uint64_t looked_ms; /* The last look, by both clocks. */
    uint64_t looked_wall_ms;
    uint64_t halt_ms;   /* After a jump: nothing is old before then. */
    uint64_t jumped_ms; /* How far the clock has jumped. The caller tells of it, and sets 0. */
};

/* Notes what has arrived, and saves that now and then. Finds the last delivery that has been here
 * for keep_ms. Events up to started_at came before this run. DAMAGED, IO, NOMEM. */
int arrivals_look(struct gossip_node *node, struct arrivals *arrivals, uint64_t keep_ms,
                  uint64_t wall_ms, uint64_t started_at, uint64_t *ret_delivery);

#endif
