/*
 * Symptoms of faults that only a person can mend. Nothing that a node does depends on them: they
 * only let it say what is wrong.
 *
 * UNANSWERED EXCHANGES. A welcome makes a peer alive, but only an exchange moves events. A peer
 * drops our boxes if it takes our boot for an ended one, because a copy of this node has started
 * later. It still answers our hellos, so it seems alive for ever. We time the exchanges that it
 * leaves unanswered, across all the short silences in between. Such a peer sends its boxes to the
 * copy. If they come here instead, the answers are probably lost on an overloaded line, and the
 * peer gets much more time.
 *
 * A MEMBER THAT RUNS TWICE. Anybody can replay a hello, so a hello of an ended boot proves nothing.
 * An answer to a fresh nonce does. A restart gives the boots A B, and a machine that returns to a
 * snapshot gives A B A. Only two processes that run side by side give A B A B, where each was asked
 * after the one before had answered.
 *
 * HELLOS THAT LEAD TO NOTHING. If a member keeps greeting us and never proves its address, our
 * welcomes probably do not reach it. If greetings keep coming that fit none of our secrets, their
 * sender is probably of another cluster. Both can be replayed or forged, so both are only hints.
 */
#ifndef GOSSIP_MEMBERS_SYMPTOMS_H
#define GOSSIP_MEMBERS_SYMPTOMS_H

#include "gossip/state/state.h"

/* An exchange with peer is about to begin. is_busy: events flow between us, so that earlier
 * exchanges may only have waited in a queue. */
void symptoms_note_exchange(const struct gossip_node *node, struct peer *peer, bool is_busy);

/* peer has answered an exchange. is_last: it is the latest one. */
void symptoms_note_answer(const struct gossip_node *node, struct peer *peer, bool is_last);

/* A new box of peer has come. */
void symptoms_note_box(const struct gossip_node *node, struct peer *peer);

/* A process of peer has answered, from address, a nonce that we made at asked_ms. */
void symptoms_note_process(const struct gossip_node *node, struct peer *peer, uint64_t boot_id,
                           const struct gossip_address *address, uint64_t asked_ms);

/* A valid hello of peer has come from address. */
void symptoms_note_hello(const struct gossip_node *node, struct peer *peer,
                         const struct gossip_address *address);

/* peer has proven a boot and an address. Call it before its state and boot change. */
void symptoms_note_proven(struct peer *peer, uint64_t boot_id);

/* A greeting has come from address, and fits one of our secrets or none. */
void symptoms_note_caller(struct gossip_node *node, const struct gossip_address *address,
                          bool is_foreign);

/* For how long peer has answered no exchange, if that is too long; else 0. */
uint64_t symptoms_unanswered_ms(const struct gossip_node *node, const struct peer *peer);

/* The two processes of peer if it runs twice; else NULL. */
const struct answerer *symptoms_two_processes(const struct gossip_node *node,
                                              const struct peer *peer);

/* From where peer keeps greeting us in vain; NULL if it does not. */
const struct gossip_address *symptoms_one_way(const struct gossip_node *node,
                                              const struct peer *peer);

/* Lists the addresses from which another cluster keeps calling. Returns how many there are. */
size_t symptoms_foreign_callers(const struct gossip_node *node,
                                struct gossip_address ret_addresses[CALLERS_KEPT]);

/* A datagram from address has failed its check, or was accepted; and whether the last of these two
 * has failed. A damaged greeting looks like one of another cluster. */
void symptoms_note_forged(struct gossip_node *node, const struct gossip_address *address);
void symptoms_note_sound(struct gossip_node *node, const struct gossip_address *address);
bool symptoms_has_forged(const struct gossip_node *node, const struct gossip_address *address);

#endif
