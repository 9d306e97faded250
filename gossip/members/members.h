/*
 * The members of the cluster, by the certificates that admit them.
 */
#ifndef GOSSIP_MEMBERS_H
#define GOSSIP_MEMBERS_H

#include "gossip/state/state.h"

/* Whether a key is our own. */
bool members_is_self(const struct gossip_node *node, const uint8_t *key);

/* Takes in a certificate if it is new and valid. issuer may be absent. *ret_peer is the peer with
 * this certificate, NO_PEER if it is our own. Otherwise returns MALFORMED, FORGED, or NO_ROOM
 * (read-only, no budget left, or the issuer is not known yet). */
enum gossip_verdict members_admit(struct gossip_node *node, struct wire_bytes certificate,
                                  struct wire_bytes issuer, uint32_t *ret_peer, int *ret_error);

/* Like members_admit(), for the author in an introduction. MALFORMED also if the certificate is of
 * another key. */
enum gossip_verdict members_introduced(struct gossip_node *node,
                                       const struct wire_introduction *introduction,
                                       uint32_t *ret_peer, int *ret_error);

/* The certificate of a member's key, ours included; NULL: none is known. */
const struct certificate *members_certificate(const struct gossip_node *node, const uint8_t *key);

/* Finds a certificate of key that the cluster's key has signed and that gives this right (of enum
 * gossip_right). */
bool members_issuer(const struct gossip_node *node, const uint8_t *key, uint32_t right,
                    struct certificate *ret_issuer);

/* Whether some certificate gives key the whole right to evict. */
bool members_may_evict(const struct gossip_node *node, const uint8_t *key);

/* Adds a verified certificate to the records, and makes its key a peer unless it is our own.
 * NOMEM. */
int members_add(struct gossip_node *node, const struct certificate *certificate);

/* The certificate of the issuer; NULL if the cluster's key is the issuer, or if none is known. */
const struct certificate *members_issuer_of(const struct gossip_node *node,
                                            const struct certificate *certificate);

#endif
