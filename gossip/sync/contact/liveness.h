/*
 * Liveness: when a peer is called silent, because it leaves exchanges without an answer or has said
 * goodbye.
 */
#ifndef GOSSIP_LIVENESS_H
#define GOSSIP_LIVENESS_H

#include "gossip/base/bytes.h"
#include "gossip/state/state.h"

/* If a peer has left an exchange without an answer for too long, that counts as missed; after a few
 * in a row the peer is silent. NOMEM. */
int liveness_review(struct gossip_node *node, uint32_t peer);

/* How long an exchange may stay without an answer: a period, or longer if the path to the peer is
 * long. Shorter if other nodes have trouble to hear the peer, or if options.probe_ms is short. */
uint64_t liveness_patience(const struct gossip_node *node, const struct peer *peer);
uint64_t liveness_least_patience(const struct gossip_node *node); /* For a peer that is near. */

/* Call these when peer has answered an exchange; and when its address is proven, before it counts
 * as alive. */
void liveness_note_answer(struct gossip_node *node, struct peer *peer);
void liveness_note_met(struct gossip_node *node, struct peer *peer);

/* A peer has answered a request that stands for an exchange (light.h). */
void liveness_note_check(struct gossip_node *node);

/* A valid box has come from peer. */
void liveness_note_box(struct gossip_node *node, struct peer *peer);

/* Until an idle path has shown that no NAT is before this node, it keeps the path from its gateway
 * open. NOMEM. */
int liveness_time(struct gossip_node *node);
uint64_t liveness_deadline(const struct gossip_node *node);

/* Call this when teller says that a peer cannot reach us. seeker may be NO_PEER. Unless is_lost,
 * that peer only waits for a receipt. */
void liveness_note_sought(struct gossip_node *node, uint32_t teller, uint32_t seeker, bool is_lost);

/* Tells all alive peers that this boot ends. NOMEM. */
int liveness_say_goodbye(struct gossip_node *node);
enum gossip_verdict liveness_receive_goodbye(struct gossip_node *node, uint32_t peer,
                                             struct reader message, int *ret_error);

/* Call this when a process of peer is known to run although it has said goodbye. */
void liveness_forget_goodbye(struct peer *peer);

#endif
