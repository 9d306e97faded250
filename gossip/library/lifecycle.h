/*
 * Creates and destroys a gossip: its options, their defaults, and the order of a start and a stop.
 */
#ifndef GOSSIP_LIFECYCLE_H
#define GOSSIP_LIFECYCLE_H

#include "gossip/base/twin.h"
#include "gossip/gossip.h"

/* Does the work of gossip_create(). It takes twin over, also if it fails; with NULL the node never
 * doubts its store. The index of keys is saved after index_every events: simulations use a small
 * number, so that a few events fill several levels of it. pack_least is as in struct
 * gossip_node_config. For both, 0 is the usual value. */
int lifecycle_create(const struct gossip_options *options, struct twin *twin, size_t index_every,
                     size_t pack_least, struct gossip **ret_gossip);

#endif
