/*
 * What a node does before its first step.
 */
#ifndef GOSSIP_START_H
#define GOSSIP_START_H

#include "gossip/state/state.h"

/* Loads the store, or prepares an empty one for a new node. Sets *ret_saved_hlc to the stamp that
 * needs no saving. Errors as gossip_node_create(). */
int start_load(struct gossip_node *node, const struct gossip_node_config *config,
               uint64_t *ret_saved_hlc);

#endif
