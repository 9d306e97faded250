/*
 * A node's knowledge of the cluster's keys: it takes renewals in, and saves them with their
 * secrets. docs/reference/protocol.md, "Renewals".
 */
#ifndef GOSSIP_RENEWALS_H
#define GOSSIP_RENEWALS_H

#include "gossip/state/state.h"

/* At a start: before the load, for each meta record, and for each renewal in the set of records.
 * DAMAGED, LIMIT, NOMEM. */
int renewals_start(struct gossip_node *node);
int renewals_load_meta(struct gossip_node *node, const struct gossip_meta_record *meta);
int renewals_load_record(struct gossip_node *node, const struct gossip_signed_record *record);

/* After the load: withholds the identity's secret if the store does not have it. */
void renewals_loaded(struct gossip_node *node);

/* A new secret is neither saved nor handed on until the node has the evictions that came before it
 * (records_first.h). This ends that, up to a generation. NOMEM. */
int renewals_release(struct gossip_node *node, uint32_t generation);

/* Saves what is new in the keyring. At a start, that is what the identity has brought. NOMEM. */
[[nodiscard]] int renewals_save(struct gossip_node *node);

/* Judges a renewal and takes it in. secret may be NULL; a new one is withheld. NO_ROOM: its signer
 * is not known yet, or the node is read-only. */
enum gossip_verdict renewals_take(struct gossip_node *node, const struct renewal *renewal,
                                  const uint8_t *secret, int *ret_error);

/* Whether cluster has a current key, or the one that follows it. FOREIGN, RENEWED. */
int renewals_check(const struct gossip_node *node, const struct gossip_cluster *cluster);

/* Call this for a record that cannot be verified. Returns whether that is because we lack the
 * cluster key of this generation. The node then asks its peers for that key. */
bool renewals_miss(struct gossip_node *node, uint32_t generation);

/* The first generation of the cluster key whose renewal or secret we should ask a peer for; 0:
 * none. */
uint32_t renewals_wanted(const struct gossip_node *node);

/* The node has all renewals up to this generation. */
uint32_t renewals_held(const struct gossip_node *node);

/* Notes a verified certificate of this node, which its hellos may show. */
void renewals_note_own(struct gossip_node *node, const struct certificate *certificate);

#endif
