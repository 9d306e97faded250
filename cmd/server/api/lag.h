/*
 * Who lags, by how much and why: for the live page and for `gossip top`. It asks no peer. A member
 * has an event if it has confirmed that in an exchange, or if its own newest event has seen it.
 */
#ifndef CMD_API_LAG_H
#define CMD_API_LAG_H

#include "cmd/server/node/health/health.h"

/* How much a member needs attention; the worst comes first. */
enum lag_level { LAG_BAD, LAG_UNSURE, LAG_GOOD, LAG_GONE };

/* One member. Times are UINT64_MAX if there is none. */
struct lag {
    uint8_t key[GOSSIP_KEY_SIZE];
    char name[GOSSIP_NAME_MAX + 1];
    struct gossip_address address; /* Port 0: none. */
    bool is_self;
    bool is_replaced;   /* It is the former key of another member. */
    bool is_known;      /* Whether lacks means anything. */
    bool lacks_pruned;  /* It lacks events that are pruned here. They have no age. */
    uint64_t lacks;     /* Events that it is not known to have. This node: held-back events. */
    uint64_t behind_ms; /* The age of the oldest of them. */
    uint64_t heard_ms;  /* How long ago it was heard. */
    uint64_t round_trip_ms;
    enum lag_level level;
    struct state_word shown_as; /* The state for people, by health_state(). */
    const char *state;          /* The word of the JSON. */
    struct text why;            /* The same as a sentence without its subject. */
};

/* All zero: empty. */
struct lags {
    struct lag *items; /* The worst first, then by name. */
    size_t count;
    struct gossip_vclock *newest; /* By author: the clock of the newest event that we have read. */
    size_t newest_count;
    uint32_t next_author; /* Where reading goes on. */
};

/* Judges all members anew. store must keep events, or be NULL; then no behind_ms is known. After an
 * error the items are of no use. DAMAGED, IO, NOMEM. */
int lags_update(struct lags *lags, const struct subject *subject, struct gossip_store *store,
                uint32_t period_ms, uint64_t wall_ms);
void lags_clear(struct lags *lags);

/* Adds "2 of 5 peers lag or do not answer", or the like. */
void lags_add_summary(const struct lags *lags, struct text *ret_text);

#endif
