/*
 * Replay windows: which counters of a sender have been seen in this boot. A sliding bitmap of
 * GOSSIP_REPLAY_WINDOW counters, as in RFC 6479. Looking up a counter does not mark it, so a caller
 * can check a datagram early and mark its counter when the whole datagram is valid.
 */
#ifndef GOSSIP_REPLAY_H
#define GOSSIP_REPLAY_H

#include "gossip/limits.h"

#include <stdint.h>

struct replay_window {
    uint64_t floor; /* Counters up to this one count as seen, whatever the bitmap says. */
    uint64_t greatest;
    uint64_t seen[GOSSIP_REPLAY_WINDOW / 64];
};

/* Starts anew: all counters up to and including greatest count as seen. */
void replay_reset(struct replay_window *window, uint64_t greatest);

/* Whether counter is new: not seen, and less than GOSSIP_REPLAY_WINDOW below the greatest. */
bool replay_is_new(const struct replay_window *window, uint64_t counter);

/* Marks counter, which must be new (asserted), as seen. */
void replay_mark(struct replay_window *window, uint64_t counter);

#endif
