/*
 * A former author has left, is out or expired, or has a later epoch. It can still turn out to have
 * more events, so the word only makes texts shorter: no value, relation or delivery depends on it.
 */
#ifndef GOSSIP_FORMER_H
#define GOSSIP_FORMER_H

#include "gossip/state/state.h"

/* Whether a member has left, or is out or expired. */
bool former_is_member(const struct gossip_node *node, const struct peer *peer);

/* Returns for each author whether it is former, the caller's to free; NULL without memory. */
bool *former_find(const struct gossip_node *node);

#endif
