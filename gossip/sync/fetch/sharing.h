/*
 * Sharing: of the nodes on one LAN, only one fetches a long transfer from another site.
 *
 * THE PROBLEM
 *
 * Tills behind one line would each fetch their own copy. But a peer on our LAN may also have a slow
 * line of its own, stall, or lie, and no peer may withhold events.
 *
 * THE STATES
 *
 *   racing      The node fetches for itself, and measures that. It shows each whole run to the
 *               peers beside it, and takes from them what they have first.
 *   following   One of them, the leader, has won a run. The node asks nobody elsewhere for much.
 *
 * THE RULES
 *
 *   1. Only a whole run with its seal makes a leader, and only once our own rate is known.
 *   2. Each further run earns the time that our own fetch would have taken for it. When we have
 *      fallen behind by a second, or by an eighth of the transfer, we fetch for ourselves again.
 *   3. A leader that has failed does not lead again for a minute. None leads for longer at a time.
 *   4. Only the authors that we were fetching are left to it, and never our own events, the
 *      branches of a fork, or a few events.
 *   5. If a transfer begins at a slow peer beside us, one peer elsewhere races it, once a minute.
 */
#ifndef GOSSIP_SHARING_H
#define GOSSIP_SHARING_H

#include "gossip/state/state.h"

/* Whether the events of an author up to last are left to the leader, instead of asking peer. */
bool sharing_leaves(struct gossip_node *node, const struct peer *peer,
                    const uint8_t author[GOSSIP_ID_SIZE], uint64_t last);

/* Whether peer may be asked for what is already coming by the other way: the LAN or the line. */
bool sharing_may_race(const struct gossip_node *node, const struct peer *peer);

/* Whether peer has lately failed as a leader. It then keeps nobody else from being asked. */
static inline bool sharing_has_failed(const struct gossip_node *node, const struct peer *peer)
{
    return node->now_ms < peer->promise.unled_ms;
}

/* A part of a run has come that we have asked peer for. is_won: it has lengthened the chain. */
void sharing_note_part(struct gossip_node *node, struct peer *peer, const struct wire_run_part *run,
                       bool is_won);

int sharing_time(struct gossip_node *node);
uint64_t sharing_deadline(const struct gossip_node *node);

#endif
