/* What a program may do at a node that lacks values. sync/progress/readiness.h has the rule. */
#ifndef GOSSIP_LIBRARY_LACKING_H
#define GOSSIP_LIBRARY_LACKING_H

#include "gossip/gossip.h"
#include "gossip/values.h"

/* Whether the store says neither that the node has had all values, nor that it was made to join. */
bool host_lacks_stage(const struct gossip *gossip);

/* Notes that this new node was made to join a cluster. If it saves that: errors as of the store. */
int host_note_joiner(struct gossip *gossip, bool saves);

/* As gossip_values_ready(), for a node that can be read. */
int host_admit(struct gossip *gossip, enum gossip_use use);

/* Whether the store is so full that a delete does not wait for the values. */
bool host_excuses_deletes(const struct gossip *gossip);

/* Whether the node has its values, and is still a member. */
bool host_is_complete(struct gossip *gossip);

/* Whether it lacks them, and has always done so. This also holds for a node without a transport. */
bool host_has_never_had_values(const struct gossip *gossip);

/* How much longer a wait for values may last. It ends when no event or part of a floor has arrived
 * for STALL_MS. */
constexpr int STALL_MS = 60000;
uint64_t host_values_patience_ms(struct gossip *gossip, uint64_t waited_ms);

#endif
