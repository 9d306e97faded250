/*
 * Why pruning leaves the rest, in the words of JSON, metrics and experiments: docs/how-to/disk.md.
 */
#ifndef CMD_KEPT_H
#define CMD_KEPT_H

#include "gossip/retention.h"

static inline const char *kept_word(enum gossip_kept kept)
{
    static const char *const names[] = {
        [GOSSIP_KEPT_NOTHING] = "nothing",   [GOSSIP_KEPT_FOR_NOW] = "for-now",
        [GOSSIP_KEPT_RETAINED] = "retained", [GOSSIP_KEPT_UNREAD] = "unread",
        [GOSSIP_KEPT_MEMBER] = "member",     [GOSSIP_KEPT_ONLY_COPY] = "only-copy",
        [GOSSIP_KEPT_BUSY] = "busy",         [GOSSIP_KEPT_UNSEALED] = "unsealed",
    };

    return names[kept];
}

#endif
