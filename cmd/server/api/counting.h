/*
 * Decides when the node counts its keys and conflicts (library/reads/census.h). Each request counts
 * on for a moment. For some minutes afterwards, the node keeps the count up to date when it is
 * idle.
 */
#ifndef CMD_API_COUNTING_H
#define CMD_API_COUNTING_H

#include "cmd/server/node/health/subject.h"

/* All zero: nobody has asked yet. */
struct counting {
    struct key_count count;
    uint64_t wanted_ms; /* Keep it up to date until then. */
    bool is_under_way;
    uint64_t idle_ms;  /* The idle time that this pass has taken. */
    uint64_t due_ms;   /* Use no idle time before then. */
    uint64_t rest_ms;  /* While events keep coming, begin no pass before then. */
    uint64_t delivery; /* The last one, when that was last looked at. */
};

/* Call this at the start. If many keys are deleted, it counts without being asked. */
void counting_begin(struct counting *counting, struct gossip *gossip);

/* Counts for up to ms, and returns the last count, lent. NULL if none has ended, or if the node
 * keeps no values. */
const struct key_count *counting_go_on(struct counting *counting, struct gossip *gossip,
                                       uint64_t ms);
constexpr uint64_t COUNTING_MS = 50; /* For a request that comes seldom. */

/* Counts on for a moment, once counting_due_ms() has come. That is UINT64_MAX if there is nothing
 * to do. */
void counting_use_pause(struct counting *counting, struct gossip *gossip);
uint64_t counting_due_ms(const struct counting *counting, const struct gossip *gossip);

#endif
