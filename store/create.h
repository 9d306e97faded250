/*
 * gossip_create(). It stands here because it gives the node its real twin, and the core opens no
 * file.
 */
#ifndef GOSSIP_STORE_CREATE_H
#define GOSSIP_STORE_CREATE_H

#include "gossip/gossip.h"
#include "store/base/owner.h"

/* Like gossip_create(), for root on the store of another user: the twin belongs to owner. */
int create_for_owner(const struct gossip_options *options, struct owner owner,
                     struct gossip **ret_gossip);

#endif
