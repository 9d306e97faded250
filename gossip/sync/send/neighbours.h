/*
 * Neighbours: nodes tell each other whom they hear.
 *
 * THE PROBLEM
 *
 * A node passes an event on only between two peers that do not hear each other (spread.h), so it
 * must know whom each peer hears. But in a full mesh nobody needs to be told anything, and after
 * one death not every node should tell every other.
 *
 * THE STATES
 *
 * For each peer, this node is in one of these states.
 *
 *   untold      The peer assumes that we hear all nodes.
 *   repeating   We have sent it a list, and send that again with the next few exchanges.
 *   told        It has the list, or has lost all copies of it.
 *
 * THE RULES
 *
 *   1. Changes wait for a second, so that one message has them all.
 *   2. A peer gets a first list only if it hears a node that we miss, or relies on our reports
 *      although it hears most nodes. After that it gets each change. But once a few peers have told
 *      of a loss, and nobody hears that node, the first kind gets it only by an exchange.
 *   3. A list names those that we hear or those that we miss, whichever are fewer, and has a bound.
 *   4. A list counts only if it came in a later box than the one before.
 *   5. If a peer misses a node that we hear, we ask that node soon: it may be gone, or lack events.
 *      If we leave that node to our gateway (members/nat.h), we ask the gateway.
 *   6. With more than 32 peers: when a node starts again after nobody has heard it, we strike it
 *      from the lists that miss it.
 *
 * neighbours_check() asserts the bounds.
 */
#ifndef GOSSIP_NEIGHBOURS_H
#define GOSSIP_NEIGHBOURS_H

#include "gossip/state/state.h"

/* Sends a Spread message; and notes the list of one that has come, if it has any. NOMEM. */
int neighbours_send(struct gossip_node *node, uint32_t peer, const struct wire_spread *spread);
int neighbours_note(struct gossip_node *node, uint32_t peer, const struct wire_spread *spread);

/* Whether peer hears at most half of the other nodes. Then few nodes could bring it an event that
 * is lost on the way from its author. */
bool neighbours_is_remote(const struct gossip_node *node, const struct peer *peer);

/* Whether peer is remote, and also hears fewer nodes than we do. So nodes that all hear each other
 * are no leaves, even if most members are off or at another site. */
bool neighbours_is_leaf(const struct gossip_node *node, const struct peer *peer);

/* Call this when a vouch or a report has said that others hear member. */
void neighbours_note_indirect(struct gossip_node *node, const struct peer *member);

/* We have reported on member to asker (reports.h). */
void neighbours_note_report(const struct gossip_node *node, struct peer *asker,
                            const struct peer *member);

/* We push new events to peer, which may not get them from any other node. Plans an exchange that
 * shows whether they have arrived: soon, or at once if the peer was silent for long. */
void neighbours_plan_check(struct gossip_node *node, struct peer *peer);

/* An exchange with peer begins, or a far peer has begun one. Tells the peer again whom we hear, if
 * that is still to be repeated. NOMEM. */
int neighbours_tell_again(struct gossip_node *node, uint32_t peer);

/* The same when peer has begun an exchange. It then also gets a first list that rule 2 withholds.
 */
int neighbours_answer(struct gossip_node *node, uint32_t peer);

/* A peer has become alive. The peers that were told that we miss some node get the new list with
 * all its repeats, because nothing else would ever correct them. */
void neighbours_note_alive(struct gossip_node *node, const struct peer *member, bool has_restarted);

/* A member that was absent is back: informant is that member, or reports on it. Makes the peers
 * that do not hear informant ask us for a report. Else the news would rest at each hop for up to
 * half an hour. */
void neighbours_pass_on_return(struct gossip_node *node, const uint8_t informant[GOSSIP_ID_SIZE]);

/* Also seeks relays. NOMEM. */
int neighbours_time(struct gossip_node *node);
uint64_t neighbours_deadline(const struct gossip_node *node);
void neighbours_check(const struct gossip_node *node, const struct sample *sample);

#endif
