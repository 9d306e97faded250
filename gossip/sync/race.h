/*
 * Races: two peers send us the same events, and one of them should stop.
 *
 * Bytes prove to be events only at the end of their run, which on a slow line can take minutes.
 * Meanwhile we cannot tell an honest source from one that trickles bytes to hold an author back. So
 * when a source has brought no whole run for a while, or pauses, pull.c asks a second one. If that
 * is much faster, the first was the limit, and the second finishes. If not, our own line is the
 * limit. Then the source that is behind stops, and the other gets twice as long until the next
 * race.
 *
 * A source that has sent more than the longest run without completing one wins no more races. A
 * winner that slows down to a quarter of the loser's rate must race again at once.
 */
#ifndef GOSSIP_RACE_H
#define GOSSIP_RACE_H

#include "gossip/state/state.h"

/* A pull from peer begins. */
void race_enter(struct peer *peer);

/* A part of the answer has come. Returns the peer to which this one has lost a race, or NULL. */
struct peer *race_note_part(struct gossip_node *node, struct peer *peer,
                            const struct wire_run_part *part, bool is_new);

/* Whether peer has sent more than rival of the run that we need next of this author. */
bool race_leads(const struct gossip_node *node, const struct peer *peer, const struct peer *rival,
                const struct author *author);

/* How long a pull keeps others from being asked without bringing a whole run. */
uint64_t race_trust_ms(const struct gossip_node *node, const struct peer *peer);

/* Whether peer leads the one that was last asked for the author, and has sent most of the run. */
bool race_is_nearly_won(const struct gossip_node *node, const struct peer *peer,
                        const struct author *author);

#endif
