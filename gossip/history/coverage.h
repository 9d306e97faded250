/*
 * Which events a member's certificates allow it to write ("cover"). An event is allowed if any
 * certificate of its key covers it. Certificates are never lost, so all nodes end up with the same
 * answer, in whatever order they got them. docs/reference/protocol.md, "Limited members".
 */
#ifndef GOSSIP_COVERAGE_H
#define GOSSIP_COVERAGE_H

#include "gossip/state/state.h"

/* Whether peer may write only some keys, by all its certificates. We then do not believe what it
 * says about values. */
static inline bool coverage_is_limited(const struct peer *peer)
{
    return peer->certificate.limit.is_set && !peer->has_unlimited;
}

/* Whether one certificate covers an event; and whether any of this key does, also a void one. */
bool coverage_by(const struct certificate *certificate, const struct frame *frame);
bool coverage_by_any(const struct gossip_node *node, const uint8_t *key, const struct frame *frame);

/* Whether this node may write an application event with this key, or with NULL without one. It
 * obeys the certificate of its identity. */
bool coverage_may_write(const struct gossip_node *node, const char *key);

/* Notes a certificate of peer, or with NULL of this node. Refused events get another chance. */
void coverage_note(struct gossip_node *node, struct peer *peer,
                   const struct certificate *certificate);

/* We have refused an event of this key that no certificate covers. */
void coverage_note_refusal(struct gossip_node *node, const uint8_t key[GOSSIP_KEY_SIZE]);

#endif
