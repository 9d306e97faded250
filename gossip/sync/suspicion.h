/*
 * Suspicion: a peer does not answer us. Either the peer is gone, or only the way from us to it.
 * Before we call the peer silent, we ask a few other peers about it, as in SWIM (Das, Gupta and
 * Motivala, 2002). Each of them asks the peer, and tells us its address if it answers.
 */
#ifndef GOSSIP_SUSPICION_H
#define GOSSIP_SUSPICION_H

#include "gossip/gossip.h"

struct gossip_node;
struct sample;
struct peer;

/* A peer has left exchanges without an answer, and we will soon call it silent. Asks others about
 * it. */
void suspicion_begin(struct gossip_node *node, struct peer *peer);

/* We no longer hear a peer. Asks others about it again; the notice waits for their answers. */
void suspicion_confirm(struct gossip_node *node, struct peer *peer);

/* Another node hears a peer that we do not hear, and has told us its address. */
void suspicion_refute(struct gossip_node *node, struct peer *peer);

/* A peer asks us where other is. If we have not heard other lately, begins an exchange with it.
 * Returns whether other answers us as far as we know, so that we may say so. */
bool suspicion_vouch(struct gossip_node *node, struct peer *other);

/* Whether others hear a peer that we do not hear. */
bool suspicion_is_indirect(const struct gossip_node *node, const struct peer *peer);

int suspicion_time(struct gossip_node *node);
uint64_t suspicion_deadline(const struct gossip_node *node);
void suspicion_check(const struct gossip_node *node, const struct sample *sample);

#endif
