/*
 * Fetches the branches of own forked authors from peers. The calls for what peers say are in
 * reissue.h.
 *
 * Errors: DAMAGED, IO, NOMEM.
 */
#ifndef GOSSIP_BRANCH_FETCH_H
#define GOSSIP_BRANCH_FETCH_H

#include "gossip/state/state.h"

/* Asks each member that it can reach for the branches that it was not asked for yet. */
int branch_fetches_begin(struct gossip_node *node);

/* Asks again where that is due, and gives up peers that do not answer. */
int branch_fetches_go_on(struct gossip_node *node);

/* Lets branch_fetches_begin() fetch all branches again. */
void branch_fetches_repeat(struct reissue *reissue);

#endif
