/*
 * Walking the trie: two nodes have more authors than fit into a list, and find those that differ. A
 * message shows the hashes of the children of a trie node. The other side answers with the children
 * of those that differ, or with all authors below a child that has few. docs/reference/protocol.md,
 * "Messages".
 *
 * Neither side keeps anything from one message to the next. If a message is lost or has no room for
 * all, the next exchange finds the rest.
 *
 * A child's hash has only 4 bytes. That is enough, because each exchange uses another key, so the
 * next one finds a difference that a collision has hidden.
 */
#ifndef GOSSIP_WALK_H
#define GOSSIP_WALK_H

#include "gossip/base/bytes.h"
#include "gossip/gossip.h"
#include "gossip/format/wire.h"

struct gossip_node;
struct peer;

/* Sends peer the hashes below the root. NOMEM. */
int walk_begin(struct gossip_node *node, uint32_t peer, const uint8_t exchange[GOSSIP_NONCE_SIZE]);

/* Handles a message of a walk. Answers with at most one datagram, which is
 * at most twice as large. NOMEM. */
enum gossip_verdict walk_receive(struct gossip_node *node, uint32_t peer, struct reader message,
                                 int *ret_error);

/* Call this before a walk, which finds out again whether too many authors differ. */
void walk_forget_crowding(struct peer *peer);

#endif
