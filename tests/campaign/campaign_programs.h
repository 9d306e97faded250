/*
 * The programs of a joint campaign. Each keeps a copy of values by a view, and reads events by a
 * reader, at its own pace. The copy and the cursors outlive the node's process and its restores.
 */
#ifndef TESTS_CAMPAIGN_PROGRAMS_H
#define TESTS_CAMPAIGN_PROGRAMS_H

#include "tests/campaign/plan.h"

struct programs;

/* world is lent. */
struct programs *programs_create(struct world *world);
void programs_destroy(struct programs *programs);

/* The program at node takes at most so many changes, or events. A view without more changes must
 * have the node's values (I10). An event must have one id everywhere, and no other event that id
 * (I5). */
void programs_view(struct programs *programs, unsigned node, uint64_t most);
void programs_read(struct programs *programs, unsigned node, uint64_t most);

/* All programs stop, so that they keep no node from pruning. */
void programs_close(struct programs *programs);

/* At the end, each reader has got each event or was told of its loss, and each ttl is over. A view
 * of living writers has exactly the values of the nodes that run. */
void programs_require_all(struct programs *programs);

#endif
