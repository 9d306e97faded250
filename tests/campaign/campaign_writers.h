/*
 * The writers of a campaign turn its publications into puts and deletes. They read keys and
 * cursors, keep what they got, and use it then or much later, at the same node or at another.
 */
#ifndef GOSSIP_LAB_CAMPAIGN_WRITERS_H
#define GOSSIP_LAB_CAMPAIGN_WRITERS_H

#include "tests/campaign/plan.h"

struct writers;

/* plan and world are lent. If the plan has no keys, writers publish plain events and never read. */
struct writers *writers_create(const struct plan *plan, struct world *world);
void writers_destroy(struct writers *writers);

/* Call this before each action. Somebody may read at its node. */
void writers_begin(struct writers *writers, const struct action *action);

/* Like world_publish(). */
bool writers_publish(struct writers *writers, unsigned node, const void *payload, size_t size);

/* May put a key if it is absent, as a program does when its node has started. */
void writers_set_default(struct writers *writers, unsigned node);

/* Puts a key that only this node writes, always with the same value. */
void writers_register(struct writers *writers, unsigned node, uint64_t ttl_ms);

/* If the plan has additions: reads their sum, and the count of keys. */
void writers_read_counts(struct writers *writers, unsigned node);

#endif
