/*
 * Upload slots: whom a narrow line (uplink.h) serves.
 *
 * Each flow has a least window, so flows to all peers together would overrun the line, and hardly
 * any run would arrive whole. A line that serves few peers at a time finishes its runs, and those
 * peers can serve the others.
 *
 * Pushes. New events go to as many peers as the line can carry, and always to the same ones. The
 * others learn of them by exchanges. A peer that hears none of the chosen ones gets pushes too.
 * Without a forwarder, the first peer that gets pushes has the forwarder's claim to the line.
 * Small events that overtake a transfer (flow.h) go to its peer in any case.
 *
 * Answers. A peer is served unless peers that it hears already pass on as much as the line carries.
 * A peer with a clearly better line takes the slot of a worse one. Peers that do not hear each
 * other, as in a star, are served side by side, as far as their least windows fit the line. A peer
 * needs no slot for events that it has written itself.
 *
 * A peer with a slot may be slow, or keep the events to itself. So after its first moments it
 * counts only with what it takes, and a wrong verdict on the line turns nobody away for long. A
 * peer that is turned away takes the slot if it still asks for the same event after the line has
 * had twice the time for what was under way, or has not been busy for half a minute.
 */
#ifndef GOSSIP_SLOTS_H
#define GOSSIP_SLOTS_H

#include "gossip/state/state.h"

/* Whether to push to peer, beside the receivers that are chosen already. */
bool slots_admit_push(struct gossip_node *node, const struct peer *peer, const uint32_t *receivers,
                      size_t count);

/* Whether to answer the wants of a pull. The flow to peer has begun the answer. */
bool slots_admit_answer(struct gossip_node *node, struct peer *peer, const struct wire_pull *pull);

/* Whether an answer may go on. It may have begun before the line was found narrow. */
bool slots_keep_answer(struct gossip_node *node, struct peer *peer);

/* The answer to peer is about to end. If it is unfinished, the peer keeps its slot until it has
 * asked for the rest. Another peer would have to begin the run anew. */
void slots_note_end(const struct gossip_node *node, struct peer *peer);

/* Whether peer has a slot, or has just had one and may ask for more. */
bool slots_was_served(const struct gossip_node *node, const struct peer *peer);

#endif
