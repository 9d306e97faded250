/*
 * Writing own events.
 */
#ifndef GOSSIP_PUBLISH_H
#define GOSSIP_PUBLISH_H

#include "gossip/state/state.h"

/* Gives a publication its result. may_judge is what readiness_may_judge() says of its terms. */
int publish_event(struct gossip_node *node, const struct gossip_input *input, bool may_judge);

/* What an own event contains. */
struct publication_fields {
    const struct gossip_vclock *clock; /* What it has seen; NULL: all that is delivered. */
    const char *key;                   /* The key of a put or delete; else NULL. */
    /* Values that the event has seen but must not replace; NULL: none. */
    const struct beside *beside;
    /* For a copy after a fork, the hash of the original (GOSSIP_HASH_SIZE bytes); else NULL. */
    const uint8_t *supersedes;
    const uint8_t *origin;  /* The former key that wrote the superseded event, or NULL. */
    const uint8_t *payload; /* NULL: it has none. */
    size_t payload_size;
    const uint8_t *once; /* The key of the request; NULL: it has none. */
    size_t once_size;
    const struct writer *list; /* It is a list of copies with these bytes, and has nothing else. */
    uint64_t ttl_ms;           /* 0: none. */
    /* It is a copy of a put or delete that could not keep its key, so readers must skip it. */
    bool has_lost_key;
    bool leaves; /* It is no application event, but the last one of this node. */
};

/* Writes one event with these entries, and nothing else. */
int publish_write(struct gossip_node *node, enum gossip_event_kind kind,
                  const struct frame_entry *entries, size_t count,
                  const struct publication_fields *fields);

/* Writes the first event of an epoch that follows another. It names everything delivered here, or,
 * if there is no room for that, only the last event of the old epoch. NOMEM. */
int publish_opening(struct gossip_node *node, uint32_t before);

/* Writes an application event, and before it what has to come first: a new epoch, context events.
 * LIMIT (the counter is at its end), PERMISSION (this node is limited), NOMEM. */
int publish_fields(struct gossip_node *node, const struct publication_fields *fields);
int publish_seal(struct gossip_node *node); /* Seals our last event in this batch. */

void publish_check(const struct gossip_node *node, const struct sample *sample);

#endif
