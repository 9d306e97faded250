/*
 * Records first: a node takes no event of a peer that it has met anew, and hands on no secret that
 * a peer has told, until it has that peer's records. One of them may evict a member that it still
 * talks to. docs/reference/protocol.md, "Records first".
 */
#ifndef GOSSIP_RECORDS_FIRST_H
#define GOSSIP_RECORDS_FIRST_H

#include "gossip/state/state.h"

/* Call this when a peer is met anew; and when it has told the secret of this generation, which we
 * withhold. */
void records_first_begin(struct peer *peer);
void records_first_note_secret(struct gossip_node *node, struct peer *peer, uint32_t generation);

/* Whether the peer's events must wait. */
static inline bool records_first_waits(const struct peer *peer)
{
    return peer->records_first.passes > 0;
}

/* Call these for a digest that shows the same records as ours; and for the list of records in
 * an answer, of which we need so many. A peer sends none if it has seen no difference. NOMEM. */
int records_first_note_same(struct gossip_node *node, struct peer *peer);
int records_first_note_list(struct gossip_node *node, struct peer *peer,
                            const struct wire_list *list, size_t needed);

/* Call this when the peer's events wait for its records. Begins the next exchange at once, unless
 * too many such exchanges have brought no record. */
void records_first_hurry(struct gossip_node *node, struct peer *peer);

/* Call this when the whole answer to a pull for records has come. */
void records_first_note_answer(struct peer *peer, bool has_brought);

#endif
