/*
 * Writes the side file, which shows whether the store was set back. It must never be behind the
 * store. So it is written before an own event past its mark, or one of a new epoch, is saved. After
 * a crash in between, it is ahead of the store: by the lease, or by an epoch that nobody has seen.
 * In the second case the next start opens another epoch, for the same reason as this one.
 */
#ifndef GOSSIP_SIDE_FILE_H
#define GOSSIP_SIDE_FILE_H

#include "gossip/gossip.h"

/* Call this before a save and after it. It writes only if it must. Errors as of the store. */
int side_file_write(struct gossip *gossip, bool is_saved);

#endif
