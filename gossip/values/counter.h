/*
 * A counter is one value for each author that has added to it: that author's total in decimal,
 * under the counter's key, a slash, and the author's id in hex. Only the author writes that key, so
 * no two additions are concurrent.
 */
#ifndef GOSSIP_COUNTER_H
#define GOSSIP_COUNTER_H

#include "gossip/gossip.h"

struct gossip_node;

/* A sign, 19 digits and a NUL. */
constexpr size_t COUNTER_TOTAL_SIZE = 21;

/* Writes what the keys of a counter begin with. Returns false if key cannot name a counter. */
bool counter_prefix(const char *key, char ret_prefix[GOSSIP_VALUE_KEY_MAX + 1]);

/* Whether key is that of an author's total: of any counter, or of the one with this prefix. */
bool counter_read_author(const char *key, uint8_t ret_id[GOSSIP_ID_SIZE]);
bool counter_has_key(const char *prefix, const char *key);

/* Returns false unless data is a whole number of 64 bits. */
bool counter_read_total(const uint8_t *data, size_t size, int64_t *ret_total);

struct counter_put {
    char key[GOSSIP_VALUE_KEY_MAX + 1];
    char total[COUNTER_TOTAL_SIZE];
};

/* Finds the put that adds amount as the present author, by all events here, also those of the
 * batch. LIMIT, STALE and INVALID as for gossip_add(); INDEXING, DAMAGED, IO, NOMEM. */
int counter_add(struct gossip_node *node, const char *prefix, int64_t amount,
                struct counter_put *ret_put);

/* Returns 0 if an own event, which puts a total, is known to have added another amount; else 1.
 * INDEXING, DAMAGED, IO, NOMEM. */
int counter_has_added(struct gossip_node *node, struct gossip_dot dot, int64_t amount);

#endif
