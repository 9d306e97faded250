/*
 * Writes the side file, which shows whether the store was set back. It must never be behind the
 * store. So it is written before an own event past its mark, or one of a new epoch, is saved. After
 * a crash in between, it is ahead of the store: by the lease, or by an epoch that nobody has seen.
 * In the second case the next start opens another epoch, for the same reason as this one.
 */
#ifndef GOSSIP_SIDE_FILE_H
#define GOSSIP_SIDE_FILE_H

#include "gossip/base/twin.h"
#include "gossip/gossip.h"

/* Call this before a save and after it. It writes only if it must. Errors as of the store. */
int side_file_write(struct gossip *gossip, bool is_saved);

/* The node's twin, and what was last written to it. */
struct own_twin {
    struct twin *place; /* NULL: the store cannot be restored. */
    uint8_t author[GOSSIP_ID_SIZE];
    struct twin_range range;
    bool has_failed;
    bool is_of_copy;   /* The store was copied, and its original may need its own twin. */
    uint64_t retry_ms; /* When to write it again, although nothing has changed. */
};

/* Call this too before a save, and after it before anybody sees its events. A failure costs an
 * epoch at most, so it gives only a notice. */
void side_file_write_twin(struct gossip *gossip, bool is_saved);

/* Whether the node expects to be restored, and needs a twin that it cannot write. */
bool side_file_lacks_twin(const struct gossip *gossip);

#endif
