/*
 * Plays the statements prune, leave and evict. Only for play.c.
 */
#ifndef GOSSIP_LAB_PLAY_MEMBERS_H
#define GOSSIP_LAB_PLAY_MEMBERS_H

#include "cmd/sim/play/stage.h"

/* Carries out the statement for one of its nodes. Returns as the stage's calls do. */
bool play_member(struct stage *stage, const struct script *script,
                 const struct statement *statement, unsigned node);

/* Writes to the journal what those of nodes (bits) that run know of members and floors. */
bool play_read_members(struct stage *stage, struct node_set nodes);

#endif
