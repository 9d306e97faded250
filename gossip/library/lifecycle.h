/*
 * Creates and destroys a gossip: its options, their defaults, and the order of a start and a stop.
 */
#ifndef GOSSIP_LIFECYCLE_H
#define GOSSIP_LIFECYCLE_H

#include "gossip/gossip.h"

/* Like gossip_create(), but saves the index of keys after so many events. Simulations use a small
 * number, so that a few events fill several levels of it. pack_least is as in struct
 * gossip_node_config; 0: as usual. */
int lifecycle_create(const struct gossip_options *options, size_t index_every, size_t pack_least,
                     struct gossip **ret_gossip);

#endif
