/* Whether a node may be read now. */
#ifndef GOSSIP_LIBRARY_READABLE_H
#define GOSSIP_LIBRARY_READABLE_H

#include "gossip/gossip.h"

/* Whether the store is saving a batch that only adds events. If the store calls back while it waits
 * for the disk, single keys can be read then, as they were before the batch. Nothing else may be
 * called. */
bool host_is_saving(const struct gossip *gossip);

/* Whether the node's data may be shown. Returns an error after a failed commit, whose outcome is
 * unknown, and while the node must be made again. */
int check_readable(const struct gossip *gossip);

#endif
