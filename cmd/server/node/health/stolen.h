/*
 * What a stolen key has written, for the person who evicts it. Errors: INDEXING, IO, DAMAGED,
 * NOMEM.
 */
#ifndef CMD_STOLEN_H
#define CMD_STOLEN_H

#include "cmd/server/node/health/subject.h"

/* Adds the last puts and deletes of key that still count, and how to take them back. */
int stolen_add_last(const struct subject *subject, const uint8_t key[GOSSIP_KEY_SIZE],
                    struct text *text);

/* Adds what an eviction of key changes, after which only the events of kept count: as lines, or as
 * fields of the open JSON object. */
int stolen_add_changes(const struct subject *subject, const uint8_t key[GOSSIP_KEY_SIZE],
                       const struct gossip_vclock *kept, bool plain, struct text *text);

#endif
