/*
 * Keeping the way to a peer open through firewalls and NATs, which forget an idle path.
 */
#ifndef GOSSIP_KEEPALIVE_H
#define GOSSIP_KEEPALIVE_H

#include "gossip/state/peers.h"

/* Most firewalls and NATs forget a UDP flow after 120 s without a datagram, some after 30 s
 * (RFC 4787, 4.3; nf_conntrack_udp_timeout_stream and nf_conntrack_udp_timeout). */
constexpr int KEEP_FIRST_MS = 100000;
constexpr int KEEP_LEAST_MS = 25000;
/* For peer_leans(): exchanges in a row at the pace of a node that has no other peer. */
constexpr int LEANS_AFTER = 2;
/* If two peers fell silent within this time, the network failed, not a firewall. */
constexpr int TOGETHER_MS = 120000;
/* Keep the way open to at most this many peers. The others hear of events when they ask. */
constexpr int KEPT_OPEN_MAX = 4;

/* Call this when a silent peer speaks to us first, as if it had never noticed. If no other peer
 * fell silent at about the same time, and the pause before was long, there is probably a firewall,
 * which lets in only peers that we have written to lately. From now on we keep the way open. */
void peers_note_firewall(struct peers *peers, struct peer *peer);

/* When the next datagram must pass at the latest to keep the way open; UINT64_MAX: never. */
uint64_t peer_keep_due(const struct peer *peer);

/* Call this when peer begins an exchange with us. */
void peers_note_opening(struct peers *peers, struct peer *peer, uint64_t now_ms);

/* Whether peer seems to hear of events only from us. A node with one peer asks it every
 * KEEP_LEAST_MS when idle. A node with more peers asks them in turn, so less often. */
bool peer_leans(const struct peer *peer);

/* Peers that hear of events only from this node are due soon. */
void peers_stir_leaning(struct peers *peers);

#endif
