/*
 * Plans beside the usual ones, for mistakes that these give no occasion to.
 */
#ifndef TESTS_MUSEUM_PLANS_H
#define TESTS_MUSEUM_PLANS_H

#include "tests/campaign/plan.h"

typedef void plan_drawer(struct plan *plan, uint64_t seed);

/* What campaigns carry out. */
void plan_draw_usual(struct plan *plan, uint64_t seed);

/* The same, and a part of what is published is empty. */
void plan_draw_empty(struct plan *plan, uint64_t seed);

/* One node hears what another writes, lacks the one small event that all of it is a consequence of,
 * and cannot ask anybody for that: all links from it are cut, and the one from its author. */
void plan_draw_flood(struct plan *plan, uint64_t seed);

/* The usual ones, some of which end in a split of hours. */
plan_drawer plan_draw_nights;

/* A node leaves, the others prune that, and the node is restored. */
plan_drawer plan_draw_undone_leaving;

/* A new node starts while it is cut off from a cluster with values. */
plan_drawer plan_draw_late_start;

/* The only lasting node is cut off from its guests for longer than they last. */
plan_drawer plan_draw_lonely_server;

/* Each branch of a fork reaches another node, and one side prunes its branch. */
plan_drawer plan_draw_pruned_fork;

#endif
