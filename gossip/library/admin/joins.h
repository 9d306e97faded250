/*
 * The addresses that a node joins. They can change while it runs.
 */
#ifndef GOSSIP_JOINS_H
#define GOSSIP_JOINS_H

#include "gossip/gossip.h"

/* Whether each of these addresses can be sent to. */
bool joins_are_valid(const struct gossip_address *joins, size_t count);

#endif
