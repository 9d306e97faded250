/*
 * A gap: this node lacks events that a peer has pruned. If no other peer brings them, the node
 * takes that peer's floor. But a floor cannot prove that it has all values. So a node takes one
 * only if it is new or was set back, if one of the two was away for long, or if its user says so.
 */
#ifndef GOSSIP_GAP_H
#define GOSSIP_GAP_H

#include "gossip/base/bytes.h"
#include "gossip/state/state.h"

/* These handle a peer's message that it has pruned an event that we asked for, and a chunk of a
 * page of its floor. */
enum gossip_verdict gap_receive(struct gossip_node *node, uint32_t peer, struct reader message,
                                int *ret_error);
enum gossip_verdict gap_receive_page(struct gossip_node *node, uint32_t peer, struct reader message,
                                     int *ret_error);

/* Call this after a digest. If the peer holds another branch of our own chain and has pruned it, no
 * proof of the fork can come. This then plans to take the peer's floor. NOMEM. */
int gap_review(struct gossip_node *node, uint32_t peer);

/* An exchange has shown that peer has the same as we. */
void gap_note_in_step(struct peer *peer);

/* Lets the node take the floor of this peer. False if there is no gap that this would close. */
bool gap_trust(struct gossip_node *node, struct peer *peer);

/* How much has arrived of the floor that is being taken. No message tells its whole size. */
void gap_progress(const struct gossip_node *node, uint64_t *ret_values, uint64_t *ret_bytes);

int gap_time(struct gossip_node *node);
uint64_t gap_deadline(const struct gossip_node *node);
void gap_check(const struct gossip_node *node, const struct sample *sample);

/* For the driver, between two batches: saves a part of the floor. Returns 1 and a notice when all
 * is saved; then the node must be made again. Errors as in floor_store.h. */
bool gap_has_work(const struct gossip_node *node);
int gap_work(struct gossip_node *node, struct gossip_notice *ret_notice);

/* The floor whose last commit gap_work() would save now; else NULL. gap_postpone() gives it up for
 * a while, because its export has failed. */
struct take *gap_turning(const struct gossip_node *node);
void gap_postpone(struct gossip_node *node);

void gap_clear(struct gossip_node *node);

#endif
