/*
 * Forwarding: a writer on a dear line (uplink.h) sends one copy of its events. One peer, the
 * forwarder, pushes them to all nodes that it hears. The writer itself pushes only to the rest.
 *
 * Choosing. Peers say how well they could forward. The writer takes the nearest one with a wide
 * line that hears most of the others. A forwarder whose own line turns out to be narrow says so,
 * and is replaced. If no peer suits, the writer pushes directly, since forwarding would only move
 * the load. With GOSSIP_SINGLE_COPY it takes a narrow peer then, and last one that has the option
 * too.
 *
 * Watching. The writer does not trust its forwarder. About once a second, while events are under
 * way, it asks the forwarder how far it has them. It asks a second peer, the monitor, whether that
 * has got what the forwarder had a second ago. The monitor then begins an exchange with each peer
 * that may still lack those events, so the forwarder cannot leave single nodes out. Two bad answers
 * in a row, or none, replace the forwarder. A forwarder that lags is excused while it takes bytes
 * as fast as our line carries them, and has not yet taken enough. The writer has more patience
 * while its queue drains, and on a very slow line.
 *
 * Withholding. An exchange often shows a peer events that are still on their way to it. If it
 * pulled them from the writer, the line would carry them again. So while events are under way, the
 * writer does not serve its own to the nodes that the forwarder hears. It does if two forwarders in
 * a row have failed, or if a peer keeps asking for an event that the monitor has long had.
 *
 * Versions before 0.6.0 do not answer, so they are never chosen. They get usual pushes from the
 * forwarder.
 */
#ifndef GOSSIP_FORWARD_H
#define GOSSIP_FORWARD_H

#include "gossip/base/bytes.h"
#include "gossip/state/state.h"

enum gossip_verdict forward_receive(struct gossip_node *node, uint32_t peer, struct reader message,
                                    int *ret_error);

/* Call this before a push of own events from first on, which have this size. Returns whether they
 * go to the forwarder. */
bool forward_take(struct gossip_node *node, uint32_t author, uint64_t first, uint64_t bytes);

/* Whether we rely on the forwarder to bring our events to this peer. */
bool forward_covers(const struct gossip_node *node, const struct peer *peer);

/* Whether to push nothing for now. A very slow line has just been found full, and direct pushes
 * would drown the search for a forwarder. */
bool forward_is_sought(const struct gossip_node *node);

/* Returns true once for each new forwarder. */
bool forward_take_change(struct gossip_node *node);

/* Peer asks for an author's events from first on. Returns whether it must get them elsewhere. */
bool forward_withholds(struct gossip_node *node, struct peer *peer, uint32_t author,
                       uint64_t first);

/* The node stops, and can watch no longer. Returns the first own event that may not have reached
 * all peers, or 0. */
uint64_t forward_stop(struct gossip_node *node);

/* Runs after the pushes of a batch. NOMEM. */
int forward_time(struct gossip_node *node);
uint64_t forward_deadline(const struct gossip_node *node);
void forward_check(const struct gossip_node *node, const struct sample *sample);

#endif
