/*
 * I13: what nodes say of their health is what the world knows.
 */
#ifndef TESTS_CAMPAIGN_HEALTH_H
#define TESTS_CAMPAIGN_HEALTH_H

#include "cmd/sim/world/world.h"

/* Lets time pass. If that is an hour, each node must then call the members unheard that were down
 * or split off all the time. */
void health_run(struct world *world, uint64_t ms);

/* The nodes agree and are quiet: none may report trouble with itself or a member that is up. */
void health_require_sound(struct world *world);

#endif
