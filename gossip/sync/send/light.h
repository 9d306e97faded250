/*
 * Light pushes: small events now and then, between nodes that are far apart.
 *
 * THE PROBLEM
 *
 * After a usual push, nodes exchange digests at a quick pace until all are in step, because the
 * push may have been lost. For one small event, that costs many times its own bytes.
 *
 * So the receiver acks a light push at once, and the sender repeats it twice if no ack comes
 * (flow.h). Neither of them wakes. But a writer may die before it repeats, and a forwarder may
 * leave a node out. So each node that has got a light push asks the next peer in the ring of keys
 * for a receipt, and begins an exchange if that lacks something.
 *
 * THE STATES
 *
 *   resting     No light push has come or left lately. No timer runs.
 *   checking    A check is due every three periods. Once nothing is new, that pause doubles.
 *
 * THE RULES
 *
 *   1. Pushes are light only if most peers are far, few events come, and the node has not just met
 *      a peer. An experiment that switches a mechanism off gets none.
 *   2. An ack only stops the repeats to its sender. It never counts as a receipt.
 *   3. Whatever goes wrong wakes the node, so exchanges still guarantee the delivery.
 *   4. The forwarder cannot be trusted to check the peer after it. So the writer makes that peer
 *      its monitor if it can, and the next one in the ring checks it too.
 *
 * light_check() asserts the states.
 */
#ifndef GOSSIP_LIGHT_H
#define GOSSIP_LIGHT_H

#include "gossip/state/state.h"

/* Call this when an exchange was answered. Notes whether most peers are far. */
void light_review(struct gossip_node *node);

/* Whether events of this size are small, and this node is one that treats those apart. */
bool light_is_small(const struct gossip_node *node, uint64_t bytes);

/* Whether they may go as a light push now. */
bool light_suits(const struct gossip_node *node, uint64_t bytes);

/* A light push of this author's events has left, or has come from source (else NULL). Plans the
 * check of the adjacent peers in the ring. */
void light_note_push(struct gossip_node *node, const struct peer *source,
                     const uint8_t *author_key);

/* We have had to pull small events from source. The adjacent peers in the ring may lack them too,
 * and behind NATs no other path may be open. So they learn of them at once. */
void light_note_missed(struct gossip_node *node, uint32_t source);

/* Whether light pushes may explain a difference from peer that an exchange shows now. */
bool light_is_under_way(const struct gossip_node *node, const struct peer *peer);

/* A receipt of peer is complete. Returns whether it answers a check. */
bool light_note_receipt(struct gossip_node *node, struct peer *peer);

/* Returns a peer that must be asked for a receipt now, or NULL. */
struct peer *light_take_check(struct gossip_node *node);

uint64_t light_deadline(const struct gossip_node *node);
void light_check(const struct gossip_node *node, const struct sample *sample);

#endif
