/*
 * Claims: which peer is asked for an author's events, and until when.
 */
#ifndef GOSSIP_CLAIMS_H
#define GOSSIP_CLAIMS_H

#include "gossip/state/state.h"

/* Whether to ask peer for this author. If not, it is asked when the one that is asked now fails. */
bool claims_allow(struct gossip_node *node, struct peer *peer, const uint8_t id[GOSSIP_ID_SIZE]);

/* Call the first for each want of a new pull, and the second when the pull is sent. */
void claims_add(struct gossip_node *node, struct peer *peer, struct pull_want *want);
void claims_begin(struct gossip_node *node, struct peer *peer);

/* A part of a run has come that we have asked peer for. Returns false if the peer has lost a race:
 * its claims are released, and the pull must end. */
bool claims_note_part(struct gossip_node *node, struct peer *peer, const struct wire_run_part *run,
                      bool is_new);

/* The peer goes on with another window. Returns false if another peer is bringing the events. */
bool claims_go_on(struct gossip_node *node, struct peer *peer);

/* A pull has ended, so we may ask other peers for the same events. If this peer did not send all
 * that it said it had, we ask them at once. Returns false if no chain has grown or was cut, and not
 * for the first time. */
bool claims_end(struct gossip_node *node, struct peer *peer);

/* Until when no other peer than author->claim.peer is asked; 0: any may be. */
uint64_t claims_until_ms(const struct author *author);

/* How long a pull keeps others from being asked without bringing a whole run. */
uint64_t claims_trust_ms(const struct gossip_node *node, const struct peer *peer);

/* A source must still be sending when it has to race against a second one: until then; or 0. */
uint64_t claims_race_end_ms(const struct gossip_node *node, const struct peer *peer);

/* Call this when a peer is due. */
void claims_time(struct gossip_node *node, struct peer *peer);
void claims_check(const struct gossip_node *node, const struct sample *sample);

#endif
