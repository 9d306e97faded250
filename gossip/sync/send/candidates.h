/*
 * Candidates: whether a writer's events should go through a forwarder, and through which peer.
 * forward.h hands the events over, and watches that peer.
 *
 * A writer on a dear line always wants a forwarder. Any other writer with far peers wants one if a
 * copy for each peer would take longer than the hop, or if NATs may have closed its direct paths.
 *
 * The forwarder must hear most nodes, and its line must be much wider than ours. Otherwise
 * forwarding would only move the load. With GOSSIP_SINGLE_COPY any peer will do, and one that has
 * that option too comes last. Among the peers that suit, the announced rate decides, and then the
 * round trip. A rate only orders the candidates: a peer that fails is passed over for a time that
 * doubles with each failure.
 */
#ifndef GOSSIP_CANDIDATES_H
#define GOSSIP_CANDIDATES_H

#include "gossip/state/state.h"

/* Decides whether new events of this size should go through a forwarder. */
bool candidates_are_wanted(struct gossip_node *node, uint64_t bytes);

/* The best forwarder, and the best monitor beside the present forwarder; NULL if none suits. */
struct peer *candidates_find_forwarder(const struct gossip_node *node);
struct peer *candidates_find_monitor(const struct gossip_node *node);

/* Whether peer still suits for each of the two jobs. */
bool candidates_may_forward(const struct gossip_node *node, const struct peer *peer);
bool candidates_may_monitor(const struct gossip_node *node, const struct peer *peer);

/* Whether we rely on the present forwarder to bring our events to this peer. */
bool candidates_is_covered(const struct gossip_node *node, const struct peer *peer);

/* Call this when peer has failed at one of the jobs. */
void candidates_bar(const struct gossip_node *node, struct peer *peer);

/* Asks the gateway and the nearest peers how well they could forward, until enough good ones are
 * known. A node whose line has room needs only one, and does not search for long. NOMEM. */
int candidates_seek(struct gossip_node *node);

#endif
