/*
 * The sizes at which a store with a limit changes its state (quota.h). They all compare with what
 * the store uses. A step is a sixteenth of the limit, and at most 64 MiB.
 *
 *   limit     -+-  SQLite's log, the reserve and the node's other files take this part.
 *   over      -+-  Hardly a delete fits any more, so a store that starts here has a new limit.
 *              |     half a step
 *   usable    -+-  The store refuses all saves but deletes and pruning.
 *              |     a step and an eighth, for the events of peers
 *   full      -+-  The node refuses its own writes, until it is back at full_ends.
 *              |     about a step; more by `wanted`, and by what the values have yet to grow
 *   level     -+-  Slices go as fast as they can.
 *              |     what the first slices add to the store; usually nothing
 *   slices    -+-  Slices keep pace with the writers.
 *   early     -+-  A compaction just fits below the level. This can be above `slices`.
 *   begins    -+-  The lower of those two.
 *              |     a fifth
 *   near      -+-  The user gets a notice. The next one needs a fall to near_ends.
 *   tight     -+-  A patient pruner lets no more events gather.
 *              |
 *   counts    -+-  Below this, the values are not worth counting.
 */
#ifndef GOSSIP_THRESHOLDS_H
#define GOSSIP_THRESHOLDS_H

#include "gossip/library/disk/live_size.h"

struct store_sizes {
    uint64_t limit;
    uint64_t others; /* The node's files beside the store. */
    uint64_t usable;
    uint64_t used;
    uint64_t wanted; /* Extra room to keep free. */
    struct live_bytes values;
    uint64_t kept;     /* How many values are below the floor, */
    uint64_t passed;   /* how many events have gone below it, */
    uint64_t events;   /* and how many are above it. */
    bool gets_keys;    /* New keys keep coming. */
    bool may_be_early; /* The store fills quickly, and its compactions pay. */
};

struct thresholds {
    uint64_t over;
    uint64_t full;
    uint64_t full_ends;
    uint64_t compaction_fits; /* Up to here, one may begin. */
    uint64_t level;
    uint64_t slices;
    uint64_t early;
    uint64_t begins;
    uint64_t near;
    uint64_t tight;
    uint64_t near_ends;
    uint64_t counts;

    /* These compare with what the values take. */
    uint64_t values_fit;  /* Below this, pruning ends with room for writes. */
    uint64_t values_most; /* As in struct gossip_room, and so is the next. */
    uint64_t limit_needed;

    uint64_t growth; /* What pruning may add to the files before it frees any room. */
};

uint64_t thresholds_step(uint64_t limit);

/* sizes->limit is at least GOSSIP_STORE_MAX_LEAST. */
struct thresholds thresholds_of(const struct store_sizes *sizes);

#endif
