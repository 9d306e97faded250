#include "gossip/library/disk/thresholds.h"

#include "gossip/base/least.h"

constexpr int MIB = 1 << 20;
constexpr int STEPS = 16;
constexpr int STEP_MOST = 64 * MIB;
/* A node becomes full this part of a step early, and leaves that state twice as far below. So
 * it does not change its state with each event. */
constexpr int MARGIN_PART = 8;
/* What slices add to a value: its proof, links, and half-empty pages. */
constexpr int GROWN_BYTES = 600;
/* Slices stop adding that once so many events for each value have gone. */
constexpr int GROWING_EVENTS = 3;
constexpr int LOG_AND_RESERVE_MOST = 12 * MIB;
/* A compaction stores the values again, with their links and the events that come meanwhile. */
constexpr int COMPACTION_FIFTHS = 7;
constexpr int EARLY_PART = 3; /* Early pruning gives up at most this part of the history. */
constexpr int NEAR_FIFTHS = 4;
constexpr int NEAR_ENDS_FIFTHS = 3;
constexpr int TIGHT_QUARTERS = 3;
constexpr int COUNTS_PART = 8;
/* A peer's floor in which all values have changed must fit beside them. */
constexpr int VALUES_MOST_PART = 2;
/* While values take at most this part of the room, compactions fit and no write waits long. */
constexpr int PLANNED_PART = 6;

uint64_t thresholds_step(uint64_t limit)
{
    return least(limit / STEPS, STEP_MOST);
}

/* The first slices enlarge the store: when a key gets its first kept value, and again while the
 * first kept values are replaced. They must begin earlier by that much, or a write would wait for
 * all those keys. */
static uint64_t growth_by_slices(const struct store_sizes *sizes)
{
    uint64_t count = sizes->values.count;

    /* These values will take more room below the floor than all events take now, and more of them
     * are coming. Slices would only fill the store sooner. */
    if (sizes->gets_keys && live_bytes_of_values(&sizes->values) > sizes->used)
        return 0;
    return most(less(count, sizes->kept) * GROWN_BYTES,
                less(GROWING_EVENTS * count, sizes->passed) * (GROWN_BYTES / GROWING_EVENTS));
}

static bool compacts_early(const struct store_sizes *sizes, uint64_t spare, uint64_t level)
{
    if (!sizes->may_be_early)
        return false; /* Saved cursors rely on the history, and slices cost a slow store little. */
    if (spare > level / EARLY_PART)
        return false; /* Too little history would be left. */
    /* Otherwise most events may be present values, which a compaction cannot remove. */
    return sizes->events >= 2 * sizes->values.reads;
}

/* The limit at which values and forks would take the planned part of the room. A store can use a
 * greater share of a higher limit, so today's share errs on the safe side. */
static uint64_t limit_needed(const struct store_sizes *sizes)
{
    uint64_t planned = PLANNED_PART * (live_bytes_of_values(&sizes->values) + sizes->values.forks);
    uint64_t percent = least(most((sizes->usable + sizes->others) / (sizes->limit / 100), 1), 100);

    if (planned <= sizes->usable)
        return sizes->limit;
    return most(sizes->limit, ((planned + sizes->others) / percent * 100 / MIB + 1) * MIB);
}

struct thresholds thresholds_of(const struct store_sizes *sizes)
{
    uint64_t step = thresholds_step(sizes->limit);
    uint64_t spare = sizes->values.bytes / 5 * COMPACTION_FIFTHS;
    struct thresholds at = {.over = sizes->usable + step / 2,
                            .full = less(sizes->usable, step + step / MARGIN_PART),
                            .full_ends = less(sizes->usable, step + step / MARGIN_PART * 2),
                            .counts = sizes->usable / COUNTS_PART,
                            .values_fit = less(sizes->usable, 2 * step),
                            .values_most = sizes->usable / VALUES_MOST_PART,
                            .limit_needed = limit_needed(sizes)};
    uint64_t top = less(at.values_fit, sizes->wanted);

    /* The oldest events may all be values, so the level leaves room for their proofs. Growth may
     * also take a part of the steps above. */
    at.level = less(top, less(sizes->values.growth, step));
    at.slices = least(at.level, less(top, less(growth_by_slices(sizes), step / 2)));
    at.compaction_fits = less(at.level + step / 2, spare);
    at.early = compacts_early(sizes, spare, at.level) ? at.level - spare : at.level;
    at.begins = least(at.early, at.slices);
    at.near = at.begins / 5 * NEAR_FIFTHS;
    at.near_ends = at.begins / 5 * NEAR_ENDS_FIFTHS;
    at.tight = least(at.begins / 4 * TIGHT_QUARTERS, less(at.level, spare));
    at.growth = less(sizes->values.count, sizes->kept) * GROWN_BYTES +
                least(sizes->used / 2, LOG_AND_RESERVE_MOST);
    return at;
}
