/*
 * Watching peers: the exchanges that are due for one peer, whatever the rounds choose.
 *
 * Each node watches the next alive peer in the order of keys, so each has one watcher that notices
 * its death. This file also begins the exchanges that other rules want, and keeps each peer's
 * timer.
 */
#ifndef GOSSIP_WATCH_H
#define GOSSIP_WATCH_H

#include "gossip/state/state.h"

/* Notes which peers have fallen silent, and begins the exchanges that are due. NOMEM. */
int watch_time(struct gossip_node *node);

/* Sets the timers of the peers for which something was due. Call this after all exchanges of the
 * step have begun. */
void watch_plan(struct gossip_node *node);

void watch_check(const struct gossip_node *node, const struct sample *sample);

#endif
