/*
 * Relays: in a large cluster an author does not push its events to all nodes, but to a few relays,
 * which push them on.
 *
 * A node reads node ids as digits of two bits, and sorts all other nodes into groups: first those
 * whose first digit differs from its own, one group for each value of that digit; then those whose
 * second digit is the first to differ; and so on. One node of each group is its relay and gets new
 * events for the whole group. The relay does the same within its group. So no message has to list
 * the remaining receivers, and each node gets one copy. As in broadcasts over Kademlia (Maymounkov
 * and Mazieres, 2002), n nodes take log4(n) steps at most.
 *
 * A relay has to agree first. A node without a relay in a group
 * pushes to all nodes of the group. So does one that expects NATs between near nodes.
 */
#ifndef GOSSIP_RELAY_H
#define GOSSIP_RELAY_H

#include "gossip/base/bytes.h"
#include "gossip/gossip.h"

struct gossip_node;

constexpr int RELAY_GROUPS = 4 * 4 * GOSSIP_ID_SIZE;
/* Up to this many peers, pushing to each of them costs no more, and each event arrives one step
 * sooner. */
constexpr int PUSHED_TO_ALL = 32;

/* The group of other, as own sees it: 4 times the place of the first digit that differs, plus
 * other's digit there. A relay pushes on to the groups of later places. */
unsigned relay_group(const uint8_t own[GOSSIP_ID_SIZE], const uint8_t other[GOSSIP_ID_SIZE]);

/* A peer asks whether we pass on what it pushes to us, and we agree; or a peer agrees to do so for
 * us. NOMEM. */
enum gossip_verdict relay_receive_ask(struct gossip_node *node, uint32_t peer,
                                      struct reader message, int *ret_error);
enum gossip_verdict relay_receive_agree(struct gossip_node *node, uint32_t peer,
                                        struct reader message, int *ret_error);

/* Whether relays would bring events of this size to all sooner than our line carries the copies. */
bool relay_is_quicker(const struct gossip_node *node, uint64_t bytes);

/* If many peers are alive, asks peers to be relays in groups that have too few. Returns 1 if it has
 * asked any, 0 if not, or an error: NOMEM. */
int relay_seek(struct gossip_node *node);

/* A peer has left an exchange without an answer. If it is a relay, its group may have missed new
 * events. Begins an exchange with another relay of the group, which then passes them on. */
void relay_missed(struct gossip_node *node, uint32_t peer);

enum relay_part {
    RELAY_NOTHING,   /* We do not push to this peer. */
    RELAY_FOR_IT,    /* We push to the peer for itself alone. */
    RELAY_FOR_GROUP, /* We push to the peer for its whole group. */
};

/* Decides to which peers to push new events. Our own (source is NO_PEER) go to all groups. Those
 * that source has pushed go to our part of the groups if we are its relay, else to nobody.
 * The writer of the events, if it is a peer, gets nothing. ret_parts has one item for each of
 * peers.met. */
void relay_share_out(const struct gossip_node *node, uint32_t source, uint32_t writer,
                     enum relay_part *ret_parts);

#endif
