/*
 * Answers to pulls, and pushes of new events and records.
 */
#ifndef GOSSIP_SERVE_H
#define GOSSIP_SERVE_H

#include "gossip/members/route.h"
#include "gossip/state/state.h"

struct light_copy;

enum gossip_verdict serve_pull(struct gossip_node *node, uint32_t peer,
                               const struct wire_pull *pull, int *ret_error);

/* The last event of an author that we would serve to its owner. Unlike other members, the owner
 * also gets the events behind a cut. */
uint64_t serve_branch_end(const struct author *author);

/* Sends a small window of a branch to peer, which passes it on. The route's author must be known.
 */
enum gossip_verdict serve_branch(struct gossip_node *node, uint32_t peer, const struct route *route,
                                 const struct wire_want *want, int *ret_error);

/* Queues the next window of the answer that flows to peer. IO, DAMAGED, NOMEM. */
int serve_rest(struct gossip_node *node, uint32_t peer);

/* Pushes an author's events from first on to these peers, which are alive. If the events have more
 * than most bytes, begins exchanges instead, and the peers ask for what they lack. IO, DAMAGED,
 * NOMEM. */
int serve_push(struct gossip_node *node, uint32_t author, uint64_t first, size_t most,
               const uint32_t *peers, const struct light_copy *copies, size_t count);

/* Sends a record, or half a proof, that the peer has not asked for. NOMEM. */
int serve_record(struct gossip_node *node, uint32_t peer, const uint8_t *id, const uint8_t *bytes,
                 size_t size);

/* Sends the record that made an author's cut. NOMEM. */
int serve_cut(struct gossip_node *node, uint32_t peer, uint32_t author);

/* Sends the empty answer to a pull. NOMEM. */
int serve_nothing(struct gossip_node *node, uint32_t peer, uint64_t request);

/* Tells peer that we have pruned this event, which it has asked for. NOMEM. */
int serve_pruned(struct gossip_node *node, uint32_t peer, const uint8_t author[GOSSIP_ID_SIZE],
                 uint64_t seq);

#endif
