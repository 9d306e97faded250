/*
 * Counts keys and conflicts for status and metrics. Each request counts on for a moment, so with
 * many keys the figures are those of the last count that has ended.
 */
#ifndef CMD_API_CENSUS_H
#define CMD_API_CENSUS_H

#include "cmd/answers/subject.h"

/* All zero: nothing is counted yet. */
struct census {
    bool has_count;
    struct key_count count;
    struct key_count so_far;
    char
        after[GOSSIP_VALUE_KEY_MAX + 1]; /* The last key of so_far; empty: no count is under way. */
    uint64_t delivery;                   /* The last one, when the count began, */
    uint64_t changes;                    /* and how many floors and records there were. */
};

/* Returns the last count, lent; NULL if none has ended, or if the node keeps no values. */
const struct key_count *census_go_on(struct census *census, struct gossip *gossip);

#endif
