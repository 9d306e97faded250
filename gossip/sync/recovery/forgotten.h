/*
 * Which members may hold own events that this node has forgotten.
 *
 * After a restore, or a reboot that may have been one, a new epoch lets the node write safely. But
 * a member that is off may still hold its earlier events, and a renewal of its key would take those
 * back. So the node compares itself with each member, and saves how far it has come.
 *
 * The meta record "forgotten" is the number 0 if no member is in question. Otherwise it is a byte
 * 1, or 2 after a rollback in place, followed by the first 8 bytes of the key of each member that
 * has been compared.
 */
#ifndef GOSSIP_FORGOTTEN_H
#define GOSSIP_FORGOTTEN_H

#include "gossip/state/state.h"

/* Whether this is our record; and takes it, once the peers are loaded. */
bool forgotten_is_in(const struct gossip_meta_record *meta);
void forgotten_load(struct gossip_node *node, const struct gossip_meta_record *meta);

/* There is a new reason to think that the store was set back, so no comparison counts any more. The
 * second saves that. NOMEM. */
void forgotten_begin(struct gossip_node *node);
[[nodiscard]] int forgotten_save(struct gossip_node *node);

/* Whether peer may hold such events. */
bool forgotten_may_be_at(const struct gossip_node *node, const struct peer *peer);

int forgotten_time(struct gossip_node *node);

#endif
