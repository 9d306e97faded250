/*
 * Which events each member has saved. A claim counts only if its hash is that of our event: so
 * nobody can claim what it has never seen, and no fork goes below a floor while both branches are
 * present.
 */
#ifndef GOSSIP_HOLDINGS_H
#define GOSSIP_HOLDINGS_H

#include "gossip/membership.h"
#include "gossip/state/state.h"

/* Notes that peer has all that we have; or what it has told of one author. DAMAGED, IO, NOMEM. */
int holdings_note_all(struct gossip_node *node, struct peer *peer);
int holdings_note(struct gossip_node *node, struct peer *peer, const uint8_t *exchange,
                  const struct digest_entry *entry);

/* Notes that peer holds another event under this dot; and whether such a difference still stands.
 * A proof of the fork ends it. */
void holdings_note_difference(const struct gossip_node *node, struct peer *peer,
                              struct gossip_dot dot);
bool holdings_differ(const struct gossip_node *node, const struct peer *peer);
bool holdings_differ_in_own(const struct gossip_node *node, const struct peer *peer);

/* How many of the events delivered here it has not confirmed. */
uint64_t holdings_lacks(const struct gossip_node *node, const struct peer *peer);

/* Whether a member has neither left nor been evicted. */
bool holdings_takes_part(const struct peer *peer);

/* Whether we know that it stores events. An observer does not. */
bool holdings_keeps_events(const struct gossip_node *node, const struct peer *peer);

/* Whether we keep events for it: it takes part, and is not absent. */
bool holdings_is_present(const struct gossip_node *node, const struct peer *peer);

/* Whether a limit has pruned events that it has not confirmed. */
bool holdings_is_overtaken(const struct gossip_node *node, const struct peer *peer);

/* Why it keeps this node from pruning. */
enum gossip_hold holdings_hold(const struct gossip_node *node, const struct peer *peer);

#endif
