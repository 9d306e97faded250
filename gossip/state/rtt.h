/*
 * The round trip to a peer, and how long to wait for its answers.
 */
#ifndef GOSSIP_RTT_H
#define GOSSIP_RTT_H

#include "gossip/state/peers.h"

/* Notes how long peer took to answer. */
void peer_note_rtt(struct peer *peer, uint64_t rtt_ms);

/* Notes how long a save takes here and at peer. That time does not make the peer far. */
void peer_note_saves(struct peer *peer, uint64_t own_ms, uint64_t its_ms);

/* As peer_note_rtt(), for the answer to what was sent at sent_ms. After a stall at either end,
 * answers come late although the path is as quick as before. So if one outlasts our patience or
 * ends a silence, this asks for another exchange, and forgets the leap if that is answered as
 * usual. */
void peers_note_answer(struct peers *peers, struct peer *peer, uint64_t sent_ms, uint64_t now_ms);

/* How long to wait for an answer of peer. After that, what was sent counts as lost. */
uint64_t peer_patience(const struct peer *peer);

/* Replaces the estimate, where the caller knows better than the past answers. */
void peer_assume_rtt(struct peer *peer, uint64_t rtt_ms);

/* The peer may be on another path now, so its shortest round trip no longer counts. */
void peer_forget_nearness(struct peer *peer);

#endif
