/* Judges the health of this node and of each member. Everything that shows health asks here. */
#ifndef GOSSIP_LIBRARY_HEALTH_H
#define GOSSIP_LIBRARY_HEALTH_H

#include "gossip/gossip.h"
#include "gossip/membership.h"

/* As gossip_health(), but it causes no traffic. */
int health_judge(struct gossip *gossip, size_t index, struct gossip_health *ret_health);

/* Asks the peers for what the node needs to know to find out whether it has caught up. */
void health_pursue(struct gossip *gossip);

/* As symptoms_has_forged(). */
bool host_has_forged(const struct gossip *gossip, const struct gossip_address *address);

/* Says hello to the members that do not answer. Returns the time by which those that can be reached
 * will have answered. */
uint64_t host_call_unheard(struct gossip *gossip);

/* Whether that time is still to come. If so, the node's next turn is no later. Ask after each
 * gossip_run(). */
bool host_awaits(struct gossip *gossip, uint64_t until_ms);

/* Compares the wall clock with those of the first peers. Otherwise only a suspicion does that. */
void host_compare_clocks(struct gossip *gossip);

/* Returns whether the node has its values (sync/progress/readiness.h). If not, this call also asks
 * the peers for what the node needs to know to find that out. */
bool health_poll_values(struct gossip *gossip);

#endif
