/*
 * Passing on: how a new event reaches nodes that its author does not reach. The author pushes the
 * event to all nodes that it hears. A node that delivers the event passes it on, but only between
 * two peers that do not hear each other. For that, nodes tell each other whom they hear
 * (neighbours.h). In a full mesh nobody passes on anything, unless a writer on a narrow line has
 * asked for that (forward.h).
 *
 * If events of an author reach a node by several ways, the node prunes all but one. What is left is
 * a tree for each author, as in Plumtree (Leitao, Pereira and Rodrigues, "Epidemic Broadcast
 * Trees", 2007): exchanges are its lazy links, and a pull grafts.
 */
#ifndef GOSSIP_SPREAD_H
#define GOSSIP_SPREAD_H

#include "gossip/base/bytes.h"
#include "gossip/gossip.h"
#include "gossip/state/activity.h"
#include "gossip/sync/send/relay.h"
#include "gossip/format/wire.h"

struct gossip_node;
struct peer;

/* Notes whom a peer hears, and which author's events it gets from others. */
enum gossip_verdict spread_receive(struct gossip_node *node, uint32_t peer, struct reader message,
                                   int *ret_error);

/* A peer has pushed a part of a run, with this verdict. If this node already had the run, tells the
 * peer once that it need not push more events of that author. NOMEM. */
int spread_note_push(struct gossip_node *node, struct peer *peer, const struct wire_run_part *part,
                     enum gossip_verdict verdict);

/* Call this when another member's event depends on this author's events up to seq, which were not
 * pushed to us. An author that does this often counts as "selective": see push_causes(). */
void spread_note_missed(struct gossip_node *node, const uint8_t id[GOSSIP_ID_SIZE], uint64_t seq);

/* Pushes new events: our own to all alive peers, or to relays in a large cluster; those of others
 * to the peers that the sender does not reach. Own events that soon follow others wait for a few
 * milliseconds, so that one push has them all. IO, DAMAGED, NOMEM. */
int spread_push(struct gossip_node *node);

/* This node has made a record (source is NO_PEER), or has got it from source. Tells the peers that
 * source does not reach: by a push if it is a new eviction or certificate, and by an exchange. A
 * record that was pulled is not new, since it may be one of thousands. NOMEM. */
int spread_record(struct gossip_node *node, uint32_t source, const uint8_t id[GOSSIP_ID_SIZE],
                  bool is_new);

/* The node stops. Pushes the own events that still wait, and to all peers those that a forwarder
 * may not have passed on, or the last ones if a narrow line sent them to only a few. IO, DAMAGED,
 * NOMEM. */
int spread_push_rest(struct gossip_node *node);

uint64_t spread_deadline(const struct gossip_node *node);

/* Why the node's last push of its own events went to only some peers, if that was lately and any
 * peer is still alive. */
enum push_limit spread_limit(const struct gossip_node *node);

#endif
