/*
 * The forwarder's side: passing a writer's events on, and checking as its monitor that another
 * peer does. forward.h has the writer's side.
 *
 * THE PROBLEM
 *
 * A writer may ask for a service that costs us a copy for each peer. It may die without saying so,
 * and it may lie.
 *
 * THE STATES
 *
 * For each peer, this node is in one of two states. A monitor keeps no state.
 *
 *   free      We pass the peer's events on only to those that it does not reach (spread.h).
 *   leased    The peer has asked, and we push its events to all nodes that we hear.
 *
 * THE RULES
 *
 *   1. A lease ends by itself, or at any other question of the writer. The writer renews it.
 *   2. A peer can ask only for its own events.
 *   3. A new lease makes us push the events that we have already, but none of them twice.
 *   4. A monitor begins an exchange with each peer that may lack the events, so the forwarder
 *      cannot leave single nodes out. It leaves a pause between two with the same peer. Light
 *      pushes have their own check (light.h).
 *
 * forwarder_check() asserts the first and the third.
 */
#ifndef GOSSIP_FORWARDER_H
#define GOSSIP_FORWARDER_H

#include "gossip/sync/send/fitness.h"

/* Does what a writer asks, and answers. NOMEM. */
int forwarder_answer(struct gossip_node *node, struct peer *writer,
                     struct forward_message question);

/* A light push of writer asks us to pass on the author's events from first on. */
void forwarder_note_pass(struct gossip_node *node, struct peer *writer,
                         const uint8_t author[GOSSIP_ID_SIZE], uint64_t first);

/* Whether writer has asked us to pass this author's events on. */
bool forwarder_is_asked(const struct gossip_node *node, const struct peer *writer, uint32_t author);

/* Takes a request to pass on events that we had before it came: those of *ret_author from
 * *ret_first on. Returns false if there is none. */
bool forwarder_take_request(struct gossip_node *node, uint32_t *ret_author, uint64_t *ret_first);

void forwarder_check(const struct gossip_node *node, const struct sample *sample);

#endif
