/*
 * Liveness: when a peer that leaves exchanges without an answer is called silent.
 */
#ifndef GOSSIP_LIVENESS_H
#define GOSSIP_LIVENESS_H

#include "gossip/state/state.h"

/* If a peer has left an exchange without an answer for too long, that counts as missed; after a few
 * in a row the peer is silent. NOMEM. */
int liveness_review(struct gossip_node *node, uint32_t peer);

/* How long an exchange may stay without an answer: a period, or longer if the path to the peer is
 * long. Shorter if other nodes have trouble to hear the peer. */
uint64_t liveness_patience(const struct gossip_node *node, const struct peer *peer);

/* Call these when peer has answered an exchange; and when its address is proven, before it counts
 * as alive. */
void liveness_note_answer(struct gossip_node *node, struct peer *peer);
void liveness_note_met(struct gossip_node *node, struct peer *peer);

/* Whether to leave out a hello that is due, because other nodes hear the member there. */
bool liveness_spares_hello(const struct gossip_node *node, const struct target *target);

/* Call this when teller says that a peer cannot reach us. seeker may be NO_PEER. */
void liveness_note_sought(struct gossip_node *node, uint32_t teller, uint32_t seeker);

#endif
