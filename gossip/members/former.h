/*
 * An author is "former" if its member has left, is out or has expired, or has opened a later epoch.
 * More of its events may still turn up. So we use this only to shorten texts such as cursors, and
 * no value, relation or delivery depends on it.
 */
#ifndef GOSSIP_FORMER_H
#define GOSSIP_FORMER_H

#include "gossip/state/state.h"

/* Whether a member has left, or is out or expired. */
bool former_is_member(const struct gossip_node *node, const struct peer *peer);

/* Returns for each author whether it is former, the caller's to free; NULL without memory. */
bool *former_find(const struct gossip_node *node);

#endif
