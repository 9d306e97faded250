/*
 * I13: what nodes say of their health is what the world knows.
 */
#ifndef TESTS_CAMPAIGN_HEALTH_H
#define TESTS_CAMPAIGN_HEALTH_H

#include "cmd/lab/sim/world/world.h"

/* Lets time pass. If that is an hour, each node must then call the members unheard that were down
 * or split off all the time. Without a copy, no node may ever say that a member runs twice.
 * Nor may it blame a member for unanswered exchanges, if that is only slow to reach, or down. */
void health_run(struct world *world, uint64_t ms);

/* The nodes agree and are quiet: none may report trouble with itself or a member that is up. */
void health_require_sound(struct world *world);

/* The nodes agree. Starts a copy of one that cannot hear its original, and lets the original write.
 * If a peer that the original shows as alive answers none of its exchanges, the original must
 * report a problem, and a third node must say that this member runs twice. Then puts the copy away.
 * Returns how many such peers there were. */
struct campaign;
unsigned health_hide_copy(struct campaign *campaign);

#endif
