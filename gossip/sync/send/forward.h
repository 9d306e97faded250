/*
 * Forwarding, the writer's side: one copy of its events goes to a forwarder, which pushes them to
 * all nodes that it hears. candidates.h chooses that peer, and forwarder.h has its side.
 *
 * THE PROBLEM
 *
 * A copy for each peer can take a narrow line far longer than one copy and a hop. But a forwarder
 * may die, be slow, or keep the events to itself, and no single peer may withhold an event.
 *
 * THE STATES
 *
 *   direct     There is no forwarder. The writer pushes to its peers itself.
 *   idle       A forwarder and a monitor are chosen, and the monitor has confirmed all events.
 *   watched    Some events are not confirmed yet. The writer asks about once a second.
 *
 * THE RULES
 *
 *   1. The monitor is a second peer. It must have what the forwarder had a second ago. After usual
 *      pushes it begins an exchange with each peer that may lack them; light.h checks light ones.
 *   2. Two bad answers in a row, or none, replace the forwarder. Small events then go directly.
 *      The same holds if two other peers lack small events that the monitor has confirmed.
 *   3. A forwarder that lags is excused while it takes bytes as fast as our line carries them, and
 *      has not yet taken enough. A very slow line gives it more time.
 *   4. While a writer on a dear line is watching, it does not serve its events to the nodes that
 *      the forwarder hears, since the line would carry them again. It does if two forwarders in a
 *      row have failed, or if a peer keeps asking for an event that the monitor has long had.
 *   5. Peers on the writer's LAN get its events directly. While it answers them, they leave the
 *      other sites to it, for several times what one copy takes, while those sites get further.
 *
 * forward_check() asserts the states, and that the monitor is not the forwarder.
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

/* After that call: whether the events may go as a light push. A write that waits for members may
 * not if NATs may have closed their paths, because a usual push makes them open those. */
bool forward_may_be_light(const struct gossip_node *node, uint64_t bytes);

/* Returns true once for each new forwarder. */
bool forward_take_change(struct gossip_node *node);

/* Peer asks for an author's events from first on. Returns whether it must get them elsewhere. */
bool forward_withholds(struct gossip_node *node, struct peer *peer, uint32_t author,
                       uint64_t first);

/* A digest or a pull shows that peer has an author's events only up to have. */
void forward_note_lack(struct gossip_node *node, const struct peer *peer, uint32_t author,
                       uint64_t have);

/* Returns the first of the small events that a forwarder has failed to pass on, once; or 0. */
uint64_t forward_take_failed(struct gossip_node *node);

/* The node stops, and can watch no longer. Returns the first own event that may not have reached
 * all peers, or 0. */
uint64_t forward_stop(struct gossip_node *node);

/* So many bytes of another author's events have been delivered. */
void forward_note_events(struct gossip_node *node, uint32_t author, uint64_t bytes);

/* Runs after the pushes of a batch. NOMEM. */
int forward_time(struct gossip_node *node);
uint64_t forward_deadline(const struct gossip_node *node);
void forward_check(const struct gossip_node *node, const struct sample *sample);

#endif
