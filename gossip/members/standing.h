/*
 * Who takes part. A key is out if it was evicted or removed, or if only evicted members have
 * admitted it. docs/reference/protocol.md, "Members that are out".
 */
#ifndef GOSSIP_STANDING_H
#define GOSSIP_STANDING_H

#include "gossip/format/eviction.h"
#include "gossip/state/state.h"

/* Whether a certificate admits nobody. This is so if its issuer was evicted, unless each eviction
 * of the issuer names the certificate. */
bool standing_is_void(const struct gossip_node *node, const struct certificate *certificate);

/* The eviction because of which a key is out: its own, or that of the member that admitted it.
 * NULL: the key is a member's, or not known. */
const struct signed_record *standing_end(const struct gossip_node *node, const uint8_t *key);

/* Whether a key is out by revocations that are not fresh (revocations.h). */
bool standing_is_long_out(const struct gossip_node *node, const uint8_t *key);

/* Whether the key itself was evicted or removed. */
bool standing_is_named(const struct gossip_node *node, const uint8_t *key);

/* Reviews one peer, whose certificate is new. Always returns GOSSIP_OK. */
int standing_review(struct gossip_node *node, uint32_t peer);

/* Reviews all peers that an eviction can concern, and this node itself. NOMEM. */
int standing_evicted(struct gossip_node *node, const struct eviction *eviction);

/* Reviews all peers and this node itself, as at a start. NOMEM. */
int standing_start(struct gossip_node *node);

/* Notes the rights in a certificate of peer, or of this node if peer is NULL. If it gives the full
 * right to evict, removals that this key has signed earlier may now take effect. NOMEM. */
int standing_note_right(struct gossip_node *node, struct peer *peer,
                        const struct certificate *certificate);

void standing_check(const struct gossip_node *node, const struct sample *sample);

/* Whether peer has yet to be told of its eviction. The caller tells it. */
bool standing_take_untold(struct peer *peer);

#endif
