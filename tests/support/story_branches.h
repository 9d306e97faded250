/*
 * For stories in which a node has not noticed its restore, and nodes prune the two branches.
 */
#ifndef TESTS_STORY_BRANCHES_H
#define TESTS_STORY_BRANCHES_H

#include "tests/support/story_values.h"

/* All but the office are limited. Of them, only the writer may write STORY_KEY. */
enum { BRANCHES_OFFICE, BRANCHES_SHOP, BRANCHES_WITNESS, BRANCHES_WRITER, BRANCHES_NODES };

/* The office puts "on", which the shop prunes. It is then restored, and prunes another event under
 * the dot of that value. Its new branch begins with a put of key, or with a plain event if key is
 * NULL. The writer has the value, and has just started. */
struct world *story_prune_two_branches(struct story *story, const char *key);

/* Puts a value under another key than STORY_KEY. This must succeed. */
void story_puts_at(struct world *world, unsigned node, const char *key);

/* The office prunes what has arrived meanwhile, and is then told to take the floor of the shop. */
void story_take_floor_of_shop(struct world *world);

enum { LOST_OWNER, LOST_FULL, LOST_PRUNER };

/* The owner was restored, has written a new branch, and is stopped. The pruner has pruned that
 * branch. The full node has just met the pruner, and has the only copy of the lost event, ret_dot.
 */
struct world *story_fill_holder_of_lost_branch(struct story *story, struct gossip_dot *ret_dot);

#endif
