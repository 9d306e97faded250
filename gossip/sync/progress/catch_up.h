/*
 * Catching up: whether this node has all that a peer had at some moment, however busy both are. The
 * moment is a mark. The first exchanges after it list the peer's authors, and what is missing here
 * of them is the goal. The start of the node is mark 1.
 */
#ifndef GOSSIP_CATCH_UP_H
#define GOSSIP_CATCH_UP_H

#include "gossip/state/state.h"

/* Makes a mark, and begins an exchange with each peer. */
uint64_t catch_up_mark(struct gossip_node *node);

/* Returns whether the node has all that peer had at mark. Also asks for another exchange if one is
 * needed to find that out. */
bool catch_up_pursue(struct gossip_node *node, struct peer *peer, uint64_t mark);

/* Strikes the events that have arrived off the goal for peer. If none is left, the goal is reached:
 * peer->goal.reached grows, and the budgets learn that the node has caught up. */
void catch_up_review(struct gossip_node *node, struct peer *peer);

/* Forgets what peer has listed, and asks it again. */
void catch_up_ask_again(struct gossip_node *node, struct peer *peer);

/* An exchange begins. It may ask peer to list its authors from some id on. */
void catch_up_ask(const struct gossip_node *node, struct peer *peer, struct opening *opening);

/* Adds to the goal the events that peer's answer lists and we lack. place is that of the exchange
 * in peer->rings. The caller has checked that the list is well formed. NOMEM. */
int catch_up_note_answer(struct gossip_node *node, struct peer *peer, size_t place,
                         const struct wire_list *authors);

/* An exchange has shown that some peer has the same as we. */
void catch_up_note_in_step(struct gossip_node *node);

void catch_up_clear(struct gossip_node *node);

#endif
