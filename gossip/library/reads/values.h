/*
 * Reads values by key.
 */
#ifndef GOSSIP_LIBRARY_VALUES_H
#define GOSSIP_LIBRARY_VALUES_H

#include "gossip/values.h"

/* Changes when values change without an event: by a cut, a floor, or values that a peer brings. */
uint64_t values_revision(const struct gossip *gossip);

/* Reads the one key of values again, as if only the events of clock counted. IO, DAMAGED, NOMEM. */
int values_read_as_of(struct gossip_values *values, const struct gossip_vclock *clock);

/* Whether the key that values shows has a delete that nothing has replaced. A delete by expiry does
 * not count if the key also has a value. */
bool values_have_delete(const struct gossip_values *values);

/* These two move a listing to one key, and gossip_values_next() then shows only that key.
 * values_go_on() moves to the next key, and returns 1, or 0 at the end. values_go_to() moves to the
 * key of an event, and returns 1 if no event after that delivery has written the key. Errors as of
 * gossip_values_next().
 *
 * An unsorted listing may stop at steps that show nothing, and fails with PRUNED if one of its
 * events is pruned meanwhile. */
int values_go_on(struct gossip_values *values, bool is_unsorted);
int values_go_to(struct gossip_values *values, const char *key, uint64_t delivery);

/* The key that they have moved to. Its values are then shown from the first again. */
const char *values_rewind(struct gossip_values *values);

/* How many values that key has. */
size_t values_count(const struct gossip_values *values);

#endif
