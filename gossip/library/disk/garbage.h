/*
 * Removes values below the floor that nobody needs: those of deleted keys, and those behind cuts.
 * Each kind has a pass over all kept values, which goes in steps.
 */
#ifndef GOSSIP_GARBAGE_H
#define GOSSIP_GARBAGE_H

#include "gossip/format/page.h"
#include "gossip/node.h"

/* All zero at first. */
struct garbage {
    bool is_dropping;     /* The pass for deleted keys is under way. */
    struct place dropped; /* Where it goes on. */
    uint64_t dropped_at;  /* The last delivery when it began. */

    bool is_purging; /* The same for the pass behind cuts. */
    struct place purged;
    uint64_t purged_at; /* The revision, as garbage_purge() computes it, when that began. */

    uint64_t abandoned;      /* A cache of reclaimable_count_abandoned(). */
    uint64_t abandoned_at;   /* The reclaimable_revision() for which that cache holds. */
    uint64_t copies;         /* floor.copies_passed when we last looked. */
    uint64_t copies_ms;      /* When that count will have been unchanged for a minute. */
    uint64_t copies_settled; /* Its value when it last stood still for that long. */
};

/* Whether the pass for deleted keys has a step, and does that step. A new pass begins only after
 * new events. Errors as of raise_drop_kept(). */
bool garbage_may_drop(const struct garbage *garbage, const struct gossip_node *node);
int garbage_drop(struct garbage *garbage, struct gossip_node *node);

/* Does a step of the pass behind cuts, and returns 1; or 0 if none is due or it has no room. A pass
 * begins after each cut, floor or end of a member, and when the copies of a fork have stopped
 * coming. revision is that of values_revision(). DAMAGED, IO, NOMEM. */
int garbage_purge(struct garbage *garbage, struct gossip_node *node, uint64_t revision);

#endif
