/*
 * Inquiries: a peer's chain of an author differs from ours. This node asks for hashes to find the
 * lowest dot at which the chains differ. Then it asks for the peer's half of a proof from that dot
 * on, and adds its own half. Hashes are claims and only lead the way; a proof needs the author's
 * seals. publish/reissue.h explains the whole repair of a fork.
 */
#ifndef GOSSIP_FORKS_H
#define GOSSIP_FORKS_H

#include "gossip/state/state.h"

/* Peer has shown that its chain of author differs from ours at seq. Begins an inquiry, unless one
 * about that author is open. NOMEM. */
int forks_begin(struct gossip_node *node, uint32_t author, uint32_t peer, uint64_t seq);

/* Handles the hashes that a peer sends in answer to an inquiry. */
enum gossip_verdict forks_receive(struct gossip_node *node, uint32_t peer,
                                  const struct wire_hashes *hashes, int *ret_error);

/* Handles the peer's half of a proof. */
enum gossip_verdict forks_take_half(struct gossip_node *node, uint32_t peer,
                                    struct wire_bytes bytes, int *ret_error);

/* Answers a peer's question with hashes or with our half of a proof. */
enum gossip_verdict forks_answer(struct gossip_node *node, uint32_t peer, struct reader message,
                                 int *ret_error);

int forks_time(struct gossip_node *node);
uint64_t forks_deadline(const struct gossip_node *node);
void forks_check(const struct gossip_node *node, const struct sample *sample);

#endif
