/*
 * Rounds: with which peers this node begins an exchange, and when.
 */
#ifndef GOSSIP_ROUND_H
#define GOSSIP_ROUND_H

#include "gossip/state/state.h"

/* Begins the exchanges that are due. NOMEM. */
int round_time(struct gossip_node *node);
uint64_t round_deadline(const struct gossip_node *node);
void round_check(const struct gossip_node *node, const struct sample *sample);

/* The node stops, and has saved all. Shows what it has to the peers that light pushes have left in
 * doubt, or they could not prune those events until it is back. NOMEM. */
int round_last(struct gossip_node *node);

#endif
