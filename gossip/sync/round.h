/*
 * Rounds, the digest loop: in each period, the node chooses some peers and begins an exchange with
 * each (exchange.h). While all are in step, the rounds become rarer (state/pace.h).
 *
 * An exchange also begins
 *
 *   - with the peer that this node watches, and to keep a way through a firewall open (watch.h);
 *   - with each peer after light pushes, if the node must know what they have (review.h);
 *   - with a peer that another rule names by peer_want_exchange(): one that has just been met, has
 *     differed before, has missed a push or a record, or may be a better source.
 */
#ifndef GOSSIP_ROUND_H
#define GOSSIP_ROUND_H

#include "gossip/state/state.h"

/* Begins the exchanges that are due. NOMEM. */
int round_time(struct gossip_node *node);
uint64_t round_deadline(const struct gossip_node *node);
void round_check(const struct gossip_node *node, const struct sample *sample);

#endif
