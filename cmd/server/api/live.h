/*
 * GET /v1/live: what the live page and `gossip top` show. All readers share one look at the node,
 * so a hundred readers cost the store no more than four.
 */
#ifndef CMD_API_LIVE_H
#define CMD_API_LIVE_H

#include "cmd/server/api/lag.h"
#include "cmd/server/api/recent.h"

enum live_rate {
    RATE_PUBLISHED,
    RATE_DELIVERED,
    RATE_COMMITS,
    RATE_DATAGRAMS_RECEIVED,
    RATE_DATAGRAMS_SENT,
    RATE_BYTES_RECEIVED,
    RATE_BYTES_SENT,
    RATES,
};

/* The node's counters at one moment. */
struct live_mark {
    uint64_t ms;
    uint64_t counts[RATES];
};

struct live {
    struct live_mark marks[2]; /* At least a second apart; the older one first. */
    uint64_t looked_ms;        /* When the last look was; 0: there was none. */
    uint64_t due_ms;           /* It serves until then. */

    /* The last look. */
    uint64_t wall_ms;
    double rates[RATES];          /* Per second. */
    const struct key_count *keys; /* NULL: they are not counted yet. */
    struct lags lags;
    struct recent recent;
    struct text json; /* The answer up to its events. */
};

struct live *live_create(void);       /* NULL: no memory. */
void live_destroy(struct live *live); /* NULL is allowed. */

/* Adds the fields that all readers get alike; and the events past a delivery number, which end the
 * object. */
void live_json_begin(const struct live *live, const struct subject *subject, uint64_t start_ms,
                     struct text *ret_text);
void live_json_end(const struct live *live, const struct subject *subject, uint64_t after,
                   size_t limit, struct text *ret_text);

/* Adds three paragraphs: the node, a table of members, a table of events. */
void live_plain(const struct live *live, const struct subject *subject, size_t limit,
                bool is_narrow, struct text *ret_text);

#endif
