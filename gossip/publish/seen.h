/*
 * A write replaces only the values that its writer had seen, which the writer tells with a cursor
 * or a context. This module turns those into the event's clock, and its field beside: the values
 * within that clock which the event must not replace.
 */
#ifndef GOSSIP_SEEN_H
#define GOSSIP_SEEN_H

#include "gossip/state/state.h"

/* All zero: nothing yet. */
struct seen {
    struct gossip_vclock cursor; /* The events of the cursor, and all that they had seen. */
    struct gossip_vclock past;   /* The same for the events of the context. */
    /* If the context names an event that we lack: what we have of its author, and the past of
     * that. */
    struct gossip_vclock passed;
    struct gossip_dot *shown; /* The events of the context that count. */
    size_t shown_count;
    struct gossip_vclock clock; /* The context of the new event, with our own last event. */
    struct beside beside;
};

void seen_clear(struct seen *seen);

/* Frees node->last_seen. NULL is allowed. */
void seen_forget(struct last_seen *last);

/* Finds the events that terms name. NOT_FOUND (one is not here), INVALID (one of the context has
 * another key), INDEXING, DAMAGED, IO, NOMEM. */
int seen_resolve(struct gossip_node *node, const struct publish_terms *terms, struct seen *seen);

/* Then fills clock and beside for the next own event. node->deliveries.told must be filled. STALE,
 * DAMAGED, IO, NOMEM. */
int seen_complete(struct gossip_node *node, const struct publish_terms *terms, struct seen *seen);

/* Judges the condition of a write by all events here, also those of the present batch. STALE (it
 * does not hold), INVALID (the context is of another key), INDEXING, DAMAGED, IO, NOMEM. Returns
 * SEEN_ALL instead of OK if there is a context. That then spares nothing, so the event
 * can be written without it. */
constexpr int SEEN_ALL = 1;
int seen_judge(struct gossip_node *node, const struct publish_terms *terms);

/* Whether events or a floor have come since held was noted. */
bool seen_has_news(const struct gossip_node *node, const struct held_when_asked *held);

/* Finds what a put must spare because it has come after terms->held. STALE, INDEXING, DAMAGED, IO,
 * NOMEM. */
int seen_late(struct gossip_node *node, const struct publish_terms *terms,
              struct beside *ret_beside);

/* Finds what a delete must spare so that it replaces only terms->expires. NOT_FOUND (that is no
 * value any more), STALE, INDEXING, DAMAGED, IO, NOMEM. */
int seen_expire(struct gossip_node *node, const struct publish_terms *terms,
                struct beside *ret_beside);

#endif
