/*
 * Revocations are evictions, removals and renewals. This module tracks which members have them. It
 * also raises an alarm for a "late" record: one that a revoked key has signed, and that arrives
 * after the revocation. docs/reference/protocol.md, "Revocations".
 *
 * A node that catches up gets records in any order, and must not raise false alarms. So a
 * revocation is "fresh" at first, and makes no record late until we have had the same records as
 * some peer.
 */
#ifndef GOSSIP_REVOCATIONS_H
#define GOSSIP_REVOCATIONS_H

#include "gossip/state/state.h"

/* Judges a record that is new in the set. NOMEM. */
int revocations_judge(struct gossip_node *node, const struct signed_record *record);

/* Returns 1 if a record that we do not hold yet would raise an alarm, since its signer is revoked;
 * else 0. NOMEM. */
int revocations_would_be_late(const struct gossip_node *node, const uint8_t *bytes, size_t size);

/* Call this for a revocation that this node has made. It is not fresh, and peers get it at once.
 * NOMEM. */
int revocations_note_own(struct gossip_node *node, const uint8_t id[GOSSIP_ID_SIZE]);

/* Call this for a new member: it has confirmed nothing. NOMEM. */
int revocations_note_member(struct gossip_node *node);

/* Call this when a member is known to have the same records as this node. NOMEM. */
int revocations_note_same(struct gossip_node *node, struct peer *peer);

/* Forgets that peer has the same records as we do, until it shows that again. */
void revocations_doubt_same(struct peer *peer);

/* Whether a member takes part, and is not known to have all our revocations. */
bool revocations_lacks(const struct gossip_node *node, const struct peer *peer);

/* Asks for exchanges with up to `most` alive members that may lack one of our revocations. Returns
 * whether there were any. */
bool revocations_ask(struct gossip_node *node, size_t most);

/* The record of an alarm by its number; NULL past the last one. */
const struct signed_record *revocations_alarm(const struct gossip_node *node, size_t index);

/* Ends an alarm at this node. NOMEM. */
int revocations_dismiss(struct gossip_node *node, const struct signed_record *record);

/* At a start: whether a meta record is ours, and loading it after the records and peers. */
bool revocations_is_in(const struct gossip_meta_record *meta);
void revocations_load(struct gossip_node *node, const struct gossip_meta_record *meta);

void revocations_check(const struct gossip_node *node, const struct sample *sample);

#endif
