/*
 * Paced pulls: what to ask for while pulled events wait for those of other authors.
 *
 * THE PROBLEM
 *
 * A pull names at most 22 authors. If more have written in turns, all that it brings waits for the
 * others. It fills the room for held-back events, is dropped, and comes again. Two writers are
 * enough for that if one writes rarely: a peer sends a run only up to a seal, and may have only the
 * seal of every 64th event.
 *
 * THE RULES
 *
 *   1. A pull asks for everything until a pulled event waits. Its answer is ended if it piles up.
 *   2. Then pulls are paced. They ask for each author only up to its horizon: a multiple of 64,
 *      which lies further ahead the more of the last deliveries were that author's. A short
 *      rest is asked for whole, or each former epoch of a member would cost a round trip.
 *   3. Authors come first that are waited for and hold nothing, beginning with those that the
 *      oldest event waits for. If the room is half full, or an author has lost events for
 *      lack of room, that author is asked for only once it holds nothing.
 *
 * WHY IT PROGRESSES
 *
 * Causes form no cycle, so each chain of waits ends at an author that holds nothing. The peer that
 * sent the waiting event has delivered it, so it has that author's next event. A horizon is a
 * required seal or lies past the peer's last event, so a run comes. That run is delivered, or it
 * begins with an older event than the one that waited for it. This can repeat only once for each
 * author. A full room does not undo it, because the node delivers before it drops, and keeps the
 * oldest waiting event (state/held.h).
 */
#ifndef GOSSIP_HORIZON_H
#define GOSSIP_HORIZON_H

#include "gossip/state/state.h"

struct need {
    uint8_t author[GOSSIP_ID_SIZE];
    uint64_t last; /* We need all events up to this one; 0: none. */
    uint64_t cut;  /* The peer's cut, if we need the record that made it; else 0. */
};
constexpr int NEEDS_MAX = 64;

/* Whether pulls must be paced now. */
bool horizon_applies(const struct gossip_node *node);

/* Whether more of this pull's answer would only wait. */
bool horizon_is_overrun(const struct gossip_node *node, const struct pull *pull);

/* Makes the needs of a paced pull from peer, the most urgent first, and returns their number. shown
 * are the needs that a pull would have otherwise. */
size_t horizon_limit(const struct gossip_node *node, const struct peer *peer,
                     const struct need *shown, size_t count, struct need ret_needs[NEEDS_MAX]);

#endif
