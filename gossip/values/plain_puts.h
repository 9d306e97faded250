/*
 * Which events are plain puts: puts that spare no other value.
 *
 * If such a put has seen all other writes of its key, the key has exactly one value. So a list
 * or a count of keys needs only that fact. But keys come in another order than their events, and to
 * fetch each event would read every page of the store many times. So this looks at the events that
 * were delivered around the one in question, which share its pages, and keeps two bits for each.
 */
#ifndef GOSSIP_PLAIN_PUTS_H
#define GOSSIP_PLAIN_PUTS_H

#include "gossip/state/state.h"

struct plain_puts;

/* Returns 1 if a stored event is a plain put; 0 if it is not, or if there is no room to note that.
 * Makes *puts if it is NULL. DAMAGED, IO, NOMEM. */
int plain_puts_has(struct gossip_node *node, struct plain_puts **puts, struct gossip_dot dot);

void plain_puts_destroy(struct plain_puts *puts); /* NULL is allowed. */

#endif
