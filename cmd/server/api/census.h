/*
 * Counts keys and conflicts for status and metrics. Each request counts on for a moment, and the
 * node goes on when it is idle. So with many keys the figures are those of the last count that has
 * ended.
 */
#ifndef CMD_API_CENSUS_H
#define CMD_API_CENSUS_H

#include "cmd/answers/subject.h"

/* When a count began. */
struct census_start {
    uint64_t ms;
    uint64_t delivery; /* The last one. */
    uint64_t changes;  /* How many floors and records there were. */
};

/* All zero: nothing is counted yet. */
struct census {
    bool has_count;
    struct key_count count;
    struct key_count so_far;
    char
        after[GOSSIP_VALUE_KEY_MAX + 1]; /* The last key of so_far; empty: no count is under way. */
    struct census_start start;           /* Of so_far, */
    struct census_start counted;         /* and of count. */
    uint64_t idle_ms;                    /* The idle time that this count has taken. */
    uint64_t due_ms;                     /* Use no idle time before then. */
};

/* Returns the last count, lent; NULL if none has ended, or if the node keeps no values. */
const struct key_count *census_go_on(struct census *census, struct gossip *gossip);

/* Goes on with an unfinished count for a moment, once census_due_ms() has come. That is UINT64_MAX
 * if there is none. */
void census_use_pause(struct census *census, struct gossip *gossip);
uint64_t census_due_ms(const struct census *census);

#endif
