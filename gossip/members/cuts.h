/*
 * Cuts: from which event on an author's events do not count, and what follows from that.
 * docs/reference/protocol.md, "Cuts".
 */
#ifndef GOSSIP_CUTS_H
#define GOSSIP_CUTS_H

#include "gossip/format/proof.h"
#include "gossip/state/state.h"

/* Where evictions cut the author of this key and epoch, even if the author is not known; 0:
 * nowhere. */
uint64_t cuts_of_key(const struct gossip_node *node, const uint8_t key[GOSSIP_KEY_SIZE],
                     const uint8_t epoch[GOSSIP_EPOCH_SIZE]);
bool cuts_key_is_evicted(const struct gossip_node *node, const uint8_t key[GOSSIP_KEY_SIZE]);

/* The record that made an author's cut, a proof or an eviction; NULL: there is no cut. */
const struct signed_record *cuts_record(const struct gossip_node *node,
                                        const struct author *author);

/* Whether the record that made the cut shows hash as that of the last event that counts. Then this
 * event needs no seal. link is the link of the event at the cut, or NULL; it is needed if the proof
 * has only hashes of that event. */
bool cuts_vouch(const struct gossip_node *node, const struct author *author,
                const uint8_t hash[GOSSIP_HASH_SIZE], const uint8_t *link);

/* Finds the link of the event at the cut. Returns 1, or 0 if it is not here. IO, DAMAGED, NOMEM. */
int cuts_link(struct gossip_node *node, uint32_t author, uint8_t ret_link[WIRE_LINK_SIZE]);

/* Cuts an author where evictions say so. Errors as of deliver_waiting(). */
int cuts_review(struct gossip_node *node, uint32_t author);

/* Adds an author without events, and cuts it where evictions say so. The key must be a member's.
 * Errors as of deliver_waiting(). */
int cuts_add_author(struct gossip_node *node, const uint8_t key[GOSSIP_KEY_SIZE],
                    const uint8_t epoch[GOSSIP_EPOCH_SIZE], uint32_t *ret_author);

/* Judge a proof, an eviction or an introduction, from a peer or from this node, and apply it. */
enum gossip_verdict cuts_take_proof(struct gossip_node *node, const struct proof *proof,
                                    int *ret_error);
enum gossip_verdict cuts_take_eviction(struct gossip_node *node, struct wire_bytes bytes,
                                       int *ret_error);
enum gossip_verdict cuts_take_introduction(struct gossip_node *node,
                                           const struct wire_introduction *introduction,
                                           int *ret_error);

/* Keeps and saves the link that vouches for the last event of an author that counts. NOMEM. */
int cuts_keep_link(struct gossip_node *node, struct author *author,
                   const uint8_t link[WIRE_LINK_SIZE]);

/* Whether a held-back event waits for events of the author with this id. */
bool cuts_is_waited_for(const struct gossip_node *node, const uint8_t id[GOSSIP_ID_SIZE]);

/* The meta record for such a link. Its name is "link " and the author's id in hex; its value is the
 * cut (u64) and the link. */
constexpr int CUT_LINK_NAME_SIZE = 5 + 2 * GOSSIP_ID_SIZE + 1;
constexpr int CUT_LINK_VALUE_SIZE = 8 + WIRE_LINK_SIZE;
void cuts_link_name(const uint8_t id[GOSSIP_ID_SIZE], char ret_name[CUT_LINK_NAME_SIZE]);

/* At a start: load what the store has, and then check that authors and records fit. DAMAGED, IO,
 * NOMEM. */
int cuts_load_proof(struct gossip_node *node, const struct gossip_signed_record *record);
int cuts_load_eviction(struct gossip_node *node, const struct gossip_signed_record *record);
int cuts_load_link(struct gossip_node *node, const struct gossip_meta_record *meta);
int cuts_check_loaded(struct gossip_node *node);

/* Whether the record that made an author's cut vouches for the last event that counts. *ret_links:
 * it does so only together with ret_link, the link of the event at the cut. Returns 1 or 0. IO,
 * DAMAGED, NOMEM. */
int cuts_close(struct gossip_node *node, uint32_t author, bool *ret_links,
               uint8_t ret_link[WIRE_LINK_SIZE]);

#endif
