/*
 * The status of each member in words, for the live page and for `gossip top`.
 */
#ifndef CMD_API_LAG_H
#define CMD_API_LAG_H

#include "cmd/server/node/health/health.h"
#include "gossip/library/admin/member_lag.h"

/* How much a member needs attention; the worst comes first. */
enum lag_level { LAG_BAD, LAG_UNSURE, LAG_GOOD, LAG_GONE };

/* One member. Times are UINT64_MAX if there is none. */
struct lag {
    uint8_t key[GOSSIP_KEY_SIZE];
    char name[GOSSIP_NAME_MAX + 1];
    struct gossip_address address; /* Port 0: none. */
    bool is_self;
    bool is_replaced;           /* It is the former key of another member. */
    struct member_lag measured; /* Of this node: its held-back events. */
    uint64_t behind_ms;         /* The age of the oldest of them. */
    uint64_t heard_ms;          /* How long ago it was heard. */
    uint64_t round_trip_ms;
    enum lag_level level;
    struct state_word shown_as; /* The state for people. */
    const char *state;          /* The word of the JSON. */
    struct text why;            /* The same as a sentence without its subject. */
};

/* All zero: empty. */
struct lags {
    struct lag *items; /* The worst first, then by name. */
    size_t count;
};

/* Fills all items anew. After an error they are of no use. DAMAGED, IO, NOMEM. */
int lags_update(struct lags *lags, const struct subject *subject, uint32_t period_ms,
                uint64_t wall_ms);
void lags_clear(struct lags *lags);

/* Adds "2 of 5 peers lag or do not answer", or the like. */
void lags_add_summary(const struct lags *lags, struct text *ret_text);

#endif
