/*
 * The last events of a node, read once for all who look at the live page or at `gossip top`. Of a
 * flood it keeps an even sample, so the cost does not grow with the rate of events.
 */
#ifndef CMD_API_RECENT_H
#define CMD_API_RECENT_H

#include "cmd/server/node/health/subject.h"

constexpr int RECENT_READ_MAX = 100; /* Events that one update reads. */
constexpr int RECENT_KEPT = 512;     /* Enough for a reader that has missed four updates. */
constexpr int RECENT_ARRIVALS = 4096;
constexpr int RECENT_PAYLOAD_MAX = 120; /* Bytes of a payload that are shown. */

struct recent_event {
    uint64_t delivery;
    struct gossip_dot dot;
    uint64_t time_ms;
    struct gossip_vclock clock;
    struct text text; /* Its key and the start of its payload, safe for a terminal. */
    struct text json; /* As in an answer. */
};

/* All zero: empty. Both arrays are rings; the counts include what was overwritten. */
struct recent {
    struct recent_event events[RECENT_KEPT];
    uint64_t event_count;
    uint64_t delivery; /* The last one at the last update. */
    uint64_t skipped;  /* The last delivery that an update has left out; or 0. */
    struct arrival {
        uint64_t delivery; /* The last one of a commit. */
        uint64_t wall_ms;
    } arrivals[RECENT_ARRIVALS];
    uint64_t arrival_count;
};

/* Notes that the node has just got as far as this delivery. The store keeps no such times. */
void recent_note_arrival(struct recent *recent, uint64_t delivery);

/* Reads new events. If they are too many: a sample if goes_on, else the newest. DAMAGED, IO,
 * NOMEM. */
int recent_update(struct recent *recent, struct gossip *gossip, bool goes_on);

/* Finds the newest events past the delivery number after, without those that were pruned or cut
 * meanwhile. The newest comes first. Returns their number. */
size_t recent_find(const struct recent *recent, const struct gossip *gossip, uint64_t after,
                   const struct recent_event **ret_events, size_t capacity);

/* Adds the field "clock": a list of counters, by the numbers of the authors. */
void recent_put_clock(const struct gossip_vclock *clock, struct text *text);

void recent_clear(struct recent *recent);

#endif
