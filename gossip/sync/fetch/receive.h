/*
 * Events that arrive. A node verifies a whole run against the chain of its author before any event
 * of the run counts.
 */
#ifndef GOSSIP_RECEIVE_H
#define GOSSIP_RECEIVE_H

#include "gossip/state/state.h"

enum gossip_verdict receive_part(struct gossip_node *node, uint32_t peer,
                                 const struct wire_part *part, int *ret_error);

/* A peer has shown how the chain of an author goes on. Judges a run from that peer that ends where
 * this part of the chain begins. */
int receive_witnessed(struct gossip_node *node, uint32_t peer, const struct proof_half *half);

/* A peer has shown that its chain of an author differs from ours at seq. Asks the peer about it. */
int receive_disagreement(struct gossip_node *node, uint32_t author, uint32_t peer, uint64_t seq);

#endif
