/*
 * Decides which events of a log to show: those that match all conditions.
 */
#ifndef CMD_LOG_FILTER_H
#define CMD_LOG_FILTER_H

#include "gossip/gossip.h"

#include <stddef.h>
#include <stdint.h>

constexpr int LOG_LIMIT_MAX = 1000000;

/* An event to compare others with, and its clock. */
struct log_anchor {
    struct gossip_dot dot; /* seq 0: no such condition. */
    struct gossip_vclock clock;
};

struct log_filter {
    bool all;          /* Also events that nodes write for themselves. */
    uint64_t since_ms; /* Only events with this time_ms or a later one. */
    uint32_t *authors; /* Only events of these authors; NULL: of all. */
    size_t author_count;
    bool is_keyed; /* Only puts and deletes of keys that begin with prefix. */
    char prefix[GOSSIP_VALUE_KEY_MAX + 1];
    struct log_anchor before; /* Only events before this one. */
    struct log_anchor after;  /* Only events after this one. */
    struct log_anchor apart;  /* Only events concurrent with this one. */
};

void log_filter_clear(struct log_filter *filter);

/* Sets anchor to the event dot. Errors as gossip_event_get(); INVALID if the
 * event is behind a cut. */
int log_anchor_set(struct gossip *gossip, struct gossip_dot dot, struct log_anchor *anchor);

/* Whether an application has published the event. Nodes write other events themselves, to carry
 * context or to begin an epoch. A kind of a later version counts as published. */
bool log_is_published(const struct gossip_event *event);

bool log_filter_shows(const struct log_filter *filter, const struct gossip_event *event);

/* Whether the filter allows events of author. */
bool log_filter_is_of(const struct log_filter *filter, uint32_t author);

/* Whether there is any condition besides `all`. */
bool log_filter_is_narrow(const struct log_filter *filter);
bool log_filter_has_bounds(const struct log_filter *filter); /* The same, apart from its prefix. */

/* A stack of dots: the search finds the newest first, but the oldest is shown first. */
struct log_found {
    struct gossip_dot *dots;
    size_t capacity;
    size_t count;
};

void log_found_clear(struct log_found *found);
int log_found_add(struct log_found *found, struct gossip_dot dot); /* NOMEM. */

/* Removes the dot that was added last. Returns false if there is none. */
bool log_found_take(struct log_found *found, struct gossip_dot *ret_dot);

#endif
