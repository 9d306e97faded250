/*
 * Receipts: a peer tells on request what it has of some authors, and whether it keeps events and
 * can take a floor. Exchanges tell most of this anyway, so a node asks only if its program wants to
 * know, if it has a floor, or if there are more authors than fit a digest.
 */
#ifndef GOSSIP_RECEIPTS_H
#define GOSSIP_RECEIPTS_H

#include "gossip/base/bytes.h"
#include "gossip/state/state.h"

/* From now on, digests of peers cause requests for receipts. */
void receipts_need(struct gossip_node *node);

/* The same, and asks all peers that lack something: in the next step, and a few times more. */
void receipts_want(struct gossip_node *node);

/* The same for a writer that waits: own events leave with this batch, and the question behind them.
 * receipts_follow() asks it, once the batch has its events. NOMEM. */
void receipts_hurry(struct gossip_node *node);
int receipts_follow(struct gossip_node *node);

/* Call this after a digest of peer. is_old: only an older version writes such a one. NOMEM. */
int receipts_review(struct gossip_node *node, uint32_t peer, bool is_old);

enum gossip_verdict receipts_answer(struct gossip_node *node, uint32_t peer, struct reader message,
                                    int *ret_error);
enum gossip_verdict receipts_receive(struct gossip_node *node, uint32_t peer, struct reader message,
                                     int *ret_error);

int receipts_time(struct gossip_node *node);
uint64_t receipts_deadline(const struct gossip_node *node);

/* Asks about the next authors of which the peer has not confirmed all. NOMEM. */
int receipts_ask(struct gossip_node *node, uint32_t peer);

#endif
